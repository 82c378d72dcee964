// Command rosedb serves RoseDB for Rift.
package main

import (
	"bytes"
	"errors"
	"flag"

	"github.com/rosedblabs/rosedb/v2"

	"rift/internal/stores/server"
)

var segment = flag.Int64("segment-kb", 1<<20, "SegmentSize, in KiB")

func main() { server.Main(open) }

func open() (server.Store, error) {
	options := rosedb.DefaultOptions
	options.DirPath, options.SegmentSize = *server.Dir, *segment<<10
	db, err := rosedb.Open(options)
	return server.Store{
		Module: "github.com/rosedblabs/rosedb/v2",
		Close:  db.Close,
		Do: func(keys []string, writes bool, f func(server.Txn) error) error {
			if keys == nil { // a scan takes the lock that a batch would hold
				return f(txn{db: db})
			}
			batch := db.NewBatch(rosedb.BatchOptions{Sync: writes, ReadOnly: !writes})
			if err := f(txn{db, batch}); err != nil {
				return errors.Join(err, batch.Rollback())
			}
			return batch.Commit()
		},
		Admin: map[string]func() error{"compact": func() error { return db.Merge(true) }},
	}, err
}

type txn struct {
	db    *rosedb.DB
	batch *rosedb.Batch
}

func (t txn) Get(key string) ([]byte, error) {
	value, err := t.batch.Get([]byte(key))
	if errors.Is(err, rosedb.ErrKeyNotFound) {
		return nil, nil
	}
	return value, err
}

func (t txn) Put(key string, value []byte) error { return t.batch.Put([]byte(key), value) }
func (t txn) Delete(key string) error            { return t.batch.Delete([]byte(key)) }

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	t.db.AscendGreaterOrEqual([]byte(prefix), func(key, value []byte) (bool, error) {
		if !bytes.HasPrefix(key, []byte(prefix)) {
			return false, nil
		}
		values = append(values, value)
		return true, nil
	})
	return values, nil
}
