package lsm

import (
	"encoding/binary"
	"runtime"
)

// A Table names one ordered map of a keyspace. It must be less than 255.
type Table byte

// prefixLen is the length of the keyspace and the table, which precede each key in the engine.
const prefixLen = 5

// A Snapshot is a version of a keyspace. It is safe for concurrent use.
type Snapshot struct {
	db       *DB
	keyspace uint32
	view     view // nil: nothing has been written
}

// NewKeyspace returns the first snapshot of a new keyspace, whose tables are empty.
func (db *DB) NewKeyspace() *Snapshot { return &Snapshot{db: db, keyspace: db.keyspaces.Add(1)} }

// DropKeyspace deletes the keyspace of s. Its snapshots can still be read, and its disk space is
// freed after the last of them.
func (s *Snapshot) DropKeyspace() {
	s.db.try(func() error { return s.db.engine.deleteRange(s.key(0, ""), s.key(255, "")) })
}

func (s *Snapshot) key(t Table, key string) []byte {
	return s.appendKey(make([]byte, 0, prefixLen+len(key)), t, key)
}

func (s *Snapshot) appendKey(b []byte, t Table, key string) []byte {
	return append(append(binary.BigEndian.AppendUint32(b, s.keyspace), byte(t)), key...)
}

// read calls f, which uses the view, if there is one.
func (s *Snapshot) read(f func() error) {
	if s.view != nil {
		s.db.must(f)
	}
	runtime.KeepAlive(s) // or the view could be closed meanwhile
}

// Get returns the value of a key, and whether there is one.
func (s *Snapshot) Get(t Table, key string) (value string, ok bool) {
	s.read(func() (err error) {
		value, ok, err = s.view.get(s.key(t, key))
		return err
	})
	return value, ok
}

// A Batch collects the writes that lead to the next snapshot.
type Batch struct {
	base   *Snapshot
	writes []write
	bytes  []byte // backs their keys and values
}

type write struct {
	key, value []byte
	deleted    bool
}

// NewBatch returns an empty batch. S must be the newest snapshot of its keyspace.
func (s *Snapshot) NewBatch() *Batch { return &Batch{base: s} }

// Set sets a key to a copy of value.
func (b *Batch) Set(t Table, key string, value []byte) {
	keyLen := prefixLen + len(key)
	if n := keyLen + len(value); n > cap(b.bytes) {
		b.bytes = make([]byte, 0, max(n, 16<<10))
	}
	both := append(b.base.appendKey(b.bytes, t, key), value...)
	b.writes = append(b.writes, write{key: both[:keyLen], value: both[keyLen:]})
	b.bytes = both[len(both):]
}

// Delete deletes a key.
func (b *Batch) Delete(t Table, key string) {
	b.Set(t, key, nil)
	b.writes[len(b.writes)-1].deleted = true
}

// Commit applies the writes and returns a snapshot that has them.
func (b *Batch) Commit() *Snapshot {
	db := b.base.db
	next := &Snapshot{db: db, keyspace: b.base.keyspace}
	db.must(func() (err error) {
		next.view, err = db.engine.apply(b.writes)
		return err
	})
	runtime.AddCleanup(next, func(v view) { db.try(v.close) }, next.view)
	return next
}
