package sql

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/cespare/xxhash/v2"

	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/internal/base/lists"
)

// optionAccess is the option that sets how transactions find their rows.
const optionAccess = "access"

// An access is a way to find a row.
type access string

const (
	byPrimaryKey   access = "primary-key"
	bySecondaryKey access = "secondary-key"
	byScan         access = "scan"  // a predicate that no index serves
	mixed          access = "mixed" // each statement picks one of the others
)

// rowTables are the tables of transactions. Each has a primary key k, a copy of it in the indexed
// column sk, a value v, and for selects an integer value again in the indexed column n.
var rowTables = []string{"rift_rows_1", "rift_rows_2", "rift_rows_3"}

// layout is where a test's transactions keep their rows, and how they find them. The zero value is
// one table and its primary key.
type layout struct {
	moreTables int
	access     access
	seed       uint64
}

// layoutOf picks a layout from the test's seed, unless an option sets the access.
func layoutOf(t history.Test) layout {
	r := history.Rand(t.Seed, "sql/layout")
	l := layout{moreTables: r.IntN(len(rowTables)), seed: r.Uint64()}
	picked := []access{byPrimaryKey, bySecondaryKey, byScan, mixed, mixed}[r.IntN(5)]
	l.access = cmp.Or(access(t.Options[optionAccess]), picked)
	return l
}

// rows executes the statements of one transaction.
type rows struct {
	*client
	random *rand.Rand // depends only on the seed and the operation
}

func (c *client) rows(op history.Op) rows {
	return rows{c, rand.New(rand.NewPCG(c.layout.seed, xxhash.Sum64(op.Value)))}
}

// next returns the access of the next statement.
func (r rows) next() access {
	if r.layout.access != mixed {
		return r.layout.access
	}
	return []access{byPrimaryKey, byPrimaryKey, bySecondaryKey, bySecondaryKey, byScan}[r.random.IntN(5)]
}

// on executes one of the driver's statements on the table that holds a key.
func (r rows) on(ctx context.Context, key, name string, parameters ...string) (result, error) {
	table := rowTables[xxhash.Sum64String(key)%uint64(r.layout.moreTables+1)]
	return r.exec(ctx, fmt.Sprintf(r.driver.statements[name], table), parameters...)
}

// get reads a row's value; null if there is none.
func (r rows) get(ctx context.Context, key string) (json.RawMessage, error) {
	name := getByPrimaryKey
	switch r.next() {
	case bySecondaryKey:
		name = getBySecondaryKey
	case byScan:
		name = getByScan
	}
	got, err := r.on(ctx, key, name, key)
	if err != nil {
		return nil, err
	}
	return valueIn(got, key)
}

// write changes a row with a statement that inserts it if necessary. With a secondary key, it tries
// an update first. Both statements take the values, and then the key: once, or for both keys.
func (r rows) write(ctx context.Context, upsert, update, key string, values ...string) error {
	if r.next() == bySecondaryKey {
		if got, err := r.on(ctx, key, update, append(values, key)...); err != nil || got.matched > 0 {
			return err
		}
	}
	_, err := r.on(ctx, key, upsert, append(values, key, key)...)
	return err
}

// put sets a row's value.
func (r rows) put(ctx context.Context, key, value string) error {
	return r.write(ctx, putRow, putBySecondaryKey, key, value)
}

// between returns the rows of all tables whose values lie in a range, in one statement.
func (r rows) between(ctx context.Context, from, to int64) (json.RawMessage, error) {
	column := "n"
	if r.next() == byScan {
		column = "n + 0"
	}
	var selects []string
	for _, table := range rowTables[:r.layout.moreTables+1] {
		selects = append(selects, fmt.Sprintf("SELECT k, v FROM %s WHERE %s BETWEEN %d AND %d", table, column, from, to))
	}
	got, err := r.exec(ctx, strings.Join(selects, " UNION ALL "))
	if err != nil {
		return nil, err
	}
	return ops.Rows(lists.Map(got.rows, func(row []string) ops.Row { return ops.Row{Key: row[0], Value: row[1]} })), nil
}
