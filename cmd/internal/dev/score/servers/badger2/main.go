// Command badger2 serves Badger 2 for Rift.
package main

import (
	"errors"
	"flag"

	"github.com/dgraph-io/badger/v2"

	"rift/internal/stores/server"
)

var (
	table  = flag.Int64("table-kb", 2048, "MaxTableSize, in KiB")
	level0 = flag.Int("level0-tables", 5, "NumLevelZeroTables")
	readBy = flag.String("read-by", "get", "how to read a single key: get or iterator")
)

// valueLogSize is much smaller than the default, since a lossy disk keeps unsynced data in memory.
const valueLogSize = 16 << 20

func main() { server.Main(open) }

func open() (server.Store, error) {
	size := *table << 10 // level 1 holds four tables, as it does by default
	db, err := badger.Open(badger.DefaultOptions(*server.Dir).WithSyncWrites(true).WithTruncate(true).
		WithMaxTableSize(size).WithLevelOneSize(4 * size).WithNumLevelZeroTables(*level0).WithValueLogFileSize(valueLogSize))
	return server.Store{
		Module: "github.com/dgraph-io/badger/v2",
		Close:  db.Close,
		Do: func(_ []string, writes bool, f func(server.Txn) error) error {
			do := db.View
			if writes {
				do = db.Update
			}
			err := do(func(t *badger.Txn) error { return f(txn{t}) })
			if errors.Is(err, badger.ErrConflict) || errors.Is(err, badger.ErrTxnTooBig) {
				return server.ErrConflict
			}
			return err
		},
		Admin: map[string]func() error{
			"compact": func() error { return db.Flatten(1) },
			"collect": func() error {
				if err := db.RunValueLogGC(0.5); !errors.Is(err, badger.ErrNoRewrite) {
					return err
				}
				return nil
			},
		},
	}, err
}

type txn struct{ txn *badger.Txn }

func (t txn) Get(key string) ([]byte, error) {
	if *readBy == "iterator" {
		return t.seek(key)
	}
	item, err := t.txn.Get([]byte(key))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return item.ValueCopy(nil)
}

// seek is like Get, but uses an iterator.
func (t txn) seek(key string) ([]byte, error) {
	it := t.txn.NewIterator(badger.IteratorOptions{})
	defer it.Close()
	if it.Seek([]byte(key)); !it.Valid() || string(it.Item().Key()) != key {
		return nil, nil
	}
	return it.Item().ValueCopy(nil)
}

func (t txn) Put(key string, value []byte) error { return t.txn.Set([]byte(key), value) }
func (t txn) Delete(key string) error            { return t.txn.Delete([]byte(key)) }

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	it := t.txn.NewIterator(badger.IteratorOptions{Prefix: []byte(prefix)})
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		value, err := it.Item().ValueCopy(nil)
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}
