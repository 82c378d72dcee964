package sql

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"

	"rift/harness/history"
	"rift/harness/internal/ops"
)

const (
	begin    = "BEGIN"
	commit   = "COMMIT"
	rollback = "ROLLBACK"
)

// transact runs f in a transaction. An error before the COMMIT, or in a read-only transaction, is a
// definite failure.
func (c *client) transact(ctx context.Context, writes bool, f func() error) error {
	_, err := c.exec(ctx, begin)
	if err == nil {
		err = f()
	}
	if err != nil {
		err = ops.ChangedNothing(err)
	} else if _, err = c.exec(ctx, commit); err != nil && !writes {
		err = ops.ChangedNothing(err)
	}
	if err != nil && c.usable() {
		if _, rolledBack := c.exec(ctx, rollback); rolledBack != nil {
			c.disconnect()
		}
	}
	return err
}

// transaction returns a function that executes the micro-operations that parse accepts, such as
// ["r", key, null], ["w", key, value] and ["append", key, value]. In the result, reads carry their
// value.
func transaction(parse func(history.Op) ([]ops.Micro, error), put func(rows, context.Context, string, string) error) function {
	return func(c *client, ctx context.Context, op history.Op) (json.RawMessage, error) {
		micro, err := parse(op)
		if err != nil {
			return nil, err
		}
		return c.rows(op).execute(ctx, micro, put)
	}
}

// putIndexed is put for a number that selects can find.
func (r rows) putIndexed(ctx context.Context, key, value string) error {
	return r.write(ctx, putNumber, numberBySecondaryKey, key, value, value)
}

// execute runs micro-operations in a transaction, and returns them with their results.
func (r rows) execute(ctx context.Context, micro []ops.Micro, put func(rows, context.Context, string, string) error) (json.RawMessage, error) {
	writes := slices.ContainsFunc(micro, func(m ops.Micro) bool { return string(m[0]) == ops.MicroWrite || string(m[0]) == ops.MicroAppend })
	err := r.transact(ctx, writes, func() (err error) {
		for i, m := range micro {
			switch key := ops.AsKey(m[1]); string(m[0]) {
			case ops.MicroRead:
				micro[i][2], err = r.get(ctx, key)
			case ops.MicroSelect:
				from, to := m.Range()
				micro[i][2], err = r.between(ctx, from, to)
			case ops.MicroWrite:
				err = put(r, ctx, key, string(m[2]))
			case ops.MicroAppend:
				err = r.write(ctx, appendToRow, appendBySecondaryKey, key, string(m[2]))
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return json.Marshal(micro)
}

// transfer moves money as an application would: it reads both balances and writes the new ones.
// Accounts start at zero.
func (c *client) transfer(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var t struct {
		From, To string
		Amount   int64
	}
	if err := json.Unmarshal(op.Value, &t); err != nil || t.From == "" || t.To == "" || t.From == t.To {
		return nil, unusable(op, `{"from", "to", "amount"} with two accounts`)
	}
	r := c.rows(op)
	return op.Value, c.transact(ctx, true, func() error {
		from, err := r.balance(ctx, t.From)
		if err != nil {
			return err
		}
		to, err := r.balance(ctx, t.To)
		if err != nil {
			return err
		}
		if err := r.put(ctx, t.From, strconv.FormatInt(from-t.Amount, 10)); err != nil {
			return err
		}
		return r.put(ctx, t.To, strconv.FormatInt(to+t.Amount, 10))
	})
}

func (r rows) balance(ctx context.Context, account string) (int64, error) {
	value, err := r.get(ctx, account)
	if err != nil || string(value) == "null" {
		return 0, err
	}
	return strconv.ParseInt(string(value), 10, 64)
}

// balances reads accounts in one transaction. Accounts that do not exist yet are left out.
func (c *client) balances(ctx context.Context, op history.Op) (json.RawMessage, error) {
	var accounts []string
	if err := json.Unmarshal(op.Value, &accounts); err != nil || len(accounts) == 0 {
		return nil, unusable(op, "an array of accounts")
	}
	r, held := c.rows(op), make(map[string]json.RawMessage)
	err := c.transact(ctx, false, func() error {
		for _, a := range accounts {
			value, err := r.get(ctx, a)
			if err != nil {
				return err
			}
			if string(value) != "null" {
				held[a] = value
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return json.Marshal(held)
}
