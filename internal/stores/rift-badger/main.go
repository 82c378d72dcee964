// Command rift-badger serves Badger for Rift.
package main

import (
	"errors"
	"flag"

	"github.com/dgraph-io/badger/v4"

	"rift/internal/stores/server"
)

var (
	sync      = flag.Bool("sync", true, "SyncWrites")
	memtable  = flag.Int64("memtable-mb", 16, "MemTableSize, in MiB")
	threshold = flag.Int64("value-threshold", 1024, "ValueThreshold: longer values go to the value log")
	level0    = flag.Int("level0-tables", 5, "NumLevelZeroTables")
)

// valueLogSize is much smaller than the default, since a lossy disk keeps unsynced data in memory.
const valueLogSize = 16 << 20

func main() { server.Main(open) }

func open() (server.Store, error) {
	db, err := badger.Open(badger.DefaultOptions(*server.Dir).WithSyncWrites(*sync).WithMemTableSize(*memtable << 20).
		WithValueThreshold(*threshold).WithNumLevelZeroTables(*level0).WithValueLogFileSize(valueLogSize))
	return server.Store{
		Module: "github.com/dgraph-io/badger/v4",
		Close:  db.Close,
		Do: func(_ []string, writes bool, f func(server.Txn) error) error {
			do := db.View
			if writes {
				do = db.Update
			}
			err := do(func(t *badger.Txn) error { return f(txn{t}) })
			if errors.Is(err, badger.ErrConflict) {
				return server.ErrConflict
			}
			return err
		},
		Writes: []func(string, []byte) error{func(key string, value []byte) (err error) {
			b := db.NewWriteBatch()
			defer b.Cancel()
			if value == nil {
				err = b.Delete([]byte(key))
			} else {
				err = b.Set([]byte(key), value)
			}
			return errors.Join(err, b.Flush())
		}},
		Admin: map[string]func() error{
			"compact": func() error { return db.Flatten(1) },
			"collect": func() error {
				if err := db.RunValueLogGC(0.1); !errors.Is(err, badger.ErrNoRewrite) {
					return err
				}
				return nil
			},
		},
	}, err
}

type txn struct{ txn *badger.Txn }

func (t txn) Get(key string) ([]byte, error) {
	it, err := t.txn.Get([]byte(key))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return it.ValueCopy(nil)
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

func (t txn) Iterate(r server.Range, visit func(key, value []byte) bool) error {
	it := t.txn.NewIterator(badger.IteratorOptions{Reverse: r.Reverse})
	defer it.Close()
	start := r.From
	if r.Reverse {
		start = r.To
	}
	for it.Seek([]byte(start)); it.Valid(); it.Next() {
		item := it.Item()
		if r.Reverse && string(item.Key()) == r.To {
			continue
		}
		if !r.Has(item.Key()) {
			break
		}
		if value, err := item.ValueCopy(nil); err != nil || !visit(item.Key(), value) {
			return err
		}
	}
	return nil
}
