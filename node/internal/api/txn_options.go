package api

import (
	"cmp"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// txnKeys selects the keys of a comparison or operation: one key, a prefix, or a range.
type txnKeys struct {
	Key         string  `json:"key"`
	KeyEncoding string  `json:"key_encoding"` // of Key and To: "base64", or nothing
	Prefix      bool    `json:"prefix"`       // all keys that begin with Key
	To          *string `json:"to"`           // all keys from Key up to this one; "" means no end
}

// selectKeys returns the command with its key and range.
func (t *txnKeys) selectKeys(c command.Command) (_ command.Command, err error) {
	if c.Key, err = decoded("key", t.Key, t.KeyEncoding); err != nil {
		return c, err
	}
	switch {
	case t.Prefix && t.To != nil:
		err = kv.Definite(kv.CodeBadRequest, "prefix and to: only one of them is allowed")
	case t.Prefix:
		c.Range = new(command.Range)
		_, c.Range.To = state.Below(c.Key)
	case t.To != nil:
		c.Range = new(command.Range)
		c.Range.To, err = decoded("to", *t.To, t.KeyEncoding)
	}
	return c, cmp.Or(err, checkKey(c.Key))
}

// withOptions returns the command with its keys and the options of the operation.
func (t *txnStep) withOptions(c command.Command) (command.Command, error) {
	c, err := t.selectKeys(c)
	switch {
	case err != nil:
		return c, err
	case c.Range != nil && c.Op != command.OpGet && c.Op != command.OpDelete:
		return c, kv.Definite(kv.CodeBadRequest, "prefix, to: only get and delete take them, not %s", t.Op)
	case (t.Limit > 0 || t.KeysOnly) && (c.Range == nil || c.Op != command.OpGet):
		return c, kv.Definite(kv.CodeBadRequest, "limit, keys_only: only a get with prefix or to takes them")
	case (t.KeepValue || t.KeepLease) && c.Op != command.OpPut:
		return c, kv.Definite(kv.CodeBadRequest, "keep_value, keep_lease: only put takes them, not %s", t.Op)
	case t.KeepLease && t.Lease != "":
		return c, kv.Definite(kv.CodeBadRequest, "keep_lease and lease: only one of them is allowed")
	case t.KeepValue && t.ContentType != "":
		return c, kv.Definite(kv.CodeBadRequest, "keep_value and content_type: only one of them is allowed")
	case t.Previous && c.Op == command.OpGet:
		return c, kv.Definite(kv.CodeBadRequest, "previous: get takes none")
	case c.Range != nil:
		c.Range.Limit, c.Range.KeysOnly = t.Limit, t.KeysOnly
	}
	c.Flags = command.ReuseValue.If(t.KeepValue) | command.ReuseLease.If(t.KeepLease) | command.WithPrevious.If(t.Previous)
	return c, nil
}

// nested returns the command of an operation that is a transaction.
func (t *txnStep) nested() (command.Command, error) {
	if t.Txn == nil || *t != (txnStep{Op: "txn", Txn: t.Txn}) {
		return command.Command{}, kv.Definite(kv.CodeBadRequest, `txn: a nested transaction is {"op":"txn","txn":{...}}, without other fields`)
	}
	x, err := t.Txn.transaction()
	return command.Command{Op: command.OpTxn, Txn: x}, err
}
