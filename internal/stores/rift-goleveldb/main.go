// Command rift-goleveldb serves goleveldb for Rift.
package main

import (
	"bytes"
	"errors"
	"flag"

	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/opt"
	"github.com/syndtr/goleveldb/leveldb/util"

	"rift/internal/stores/server"
)

var (
	sync     = flag.Bool("sync", true, "WriteOptions.Sync")
	memtable = flag.Int("memtable-kb", 4096, "WriteBuffer, in KiB")
	level0   = flag.Int("level0-tables", 4, "CompactionL0Trigger")
)

func main() { server.Main(open) }

func open() (server.Store, error) {
	db, err := leveldb.OpenFile(*server.Dir, &opt.Options{WriteBuffer: *memtable << 10, CompactionL0Trigger: *level0})
	var locks server.Locks
	options := &opt.WriteOptions{Sync: *sync}
	return server.Store{
		Module: "github.com/syndtr/goleveldb",
		Close:  db.Close,
		Do: func(keys []string, writes bool, f func(server.Txn) error) error {
			defer locks.Lock(keys, writes)()
			t := txn{db, new(leveldb.Batch), make(map[string][]byte)}
			if err := f(t); err != nil || !writes {
				return err
			}
			return db.Write(t.batch, options)
		},
		Snapshot: func(keys []string, f func(server.Txn) error) error {
			unlock := locks.Lock(keys, false)
			s, err := db.GetSnapshot()
			if unlock(); err != nil {
				return err
			}
			defer s.Release()
			return f(txn{db: s})
		},
		Writes: []func(string, []byte) error{func(key string, value []byte) error {
			defer locks.Lock([]string{key}, true)()
			if value == nil {
				return db.Delete([]byte(key), options)
			}
			return db.Put([]byte(key), value, options)
		}},
		Admin: map[string]func() error{"compact": func() error { return db.CompactRange(util.Range{}) }},
	}, err
}

type txn struct {
	db      leveldb.Reader
	batch   *leveldb.Batch
	written map[string][]byte
}

func (t txn) Get(key string) ([]byte, error) {
	if value, ok := t.written[key]; ok {
		return value, nil
	}
	value, err := t.db.Get([]byte(key), nil)
	if errors.Is(err, leveldb.ErrNotFound) {
		return nil, nil
	}
	return value, err
}

func (t txn) Put(key string, value []byte) error {
	t.batch.Put([]byte(key), value)
	t.written[key] = value
	return nil
}

func (t txn) Delete(key string) error {
	t.batch.Delete([]byte(key))
	t.written[key] = nil
	return nil
}

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	it := t.db.NewIterator(util.BytesPrefix([]byte(prefix)), nil)
	defer it.Release()
	for it.Next() {
		values = append(values, bytes.Clone(it.Value()))
	}
	return values, it.Error()
}

func (t txn) Iterate(r server.Range, visit func(key, value []byte) bool) error {
	if value, ok := t.written[r.From]; ok { // a transaction that writes reads only single keys
		if value != nil {
			visit([]byte(r.From), value)
		}
		return nil
	}
	it := t.db.NewIterator(&util.Range{Start: []byte(r.From), Limit: []byte(r.To)}, nil)
	defer it.Release()
	first, next := it.First, it.Next
	if r.Reverse {
		first, next = it.Last, it.Prev
	}
	for ok := first(); ok && visit(it.Key(), it.Value()); {
		ok = next()
	}
	return it.Error()
}
