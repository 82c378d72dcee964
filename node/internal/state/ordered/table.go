package ordered

import (
	"sync"

	"rift/node/internal/kv"
	"rift/node/internal/lsm"
)

// A Table is an ordered map in the LSM store: a snapshot of the store, plus a buffer of later
// writes. A table that readers share must not change, so writers work on clones.
type Table[V any] struct {
	schema  *Schema[V]
	base    *lsm.Snapshot
	buffer  memory[slot[V]]
	copying *sync.Mutex // as in a tree
	count   int         // of keys; kept by set and remove only
	maxKey  string      // base has no greater key, so loading keys in order reads nothing
	// reads, if not nil, caches lookups in base, since writers look a key up before setting it.
	reads map[string]slot[V]
}

// A slot holds the value of a key, or says that there is none.
type slot[V any] struct {
	value  V
	exists bool
}

// maxCachedReads is enough for the keys of any transaction.
const maxCachedReads = 512

// NewTable returns an empty table.
func NewTable[V any](s *Schema[V], base *lsm.Snapshot) *Table[V] {
	return &Table[V]{schema: s, base: base, buffer: newMemory[slot[V]](0), copying: new(sync.Mutex)}
}

// Base returns the snapshot that the table reads from.
func (t *Table[V]) Base() *lsm.Snapshot { return t.base }

// CacheReads turns the cache of lookups on or off. It must be off while goroutines share the table.
func (t *Table[V]) CacheReads(on bool) {
	if t.reads = nil; on {
		t.reads = map[string]slot[V]{}
	}
}

// Clone returns a copy that can be changed independently.
func (t *Table[V]) Clone() *Table[V] {
	t.copying.Lock()
	defer t.copying.Unlock()
	c := *t
	c.buffer, c.reads = t.buffer.clone(), nil
	return &c
}

// Lookup returns the value of a key, and whether it exists.
func (t *Table[V]) Lookup(key string) (V, bool) {
	s, known := t.buffer.Get(key)
	if !known && key <= t.maxKey && t.schema.stores(key) {
		s = t.read(key)
	}
	return s.value, s.exists
}

// read looks a key up in base.
func (t *Table[V]) read(key string) slot[V] {
	s, known := t.reads[key]
	if known {
		return s
	}
	if encoded, ok := t.base.Get(t.schema.ID, key); ok {
		s = slot[V]{t.schema.Decode(encoded, t.base), true}
	}
	if len(t.reads) == maxCachedReads {
		clear(t.reads)
	}
	if t.reads != nil {
		t.reads[key] = s
	}
	return s
}

// Put sets a key without reading it.
func (t *Table[V]) Put(key string, v V) { t.buffer.Set(key, slot[V]{v, true}) }

// Delete deletes a key without reading it.
func (t *Table[V]) Delete(key string) { t.buffer.Set(key, slot[V]{}) }

// set returns what the key held before, and whether it did.
func (t *Table[V]) set(key string, v V) (V, bool) {
	old, existed := t.Lookup(key)
	if !existed {
		t.count++
	}
	t.Put(key, v)
	return old, existed
}

// remove returns what the key held, and whether it did.
func (t *Table[V]) remove(key string) (V, bool) {
	old, existed := t.Lookup(key)
	if existed {
		t.count--
		t.Delete(key)
	}
	return old, existed
}

// Drain moves the buffer into a batch. The table must be rebased before its next use.
func (t *Table[V]) Drain(b *lsm.Batch) {
	rest := t.buffer.empty()
	var encoded []byte
	t.buffer.Scan(func(key string, s slot[V]) bool {
		switch {
		case s.exists && !t.schema.stores(key):
			rest.Load(key, s)
		case s.exists:
			encoded = t.schema.Encode(encoded[:0], s.value)
			b.Set(t.schema.ID, key, encoded)
			t.maxKey = max(t.maxKey, key)
		case key <= t.maxKey:
			b.Delete(t.schema.ID, key)
		}
		return true
	})
	t.buffer = rest
}

// Rebase switches to the snapshot that committing the drained batch has made.
func (t *Table[V]) Rebase(base *lsm.Snapshot) {
	t.base = base
	clear(t.reads)
}

// A Cursor merges the buffer and the base of a table, which must not change meanwhile.
type Cursor[V any] struct {
	Key   string // set by Next, like Value
	Value V

	table            *Table[V]
	keys             kv.Range
	buffer           Iter[slot[V]]
	base             *lsm.Cursor
	inBuffer, inBase bool // whether each of the two is at a key
}

// Cursor returns a cursor before the first key of a range.
func (t *Table[V]) Cursor(r kv.Range) *Cursor[V] {
	c := &Cursor[V]{table: t, keys: r, buffer: t.buffer.iter(), base: t.base.Scan(t.schema.ID, r.From, r.To)}
	c.inBuffer = c.buffer.Seek(r.From) && r.Has(c.buffer.Key())
	c.inBase = r.From <= t.maxKey && c.base.Next()
	return c
}

// Next moves to the next key, and reports whether there is one.
func (c *Cursor[V]) Next() bool {
	for c.inBuffer && (!c.inBase || c.buffer.Key() <= c.base.Key) {
		key, s := c.buffer.Key(), c.buffer.Value()
		c.inBuffer = c.buffer.Next() && c.keys.Has(c.buffer.Key())
		if c.inBase && c.base.Key == key {
			c.inBase = c.base.Next()
		}
		if s.exists {
			c.Key, c.Value = key, s.value
			return true
		}
	}
	if !c.inBase {
		return false
	}
	c.Key, c.Value = c.base.Key, c.table.schema.Decode(c.base.Value, c.table.base)
	c.inBase = c.base.Next()
	return true
}

// A Schema defines how a table is stored.
type Schema[V any] struct {
	ID     lsm.Table
	Encode func(b []byte, v V) []byte
	Decode func(encoded string, from *lsm.Snapshot) V
	Only   func(key string) bool // if not nil, other keys stay in the buffer
}

func (s *Schema[V]) stores(key string) bool { return s.Only == nil || s.Only(key) }
