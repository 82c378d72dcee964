// Command nutsdb0 serves NutsDB 0.4 to 0.11 for Rift.
package main

import (
	"errors"
	"flag"
	"strings"

	"github.com/xujiajun/nutsdb"

	"rift/cmd/internal/dev/score/servers/internal/pending"
	"rift/internal/stores/server"
)

var segment = flag.Int64("segment-kb", 8192, "SegmentSize, in KiB")

const bucket = "rift"

func main() { server.Main(open) }

func open() (server.Store, error) {
	options := nutsdb.DefaultOptions
	options.Dir, options.SegmentSize, options.SyncEnable = *server.Dir, *segment<<10, true
	db, err := nutsdb.Open(options)
	return server.Store{
		Module: "github.com/xujiajun/nutsdb",
		Close:  db.Close,
		Do: func(_ []string, writes bool, f func(server.Txn) error) error {
			// Update and View would hide a panic in 0.11.
			tx, err := db.Begin(writes)
			if err != nil {
				return err
			}
			if err := f(pending.Wrap(txn{tx})); err != nil {
				return errors.Join(err, tx.Rollback())
			}
			return tx.Commit()
		},
		Admin: map[string]func() error{"compact": func() error {
			// These releases have no variable for the error that there is nothing to merge.
			if err := db.Merge(); err != nil && !strings.Contains(err.Error(), "at least 2") {
				return err
			}
			return nil
		}},
	}, err
}

type txn struct{ tx *nutsdb.Tx }

func (t txn) Get(key string) ([]byte, error) {
	entry, err := t.tx.Get(bucket, []byte(key))
	switch {
	case err == nil:
		return entry.Value, nil
	case strings.Contains(err.Error(), "not found"): // the key or the bucket
		return nil, nil
	}
	return nil, err
}

func (t txn) Put(key string, value []byte) error {
	return t.tx.Put(bucket, []byte(key), value, nutsdb.Persistent)
}

func (t txn) Delete(key string) error { return t.tx.Delete(bucket, []byte(key)) }

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	entries, err := t.tx.RangeScan(bucket, []byte(prefix), []byte(prefix+"\xff"))
	if errors.Is(err, nutsdb.ErrRangeScan) { // the range is empty
		return nil, nil
	}
	for _, entry := range entries {
		values = append(values, entry.Value)
	}
	return values, err
}
