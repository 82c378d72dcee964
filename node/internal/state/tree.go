package state

import (
	"sync"

	"github.com/tidwall/btree"
)

// A tree is an ordered map from strings that never changes. Its versions share what they have in
// common.
type tree[V any] struct {
	data    *btree.Map[string, V]
	copying *sync.Mutex // held while the library notes that data has a copy; readers do not mind
	disk    *table[V]   // replaces both if the state is in the LSM store
}

// treeDegree is a quarter of the library's default, since each version copies the nodes it changes.
const treeDegree = 8

func newTree[V any]() tree[V] {
	return tree[V]{data: btree.NewMap[string, V](treeDegree), copying: new(sync.Mutex)}
}

// lookup returns what a key holds, and whether it exists.
func (t tree[V]) lookup(key string) (V, bool) {
	if t.disk != nil {
		return t.disk.lookup(key)
	}
	return t.data.Get(key)
}

// get returns what a key holds; the zero value if there is nothing.
func (t tree[V]) get(key string) V {
	v, _ := t.lookup(key)
	return v
}

func (t tree[V]) has(key string) bool {
	_, ok := t.lookup(key)
	return ok
}

func (t tree[V]) len() int {
	if t.disk != nil {
		return t.disk.count
	}
	return t.data.Len()
}

// scan calls f with each key in their order, until it returns false.
func (t tree[V]) scan(f func(key string, v V) bool) { t.scanRange(keyRange{}, f) }

// scanRange is scan for the keys of a range.
func (t tree[V]) scanRange(r keyRange, f func(key string, v V) bool) {
	if t.disk == nil {
		t.data.Ascend(r.from, func(key string, v V) bool { return (r.to == "" || key < r.to) && f(key, v) })
		return
	}
	for c := t.disk.cursor(r); c.next(); {
		if !f(c.key, c.value) {
			return
		}
	}
}

// An edit is a tree on its way to the next version. It costs nothing before the first change.
type edit[V any] struct {
	tree[V]
	own bool // nobody else sees data
}

func (t tree[V]) edit() edit[V] {
	if t.disk != nil {
		t.disk = t.disk.clone()
	}
	return edit[V]{tree: t}
}

func (e *edit[V]) writable() *btree.Map[string, V] {
	if !e.own {
		e.copying.Lock()
		e.data = e.data.Copy()
		e.copying.Unlock()
		e.own = true
	}
	return e.data
}

// set returns what the key held before, and whether it did.
func (e *edit[V]) set(key string, v V) (V, bool) {
	if e.disk != nil {
		return e.disk.set(key, v)
	}
	return e.writable().Set(key, v)
}

// remove returns what the key held, and whether it did.
func (e *edit[V]) remove(key string) (V, bool) {
	if e.disk != nil {
		return e.disk.remove(key)
	}
	if !e.has(key) {
		var none V
		return none, false
	}
	return e.writable().Delete(key)
}
