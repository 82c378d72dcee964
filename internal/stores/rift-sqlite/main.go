// Command rift-sqlite serves SQLite for Rift, as modernc.org/sqlite translates it to Go.
package main

import (
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"sync"

	_ "modernc.org/sqlite"

	"rift/internal/stores/server"
)

var (
	journal     = flag.String("journal-mode", "wal", "PRAGMA journal_mode")
	synchronous = flag.String("synchronous", "extra", "PRAGMA synchronous")
	checkpoint  = flag.Int("checkpoint-pages", 1000, "PRAGMA wal_autocheckpoint")
	cache       = flag.Int("cache-pages", 500, "PRAGMA cache_size")
)

func main() { server.Main(open) }

func open() (server.Store, error) {
	const name = "file:%s?_pragma=busy_timeout(60000)&_pragma=synchronous(%s)&_pragma=journal_mode(%s)" +
		"&_pragma=wal_autocheckpoint(%d)&_pragma=cache_size(%d)"
	db, err := sql.Open("sqlite", fmt.Sprintf(name, filepath.Join(*server.Dir, "sqlite.db"), *synchronous, *journal, *checkpoint, *cache))
	if err != nil {
		return server.Store{}, err
	}
	db.SetMaxOpenConns(4)
	db.SetMaxIdleConns(4)
	var writer sync.Mutex // SQLite has one at a time
	exec := func(statement string, args ...any) error {
		writer.Lock()
		defer writer.Unlock()
		_, err := db.Exec(statement, args...)
		return err
	}
	return server.Store{
		Module: "modernc.org/sqlite",
		Close:  db.Close,
		Do: func(_ []string, writes bool, f func(server.Txn) error) error {
			if writes {
				writer.Lock()
				defer writer.Unlock()
			}
			tx, err := db.Begin()
			if err != nil {
				return err
			}
			defer tx.Rollback() // it does nothing after a commit
			if err := f(txn{tx}); err != nil {
				return err
			}
			return tx.Commit()
		},
		Writes: []func(string, []byte) error{func(key string, value []byte) error {
			if value == nil {
				return exec("DELETE FROM rift WHERE key BETWEEN ?1 AND ?1", key)
			}
			return exec("INSERT INTO rift VALUES (?1, ?2) ON CONFLICT DO UPDATE SET value = ?2", key, value)
		}},
		Admin: map[string]func() error{
			"vacuum":     func() error { return exec("VACUUM") },
			"checkpoint": func() error { return exec("PRAGMA wal_checkpoint(TRUNCATE)") },
		},
	}, exec("CREATE TABLE IF NOT EXISTS rift (key TEXT PRIMARY KEY, value BLOB)")
}

type txn struct{ tx *sql.Tx }

func (t txn) Get(key string) (value []byte, err error) {
	if err = t.tx.QueryRow("SELECT value FROM rift WHERE key = ?", key).Scan(&value); errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return value, err
}

func (t txn) Put(key string, value []byte) error {
	_, err := t.tx.Exec("INSERT OR REPLACE INTO rift VALUES (?, ?)", key, value)
	return err
}

func (t txn) Delete(key string) error {
	_, err := t.tx.Exec("DELETE FROM rift WHERE key = ?", key)
	return err
}

func (t txn) Scan(prefix string) (values [][]byte, err error) {
	rows, err := t.tx.Query("SELECT value FROM rift WHERE key >= ? AND key < ?", prefix, prefix+"~")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var value []byte
		if err := rows.Scan(&value); err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, rows.Err()
}

func (t txn) Iterate(r server.Range, visit func(key, value []byte) bool) error {
	query := "SELECT key, value FROM rift WHERE key >= ? AND key < ? ORDER BY key"
	if r.Reverse {
		query += " DESC"
	}
	rows, err := t.tx.Query(query, r.From, r.To)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var key, value []byte
		if err := rows.Scan(&key, &value); err != nil || !visit(key, value) {
			return err
		}
	}
	return rows.Err()
}
