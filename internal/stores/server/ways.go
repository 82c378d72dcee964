package server

import (
	"bytes"
	"math/rand/v2"
	"slices"
)

// A store often has several ways to do one thing, each with its own code and its own bugs. Each
// request picks among them with a generator that depends only on the request's number.

// An Iterator is a Txn that can read keys in order. It makes scans possible, and serves some reads
// of single keys.
type Iterator interface {
	// Iterate calls visit for each key of a range, until that returns false. The key and the value
	// are valid only during the call.
	Iterate(r Range, visit func(key, value []byte) bool) error
}

// A Range is the keys from From up to, but not including, To.
type Range struct {
	From, To string
	Reverse  bool // the last key comes first
}

// Has reports whether a key is in the range.
func (r Range) Has(key []byte) bool { return r.From <= string(key) && string(key) < r.To }

// Only returns the range that has only one key. No key has a zero byte, which SQL may not
// compare.
func Only(key string) Range { return Range{From: key, To: key + "\x01"} }

// perform makes a call in one of the ways that the store has.
func (s Store) perform(c call, r *rand.Rand) (result []byte, err error) {
	if way := r.IntN(len(s.Writes) + 1); c.blind && way < len(s.Writes) {
		return []byte("true"), s.Writes[way](c.keys[0], c.value)
	}
	iterates := r.IntN(2) == 0
	f := func(t Txn) (err error) {
		if it, ok := t.(Iterator); ok && iterates {
			t = iterating{t, it}
		}
		result, err = c.run(t)
		return err
	}
	if !c.writes && s.Snapshot != nil && r.IntN(2) == 0 {
		err = s.Snapshot(c.keys, f)
	} else {
		err = s.Do(c.keys, c.writes, f)
	}
	return result, err
}

// iterating is a transaction that takes the less usual way: it gets a key by a seek, and reads
// ranges backwards.
type iterating struct {
	Txn
	Iterator
}

func (t iterating) Get(key string) (value []byte, err error) {
	err = t.Iterate(Only(key), func(_, v []byte) bool {
		value = append([]byte{}, v...)
		return false
	})
	return value, err
}

func (t iterating) Scan(prefix string) (values [][]byte, err error) {
	err = t.Iterate(Range{prefix, prefix + "\x7f", true}, func(_, v []byte) bool {
		values = append(values, bytes.Clone(v))
		return true
	})
	slices.Reverse(values)
	return values, err
}
