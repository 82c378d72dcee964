package state

import (
	"sync"

	"github.com/tidwall/btree"

	"rift/node/internal/lsm"
)

// A table is an ordered map in the LSM store: a snapshot of the store, and a buffer of the writes
// since. The tables of a State never change. A transition works on clones.
type table[V any] struct {
	*schema[V]
	base    *lsm.Snapshot
	buffer  *btree.Map[string, slot[V]]
	copying *sync.Mutex // as in a tree
	count   int         // of keys; kept by set and remove only
	maxKey  string      // base has no greater key, so loading keys in order reads nothing
	// reads, if not nil, caches lookups in base. A transition looks a key up before it sets it.
	reads map[string]slot[V]
}

// A slot holds the value of a key, or says that there is none.
type slot[V any] struct {
	value  V
	exists bool
}

// maxCachedReads is enough for the keys of any transaction.
const maxCachedReads = 4 * MaxSteps

func newTable[V any](s *schema[V], base *lsm.Snapshot) *table[V] {
	return &table[V]{schema: s, base: base, buffer: new(btree.Map[string, slot[V]]), copying: new(sync.Mutex)}
}

func (t *table[V]) clone() *table[V] {
	t.copying.Lock()
	defer t.copying.Unlock()
	c := *t
	c.buffer, c.reads = t.buffer.Copy(), nil
	return &c
}

func (t *table[V]) lookup(key string) (V, bool) {
	s, known := t.buffer.Get(key)
	if !known && key <= t.maxKey && t.stores(key) {
		s = t.read(key)
	}
	return s.value, s.exists
}

// read looks a key up in base.
func (t *table[V]) read(key string) slot[V] {
	s, known := t.reads[key]
	if known {
		return s
	}
	if encoded, ok := t.base.Get(t.id, key); ok {
		s = slot[V]{t.decode(encoded, t.base), true}
	}
	if len(t.reads) == maxCachedReads {
		clear(t.reads)
	}
	if t.reads != nil {
		t.reads[key] = s
	}
	return s
}

// put and delete write without reading.
func (t *table[V]) put(key string, v V) { t.buffer.Set(key, slot[V]{v, true}) }
func (t *table[V]) delete(key string)   { t.buffer.Set(key, slot[V]{}) }

// set returns what the key held before, and whether it did.
func (t *table[V]) set(key string, v V) (V, bool) {
	old, existed := t.lookup(key)
	if !existed {
		t.count++
	}
	t.put(key, v)
	return old, existed
}

// remove returns what the key held, and whether it did.
func (t *table[V]) remove(key string) (V, bool) {
	old, existed := t.lookup(key)
	if existed {
		t.count--
		t.delete(key)
	}
	return old, existed
}

// drain moves the buffer into a batch. The table must be rebased before its next use.
func (t *table[V]) drain(b *lsm.Batch) {
	rest := new(btree.Map[string, slot[V]])
	var encoded []byte
	t.buffer.Scan(func(key string, s slot[V]) bool {
		switch {
		case s.exists && !t.stores(key):
			rest.Load(key, s)
		case s.exists:
			encoded = t.encode(encoded[:0], s.value)
			b.Set(t.id, key, encoded)
			t.maxKey = max(t.maxKey, key)
		case key <= t.maxKey:
			b.Delete(t.id, key)
		}
		return true
	})
	t.buffer = rest
}

func (t *table[V]) rebase(base *lsm.Snapshot) {
	t.base = base
	clear(t.reads)
}

// A cursor merges the buffer and the base of a table, which must not change meanwhile.
type cursor[V any] struct {
	key   string // set by next, like value
	value V

	table            *table[V]
	keys             keyRange
	buffer           btree.MapIter[string, slot[V]]
	base             *lsm.Cursor
	inBuffer, inBase bool // whether each of the two is at a key
}

// cursor returns a cursor before the first key of a range.
func (t *table[V]) cursor(r keyRange) *cursor[V] {
	c := &cursor[V]{table: t, keys: r, buffer: t.buffer.Iter(), base: t.base.Scan(t.id, r.from, r.to)}
	c.inBuffer = c.buffer.Seek(r.from) && r.has(c.buffer.Key())
	c.inBase = r.from <= t.maxKey && c.base.Next()
	return c
}

// next moves to the next key, and reports whether there is one.
func (c *cursor[V]) next() bool {
	for c.inBuffer && (!c.inBase || c.buffer.Key() <= c.base.Key) {
		key, s := c.buffer.Key(), c.buffer.Value()
		c.inBuffer = c.buffer.Next() && c.keys.has(c.buffer.Key())
		if c.inBase && c.base.Key == key {
			c.inBase = c.base.Next()
		}
		if s.exists {
			c.key, c.value = key, s.value
			return true
		}
	}
	if !c.inBase {
		return false
	}
	c.key, c.value = c.base.Key, c.table.decode(c.base.Value, c.table.base)
	c.inBase = c.base.Next()
	return true
}
