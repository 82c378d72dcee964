// Command buntdb serves BuntDB for Rift.
package main

import (
	"errors"
	"flag"
	"path/filepath"
	"strings"

	"github.com/tidwall/buntdb"

	"rift/internal/stores/server"
)

var shrink = flag.Int("shrink-kb", 32<<10, "AutoShrinkMinSize, in KiB")

func main() { server.Main(open) }

func open() (server.Store, error) {
	db, err := buntdb.Open(filepath.Join(*server.Dir, "data.db"))
	if err == nil {
		err = db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkPercentage: 100, AutoShrinkMinSize: *shrink << 10})
	}
	return server.Store{
		Module: "github.com/tidwall/buntdb",
		Close:  db.Close,
		Do: func(_ []string, writes bool, f func(server.Txn) error) error {
			do := db.View
			if writes {
				do = db.Update
			}
			return do(func(tx *buntdb.Tx) error { return f(txn{tx}) })
		},
		Admin: map[string]func() error{"compact": db.Shrink},
	}, err
}

type txn struct{ tx *buntdb.Tx }

func (t txn) Get(key string) ([]byte, error) {
	value, err := t.tx.Get(key)
	if errors.Is(err, buntdb.ErrNotFound) {
		return nil, nil
	}
	return []byte(value), err
}

func (t txn) Put(key string, value []byte) error {
	_, _, err := t.tx.Set(key, string(value), nil)
	return err
}

func (t txn) Delete(key string) error {
	if _, err := t.tx.Delete(key); !errors.Is(err, buntdb.ErrNotFound) {
		return err
	}
	return nil
}

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	err = t.tx.AscendGreaterOrEqual("", prefix, func(key, value string) bool {
		if !strings.HasPrefix(key, prefix) {
			return false
		}
		values = append(values, []byte(value))
		return true
	})
	return values, err
}
