// Command pogreb serves pogreb for Rift. The library has no transactions, so its system file offers
// only functions that write a single key.
package main

import (
	"bytes"
	"errors"

	"github.com/akrylysov/pogreb"

	"rift/internal/stores/server"
)

// syncEachWrite is the BackgroundSyncInterval with which every write waits for the disk.
const syncEachWrite = -1

func main() { server.Main(open) }

func open() (server.Store, error) {
	db, err := pogreb.Open(*server.Dir, &pogreb.Options{BackgroundSyncInterval: syncEachWrite})
	var locks server.Locks
	return server.Store{
		Module: "github.com/akrylysov/pogreb",
		Close:  db.Close,
		Do: func(keys []string, writes bool, f func(server.Txn) error) error {
			defer locks.Lock(keys, writes)()
			return f(txn{db})
		},
		Admin: map[string]func() error{"compact": func() error {
			_, err := db.Compact()
			return err
		}},
	}, err
}

type txn struct{ db *pogreb.DB }

func (t txn) Get(key string) ([]byte, error)     { return t.db.Get([]byte(key)) }
func (t txn) Put(key string, value []byte) error { return t.db.Put([]byte(key), value) }
func (t txn) Delete(key string) error            { return t.db.Delete([]byte(key)) }

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	for it := t.db.Items(); ; {
		switch key, value, err := it.Next(); {
		case errors.Is(err, pogreb.ErrIterationDone):
			return values, nil
		case err != nil:
			return nil, err
		case bytes.HasPrefix(key, []byte(prefix)):
			values = append(values, value)
		}
	}
}
