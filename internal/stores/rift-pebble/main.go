// Command rift-pebble serves Pebble for Rift.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"

	"github.com/cockroachdb/pebble/v2"

	"rift/internal/stores/server"
)

var (
	sync     = flag.Bool("sync", true, "WriteOptions.Sync")
	memtable = flag.Uint64("memtable-kb", 4096, "MemTableSize, in KiB")
	manifest = flag.Int64("manifest-kb", 131072, "MaxManifestFileSize, in KiB")
	newest   = flag.Bool("newest-format", false, "use FormatNewest")
	level0   = flag.Int("level0-tables", 4, "L0CompactionThreshold")
)

func main() { server.Main(open) }

func open() (server.Store, error) {
	o := &pebble.Options{MemTableSize: *memtable << 10, MaxManifestFileSize: *manifest << 10, L0CompactionThreshold: *level0}
	if *newest {
		o.FormatMajorVersion = pebble.FormatNewest
	}
	db, err := pebble.Open(*server.Dir, o)
	var locks server.Locks
	return server.Store{
		Module: "github.com/cockroachdb/pebble/v2",
		Close:  db.Close,
		Do: func(keys []string, writes bool, f func(server.Txn) error) error {
			defer locks.Lock(keys, writes)()
			b := db.NewIndexedBatch()
			defer b.Close()
			if err := f(txn{b}); err != nil || !writes {
				return err
			}
			return b.Commit(&pebble.WriteOptions{Sync: *sync})
		},
		Admin: map[string]func() error{
			"flush":   func() error { return db.Flush() },
			"compact": func() error { return db.Compact(context.Background(), []byte{0}, []byte{0xff}, true) },
		},
	}, err
}

type txn struct{ batch *pebble.Batch }

func (t txn) Get(key string) ([]byte, error) {
	value, closer, err := t.batch.Get([]byte(key))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer closer.Close()
	return bytes.Clone(value), nil
}

func (t txn) Put(key string, value []byte) error { return t.batch.Set([]byte(key), value, nil) }
func (t txn) Delete(key string) error            { return t.batch.Delete([]byte(key), nil) }

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	it, err := t.batch.NewIter(&pebble.IterOptions{LowerBound: []byte(prefix), UpperBound: []byte(prefix + "\xff")})
	if err != nil {
		return nil, err
	}
	for it.First(); it.Valid(); it.Next() {
		values = append(values, bytes.Clone(it.Value()))
	}
	return values, it.Close()
}
