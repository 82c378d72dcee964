//go:build linux

package lossyfs

import (
	"slices"
	"sync"
)

// reserved has the parts of files for which fallocate has reserved space, by inode number. A write
// there needs no new space, so it succeeds on a full disk. They survive power failures, after which
// programs go on in the same files.
type reserved struct {
	mu    sync.Mutex
	files map[uint64][]span
}

// span is the part of a file from one offset up to another.
type span struct{ from, to int64 }

// add adds a part of a file.
func (r *reserved) add(ino uint64, s span) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rest := slices.DeleteFunc(r.files[ino], func(old span) bool {
		if old.to < s.from || s.to < old.from {
			return false
		}
		s = span{min(s.from, old.from), max(s.to, old.to)}
		return true
	})
	if r.files == nil {
		r.files = make(map[uint64][]span)
	}
	r.files[ino] = append(rest, s)
}

// remove removes a part of a file.
func (r *reserved) remove(ino uint64, s span) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var left []span
	for _, old := range r.files[ino] {
		for _, part := range []span{{old.from, min(old.to, s.from)}, {max(old.from, s.to), old.to}} {
			if part.from < part.to {
				left = append(left, part)
			}
		}
	}
	if len(left) == 0 {
		delete(r.files, ino)
		return
	}
	r.files[ino] = left
}

// reach returns where the reserved part at an offset ends, or the offset if there is none.
func (r *reserved) reach(ino uint64, off int64) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.files[ino] {
		if s.from <= off && off < s.to {
			return s.to
		}
	}
	return off
}

// size returns how many bytes of a file are reserved.
func (r *reserved) size(ino uint64) (bytes int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.files[ino] {
		bytes += s.to - s.from
	}
	return bytes
}
