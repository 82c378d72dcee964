// Command rift-bbolt serves bbolt for Rift.
package main

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"

	bolt "go.etcd.io/bbolt"

	"rift/internal/stores/server"
)

var (
	sync         = flag.Bool("sync", true, "the opposite of NoSync")
	syncFreelist = flag.Bool("sync-freelist", true, "the opposite of NoFreelistSync")
	freelist     = flag.String("freelist", "array", "FreelistType: array or hashmap")
	batch        = flag.Bool("batch", false, "combine concurrent writes with DB.Batch")
)

var bucket = []byte("rift")

func main() { server.Main(open) }

func open() (s server.Store, err error) {
	path := filepath.Join(*server.Dir, "bolt.db")
	if _, err := os.Stat(path); err != nil {
		if err := create(path); err != nil {
			return s, err
		}
	}
	db, err := bolt.Open(path, 0o600, &bolt.Options{NoSync: !*sync, NoFreelistSync: !*syncFreelist, FreelistType: bolt.FreelistType(*freelist)})
	if err != nil {
		return s, err
	}
	return server.Store{
		Module: "go.etcd.io/bbolt",
		Close:  db.Close,
		Do: func(_ []string, writes bool, f func(server.Txn) error) error {
			do := db.View
			if writes && *batch {
				do = db.Batch
			} else if writes {
				do = db.Update
			}
			return do(func(tx *bolt.Tx) error { return f(txn{tx.Bucket(bucket)}) })
		},
		Writes: []func(string, []byte) error{func(key string, value []byte) error {
			return db.Update(func(tx *bolt.Tx) error { return txn{tx.Bucket(bucket)}.replace([]byte(key), value) })
		}},
		Admin: map[string]func() error{"backup": func() error {
			return db.View(func(tx *bolt.Tx) error { return tx.CopyFile(os.DevNull, 0o600) })
		}},
	}, syncDir()
}

// create creates the database under another name first. bbolt documents that a crash during that
// may corrupt the file.
func create(path string) error {
	if err := os.RemoveAll(path + ".new"); err != nil {
		return err
	}
	db, err := bolt.Open(path+".new", 0o600, nil)
	if err != nil {
		return err
	}
	defer db.Close()
	if err := db.Update(func(tx *bolt.Tx) error { _, err := tx.CreateBucket(bucket); return err }); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func syncDir() error {
	dir, err := os.Open(*server.Dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

type txn struct{ bucket *bolt.Bucket }

func (t txn) Get(key string) ([]byte, error)     { return bytes.Clone(t.bucket.Get([]byte(key))), nil }
func (t txn) Put(key string, value []byte) error { return t.bucket.Put([]byte(key), value) }
func (t txn) Delete(key string) error            { return t.bucket.Delete([]byte(key)) }

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	c := t.bucket.Cursor()
	for key, value := c.Seek([]byte(prefix)); bytes.HasPrefix(key, []byte(prefix)); key, value = c.Next() {
		values = append(values, bytes.Clone(value))
	}
	return values, nil
}

// replace deletes a key through a cursor, and then puts its new value unless that is nil.
func (t txn) replace(key, value []byte) error {
	c := t.bucket.Cursor()
	if found, _ := c.Seek(key); bytes.Equal(found, key) {
		if err := c.Delete(); err != nil {
			return err
		}
	}
	if value == nil {
		return nil
	}
	return t.bucket.Put(key, value)
}

func (t txn) Iterate(r server.Range, visit func(key, value []byte) bool) error {
	c := t.bucket.Cursor()
	var key, value []byte
	next := c.Prev
	if !r.Reverse {
		next = c.Next
		key, value = c.Seek([]byte(r.From))
	} else if after, _ := c.Seek([]byte(r.To)); after == nil {
		key, value = c.Last()
	} else {
		key, value = c.Prev()
	}
	for key != nil && r.Has(key) && visit(key, value) {
		key, value = next()
	}
	return nil
}
