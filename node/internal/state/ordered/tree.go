// Package ordered has the immutable ordered maps that a state is made of.
//
// A [Tree] lives in memory, as a copy-on-write B-tree, or in the LSM store, as a [Table]. An [Edit]
// leads from one version of a tree to the next; older versions stay readable.
package ordered

import (
	"sync"

	"rift/node/internal/kv"
	"rift/node/internal/lsm"
)

// A Tree is an immutable ordered map with string keys. Its versions share structure.
type Tree[V any] struct {
	data    memory[V]
	copying *sync.Mutex // guards data.clone
	disk    *Table[V]   // replaces both if the state is in the LSM store
}

// treeDegree is a quarter of the library's default, since each version copies the nodes it changes.
const treeDegree = 8

// NewTree returns an empty tree in memory.
func NewTree[V any]() Tree[V] {
	return Tree[V]{data: newMemory[V](treeDegree), copying: new(sync.Mutex)}
}

// OnDisk returns an empty tree in the LSM store.
func OnDisk[V any](s *Schema[V], base *lsm.Snapshot) Tree[V] { return Tree[V]{disk: NewTable(s, base)} }

// Table returns the table of a tree in the LSM store, or nil.
func (t Tree[V]) Table() *Table[V] { return t.disk }

// Iter returns an iterator over a tree in memory.
func (t Tree[V]) Iter() Iter[V] { return t.data.iter() }

// Lookup returns the value of a key, and whether it exists.
func (t Tree[V]) Lookup(key string) (V, bool) {
	if t.disk != nil {
		return t.disk.Lookup(key)
	}
	return t.data.Get(key)
}

// Get returns the value of a key, or the zero value.
func (t Tree[V]) Get(key string) V {
	v, _ := t.Lookup(key)
	return v
}

// Has reports whether a key exists.
func (t Tree[V]) Has(key string) bool {
	_, ok := t.Lookup(key)
	return ok
}

// Len returns the number of keys.
func (t Tree[V]) Len() int {
	if t.disk != nil {
		return t.disk.count
	}
	return t.data.Len()
}

// Scan calls f with each key in order, until it returns false.
func (t Tree[V]) Scan(f func(key string, v V) bool) { t.ScanRange(kv.Range{}, f) }

// ScanRange is like Scan, for the keys of a range.
func (t Tree[V]) ScanRange(r kv.Range, f func(key string, v V) bool) {
	if t.disk == nil {
		t.data.Ascend(r.From, func(key string, v V) bool { return (r.To == "" || key < r.To) && f(key, v) })
		return
	}
	for c := t.disk.Cursor(r); c.Next(); {
		if !f(c.Key, c.Value) {
			return
		}
	}
}

// An Edit builds the next version of a tree. It copies nothing until the first change.
type Edit[V any] struct {
	Tree[V]
	own bool // data is a private copy
}

// Edit begins the next version of the tree.
func (t Tree[V]) Edit() Edit[V] {
	if t.disk != nil {
		t.disk = t.disk.Clone()
	}
	return Edit[V]{Tree: t}
}

func (e *Edit[V]) writable() memory[V] {
	if !e.own {
		e.copying.Lock()
		e.data = e.data.clone()
		e.copying.Unlock()
		e.own = true
	}
	return e.data
}

// Set sets a key. It returns the previous value, and whether there was one.
func (e *Edit[V]) Set(key string, v V) (V, bool) {
	if e.disk != nil {
		return e.disk.set(key, v)
	}
	return e.writable().Set(key, v)
}

// Remove removes a key. It returns the previous value, and whether there was one.
func (e *Edit[V]) Remove(key string) (V, bool) {
	if e.disk != nil {
		return e.disk.remove(key)
	}
	if !e.Has(key) {
		var none V
		return none, false
	}
	return e.writable().Delete(key)
}
