//go:build linux

package lossyfs

import (
	"math"

	"rift/internal/diskmodel"
)

// The methods in this file concern the pages that a failed sync has dropped.

func (n *node) dropped(part span) []int64 {
	n.Lock()
	defer n.Unlock()
	return n.Content.Dropped(part.from, part.to)
}

// evict gives the dropped pages in a part of an open file the content that the disk has.
func (n *node) evict(part span) error {
	for _, off := range n.dropped(part) {
		err := n.changeMapped(off, off+diskmodel.PageSize, func() error {
			n.Lock()
			defer n.Unlock()
			if len(n.Content.Dropped(off, off+1)) == 0 { // it has been written meanwhile
				return nil
			}
			return n.Content.Evict(backingFile{n.file}, off, n.Size())
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// dontNeed evicts the whole pages in a part of an open file. A length of 0 means up to its end.
func (n *node) dontNeed(off, length int64) error {
	const withinPage = diskmodel.PageSize - 1
	size := n.Size()
	if off < 0 || length < 0 || off >= size {
		return nil
	}
	part := span{(off + withinPage) &^ withinPage, math.MaxInt64}
	if length > 0 && length < size-off {
		part.to = (off + length) &^ withinPage
	}
	return n.evict(part)
}

// DontNeed executes posix_fadvise(2) with POSIX_FADV_DONTNEED.
func (f File) DontNeed(off, length int64) error { return f.node.dontNeed(off, length) }

// Evict removes a part of the file from the cache, so that reads return what the disk has.
func (f File) Evict(from, to int64) error { return f.node.evict(span{from, to}) }

// Dropped returns the offsets of the pages in a part of the file that a failed sync has dropped.
func (f File) Dropped(from, to int64) []int64 { return f.node.dropped(span{from, to}) }

// Dirty reports that a program is about to store to the mapped page at an offset. The next sync
// writes the page, even if its bytes stay the same.
func (f File) Dirty(off int64) error {
	n := f.node
	if n.mapped == nil || off >= n.Size() {
		return nil
	}
	return n.notePage(backingFile{n.opened()}, off)
}

// Failures returns how many syncs of the file have failed.
func (f File) Failures() int { return f.node.failures }
