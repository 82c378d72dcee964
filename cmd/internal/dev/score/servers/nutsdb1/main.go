// Command nutsdb1 serves NutsDB 1.0 for Rift.
package main

import (
	"errors"
	"flag"

	"github.com/nutsdb/nutsdb"

	"rift/cmd/internal/dev/score/servers/internal/pending"
	"rift/internal/stores/server"
)

var segment = flag.Int64("segment-kb", 8192, "SegmentSize, in KiB")

const bucket = "rift"

func main() { server.Main(open) }

func open() (server.Store, error) {
	db, err := nutsdb.Open(nutsdb.DefaultOptions,
		nutsdb.WithDir(*server.Dir), nutsdb.WithSegmentSize(*segment<<10), nutsdb.WithSyncEnable(true))
	if err == nil {
		err = db.Update(createBucket)
	}
	return server.Store{
		Module: "github.com/nutsdb/nutsdb",
		Close:  db.Close,
		Do: func(_ []string, writes bool, f func(server.Txn) error) error {
			// Update and View would turn a panic into an error, and keep the database locked.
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
			if err := db.Merge(); !errors.Is(err, nutsdb.ErrDontNeedMerge) {
				return err
			}
			return nil
		}},
	}, err
}

func createBucket(tx *nutsdb.Tx) error {
	if tx.ExistBucket(nutsdb.DataStructureBTree, bucket) {
		return nil
	}
	return tx.NewKVBucket(bucket)
}

// unlessAbsent returns err, or nil if that means that no key was found. A bucket has no index until
// its first write.
func unlessAbsent(err error) error {
	for _, absent := range []error{nutsdb.ErrKeyNotFound, nutsdb.ErrNotFoundKey, nutsdb.ErrNotFoundBucket, nutsdb.ErrPrefixScan} {
		if errors.Is(err, absent) {
			return nil
		}
	}
	return err
}

type txn struct{ tx *nutsdb.Tx }

func (t txn) Get(key string) ([]byte, error) {
	value, err := t.tx.Get(bucket, []byte(key))
	return value, unlessAbsent(err)
}

func (t txn) Put(key string, value []byte) error {
	return t.tx.Put(bucket, []byte(key), value, nutsdb.Persistent)
}

func (t txn) Delete(key string) error { return unlessAbsent(t.tx.Delete(bucket, []byte(key))) }

func (t txn) Scan(prefix string) ([][]byte, error) {
	values, err := t.tx.PrefixScan(bucket, []byte(prefix), 0, nutsdb.ScanNoLimit)
	return values, unlessAbsent(err)
}
