package ordered

import "github.com/tidwall/btree"

// memory is an ordered map in memory, with the methods of [btree.Map].
//
// It is an interface only to keep the build short. Go compiles the methods of a generic type again
// in every package that can reach it through an imported type. For the B-trees of a state, that
// takes over a second in each of the node's packages.
type memory[V any] interface {
	Get(key string) (V, bool)
	Set(key string, v V) (V, bool)
	Load(key string, v V) (V, bool)
	Delete(key string) (V, bool)
	Len() int
	Scan(f func(key string, v V) bool)
	Ascend(from string, f func(key string, v V) bool)

	iter() Iter[V]
	clone() memory[V] // it modifies the map, but is safe alongside readers
	empty() memory[V] // returns a new map of the default degree
}

// An Iter visits the keys of a map in memory in order. Seek and Next report whether it is at a key.
type Iter[V any] interface {
	Seek(key string) bool
	Next() bool
	Key() string
	Value() V
}

// newMemory returns an empty map. A degree of 0 selects the library's default.
func newMemory[V any](degree int) memory[V] { return bTree[V]{btree.NewMap[string, V](degree)} }

type bTree[V any] struct{ *btree.Map[string, V] }

func (t bTree[V]) clone() memory[V] { return bTree[V]{t.Copy()} }
func (t bTree[V]) empty() memory[V] { return newMemory[V](0) }

func (t bTree[V]) iter() Iter[V] {
	it := t.Iter()
	return &it
}
