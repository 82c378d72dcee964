package state

import (
	"fmt"
	"hash/maphash"
	"io"
)

// CheckSnapshot reads a whole snapshot without building its state, and returns its revision and the
// number of its keys. It takes about ten bytes of memory for each version of a key.
func CheckSnapshot(source io.Reader) (revision uint64, keys int, err error) {
	r, s := newSnapshotReader(source), newState()
	if err := r.header(s); err != nil {
		return 0, 0, err
	}
	t := s.transition()
	r.records(t, func(key, v string) {
		if !isBulkRecord(key) {
			t.setRecord(key, v)
		}
	})
	counter := keyCounter{seed: maphash.MakeSeed()}
	r.items(counter.add, counter.add)
	if r.checksum(); r.err == nil {
		r.err = t.commit().decodeRecords()
	}
	if r.err != nil {
		return 0, 0, fmt.Errorf("read snapshot: %w", r.err)
	}
	return s.Revision, counter.count(), nil
}

// A keyCounter counts the keys that exist after a series of writes and removals. It tells keys
// apart by their hashes.
type keyCounter struct {
	seed maphash.Seed
	// The changes in their order, by the low byte of the hash. That byte is replaced by 1 for a
	// write and 0 for a removal. A map of all hashes would take three times the memory.
	buckets [256][]uint64
}

func (c *keyCounter) add(key string, it item) {
	h := maphash.String(c.seed, key)
	c.buckets[byte(h)] = append(c.buckets[byte(h)], h&^0xff|min(it.version, 1))
}

func (c *keyCounter) count() (n int) {
	exists := map[uint64]bool{}
	for _, bucket := range &c.buckets {
		for _, h := range bucket {
			if h&1 == 1 {
				exists[h] = true
			} else {
				delete(exists, h|1)
			}
		}
		n += len(exists)
		clear(exists)
	}
	return n
}
