package sql

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	mysqldriver "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/ops"
)

// Own executes the statements of a system file's own operations and checks on one node.
type Own struct{ client *client }

// OpenOwn returns a client for such statements. Its first call opens the connection.
func (d *Driver) OpenOwn(n harness.Node, t history.Test) (*Own, error) {
	session, err := d.session(t)
	return &Own{&client{driver: d, node: n, session: session}}, err
}

// Close closes the connection.
func (o *Own) Close() error { return o.client.Close() }

// Execute executes a statement, or several in a transaction, and returns the rows of the last one
// as a JSON array. A row is an array too, unless it has a single column.
func (o *Own) Execute(ctx context.Context, statements []string) (json.RawMessage, error) {
	c := o.client
	if c.connection == nil || !c.usable() {
		if err := c.connect(ctx); err != nil {
			return nil, ops.ChangedNothing(err)
		}
	}
	var last result
	var failed error // of a statement
	sent := 0
	execute := func() error {
		for ; sent < len(statements) && failed == nil; sent++ {
			last, failed = c.exec(ctx, statements[sent])
		}
		return failed
	}
	var err error
	if len(statements) == 1 {
		err = execute()
	} else {
		err = c.transact(ctx, true, execute)
	}
	if err != nil && !c.driver.refused(err) && slices.ContainsFunc(statements[:sent], mayCommit) {
		// It does not wrap the cause, which may be marked as a definite failure.
		return nil, explain(fmt.Errorf("%v; a part may have been committed", cmp.Or(failed, err)), err)
	}
	if err != nil && (certain(err) || c.driver.refused(err)) {
		return nil, explain(ops.ChangedNothing(err), err)
	}
	if err != nil {
		return nil, explain(err, err)
	}
	return rowsAsJSON(last)
}

// explain marks err as a mistake in the system file if its cause is an invalid statement.
func explain(err, cause error) error {
	const noTable, noMySQLTable = "42P01", 1146 // an application may create it later
	wrong := ops.Misconfigured{Err: err, Fix: "correct the query"}
	if e, ok := errors.AsType[*pgconn.PgError](cause); ok && strings.HasPrefix(e.Code, "42") {
		wrong.Doubtful = e.Code == noTable
		return wrong
	}
	if e, ok := errors.AsType[*mysqldriver.MySQLError](cause); ok && slices.Contains([]uint16{1054, 1064, noMySQLTable}, e.Number) {
		wrong.Doubtful = e.Number == noMySQLTable
		return wrong
	}
	return err
}

func rowsAsJSON(r result) (json.RawMessage, error) {
	all := make([]any, len(r.rows))
	for i, values := range r.cells(func(text string) any { return ops.AsJSON(text) }) {
		if all[i] = values; len(values) == 1 {
			all[i] = values[0]
		}
	}
	return json.Marshal(all)
}

// Quote returns a string as it must appear between single quotes.
func (d *Driver) Quote(s string) string {
	if d.Protocol == "mysql" {
		s = strings.ReplaceAll(s, `\`, `\\`)
	}
	return strings.ReplaceAll(s, "'", "''")
}
