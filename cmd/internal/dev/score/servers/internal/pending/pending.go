// Package pending lets a transaction read its own writes, in a store that shows them only once they
// are committed.
package pending

import "rift/internal/stores/server"

// Wrap returns a transaction whose Get sees its earlier writes. Its Scan does not.
func Wrap(t server.Txn) server.Txn { return txn{t, make(map[string][]byte)} }

type txn struct {
	server.Txn
	written map[string][]byte // nil for a deleted key
}

func (t txn) Get(key string) ([]byte, error) {
	if value, ok := t.written[key]; ok {
		return value, nil
	}
	return t.Txn.Get(key)
}

func (t txn) Put(key string, value []byte) error {
	t.written[key] = value
	return t.Txn.Put(key, value)
}

func (t txn) Delete(key string) error {
	t.written[key] = nil
	return t.Txn.Delete(key)
}
