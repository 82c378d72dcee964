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
	options := &pebble.WriteOptions{Sync: *sync}
	// single returns a way to write without a batch, and to delete with del.
	single := func(del func(key string) error) func(string, []byte) error {
		return func(key string, value []byte) error {
			defer locks.Lock([]string{key}, true)()
			if value == nil {
				return del(key)
			}
			return db.Set([]byte(key), value, options)
		}
	}
	return server.Store{
		Module: "github.com/cockroachdb/pebble/v2",
		Close:  db.Close,
		Do: func(keys []string, writes bool, f func(server.Txn) error) error {
			defer locks.Lock(keys, writes)()
			b := db.NewIndexedBatch()
			defer b.Close()
			if err := f(txn{b, b}); err != nil || !writes {
				return err
			}
			return b.Commit(options)
		},
		Snapshot: func(keys []string, f func(server.Txn) error) error {
			unlock := locks.Lock(keys, false) // a write is visible before it is durable
			s := db.NewSnapshot()
			unlock()
			defer s.Close()
			return f(txn{reader: s})
		},
		Writes: []func(string, []byte) error{
			single(func(key string) error { return db.Delete([]byte(key), options) }),
			single(func(key string) error { return db.DeleteRange([]byte(key), []byte(server.Only(key).To), options) }),
		},
		Admin: map[string]func() error{
			"flush":   func() error { return db.Flush() },
			"compact": func() error { return db.Compact(context.Background(), []byte{0}, []byte{0xff}, true) },
		},
	}, err
}

type txn struct {
	reader pebble.Reader
	batch  *pebble.Batch // nil in a snapshot
}

func (t txn) Get(key string) ([]byte, error) {
	value, closer, err := t.reader.Get([]byte(key))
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
	it, err := t.reader.NewIter(&pebble.IterOptions{LowerBound: []byte(prefix), UpperBound: []byte(prefix + "\xff")})
	if err != nil {
		return nil, err
	}
	for it.First(); it.Valid(); it.Next() {
		values = append(values, bytes.Clone(it.Value()))
	}
	return values, it.Close()
}

func (t txn) Iterate(r server.Range, visit func(key, value []byte) bool) error {
	it, err := t.reader.NewIter(&pebble.IterOptions{LowerBound: []byte(r.From), UpperBound: []byte(r.To)})
	if err != nil {
		return err
	}
	first, next := it.First, it.Next
	if r.Reverse {
		first, next = it.Last, it.Prev
	}
	for ok := first(); ok && visit(it.Key(), it.Value()); {
		ok = next()
	}
	return it.Close()
}
