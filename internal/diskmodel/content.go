package diskmodel

import (
	"errors"
	"io"
	"maps"
	"slices"
	"time"
)

// The units of loss, in bytes.
const (
	PageSize   = 4096 // what a kernel writes back at a time
	SectorSize = 512  // what a disk writes at a time
)

// Editable is the content of a regular file, as a power failure changes it.
type Editable interface {
	io.ReaderAt
	io.WriterAt
	Truncate(size int64) error
}

// File is the live content of a regular file.
type File interface {
	Editable
	// NextData returns the first range at or after an offset that is not a hole. It returns io.EOF
	// if there is none.
	NextData(off int64) (start, end int64, err error)
	// HasHole reports whether any of the bytes has never been written.
	HasHole(off, length int64) bool
}

// page is the content of one page of a file, which begins at a multiple of PageSize.
type page [PageSize]byte

// zeros stands for every page that was a hole or did not exist. So the first write of a large file
// needs no memory for its old pages.
var zeros page

// Content holds the durable content of a file where it differs from the live content. The zero
// value is an empty file.
type Content struct {
	size    int64           // the durable length, in bytes
	set     *lengths        // lengths set since the journal's last commit; nil: none
	passed  []int64         // the lengths through which it has grown to the live one, ascending
	early   earlyLength     // what is left of it if the directory changes are lost
	resized time.Time       // when the live length began to differ from size; zero: it does not differ
	pages   map[int64]dirty // by the page's number
	doomed  bool            // whether any of the pages may be doomed
	holed   bool            // whether any of them may have become a hole
	flushes []*Flush        // the syncs in progress, the oldest first
}

// Durable returns the Content of a file whose live content is durable.
func Durable(size int64) Content { return Content{size: size} }

// lengths holds the lengths that truncate and fallocate gave a file. The journal records them. A
// file that grows by writes is as long as the data that were written back.
type lengths struct {
	shortest, last int64
	first, latest  moment // of the calls
}

// earlyLength is the length that a file had before its first write after a directory change.
type earlyLength struct {
	oldest moment // that change, which was then the oldest that was not durable
	size   int64
}

// dirty is a page whose live content is not durable.
type dirty struct {
	before *page     // the durable content
	since  time.Time // of the first change
	// an fsync of the page failed, so the kernel will not write it unless it changes again
	doomed bool
	direct bool   // its last write bypassed the cache, so a failed fsync does not drop it
	fresh  bool   // it had no block, and one call has written it
	placed moment // when it last needed a new block
}

// preserve saves the durable content of pages before the n bytes at off change.
func (c *Content) preserve(file io.ReaderAt, off, n int64, now time.Time) error {
	for i := off / PageSize; i*PageSize < off+n; i++ {
		d, known := c.pages[i]
		if known && !d.doomed && !d.direct {
			continue
		}
		if !known {
			d.before = &zeros
			if i*PageSize < c.size {
				p := new(page)
				if _, err := file.ReadAt(p[:], i*PageSize); err != nil && !errors.Is(err, io.EOF) {
					return err
				}
				if *p != zeros {
					d.before = p
				}
			}
		}
		if c.pages == nil {
			c.pages = make(map[int64]dirty)
		}
		c.pages[i] = dirty{before: d.before, since: now, placed: d.placed}
	}
	return nil
}

// place records which pages get a new block from a write of n bytes at off, which preserve has
// seen. needs reports whether a page does, and whether that is its first.
func (c *Content) place(off, n int64, now moment, needs func(start int64, before *page) (block, first bool)) {
	for i := off / PageSize; i*PageSize < off+n; i++ {
		d := c.pages[i]
		block, first := needs(i*PageSize, d.before)
		if d.fresh = first; block {
			d.placed = now
		}
		c.pages[i] = d
	}
}

// Mapped records that the page at an offset has just changed through a mapping. That may have taken
// many stores, between which the kernel may have given it a block.
func (c *Content) Mapped(off int64) {
	if d, ok := c.pages[off/PageSize]; ok {
		d.fresh = false
		c.pages[off/PageSize] = d
	}
}

// hasData reports whether the n bytes at off, which preserve has seen, are known to lie in no hole.
// Asking the file takes time in proportion to its length.
func (c *Content) hasData(off, n int64) bool {
	for i := off / PageSize; i*PageSize < off+n; i++ {
		if c.pages[i].before == &zeros {
			return false
		}
	}
	return !c.holed
}

// discard saves the durable content of pages before the n bytes at off are cut off or become a
// hole. It skips existing holes: they read as zeros afterwards, too. So the cost does not depend on
// the length of a sparse file.
func (c *Content) discard(file File, off, n int64, now time.Time) error {
	c.widen()
	end := off + n
	if c.holed = true; c.doomed {
		for i, d := range c.pages {
			if d.doomed && i >= off/PageSize && i*PageSize < end { // even a hole is dirty again
				c.pages[i] = dirty{before: d.before, since: now}
			}
		}
	}
	for off < end {
		data, hole, err := file.NextData(off)
		if errors.Is(err, io.EOF) || data >= end {
			return nil
		}
		if err != nil {
			return err
		}
		off = hole
		if err := c.preserve(file, data, min(off, end)-data, now); err != nil {
			return err
		}
	}
	return nil
}

// resize records a change of the file's length from live to size, and saves the content that this
// cuts off. Call it before the change.
func (c *Content) resize(file File, live, size int64, now time.Time) error {
	if c.resized.IsZero() && live != size {
		c.resized = now
	}
	// Content beyond the live length was saved when it was cut off.
	if end := min(live, c.size); size < end {
		return c.discard(file, size, end-size, now)
	}
	return nil
}

// setLength records a length that truncate or fallocate gave the file.
func (c *Content) setLength(size int64, now moment) {
	if c.widen(); c.set == nil {
		c.set = &lengths{shortest: c.size, first: now}
	}
	c.set.shortest, c.set.last, c.set.latest = min(c.set.shortest, size), size, now
	shorter, _ := slices.BinarySearch(c.passed, size)
	c.passed = append(c.lengthsUpTo(shorter), size)
}

// commitLength makes the last set length durable. Where the file was shorter in between, it has
// zeros.
func (c *Content) commitLength(live int64) {
	if c.set == nil {
		return
	}
	shortest, last := c.set.shortest, c.set.last
	c.set = nil
	c.damage(shortest/PageSize, func(before *page) { clear(before[shortest%PageSize:]) })
	c.forget(func(i int64, _ dirty) bool { return i*PageSize >= max(live, last) })
	for i, d := range c.pages {
		if i*PageSize >= shortest {
			d.before = &zeros
			c.pages[i] = d
		}
	}
	if c.size = last; live == last {
		c.resized = time.Time{}
	}
}

// commit makes the live content durable, as a successful fsync does. live is its length.
func (c *Content) commit(live int64) {
	for _, f := range c.flushes {
		f.stale = true
	}
	c.commitLength(live)
	c.forget(func(_ int64, d dirty) bool { return !d.doomed })
	c.cut(live)
	c.size, c.passed, c.resized = live, nil, time.Time{}
}

// forget removes the pages for which del returns true. A map never shrinks, and each fsync walks
// through it, so forget drops an empty one.
func (c *Content) forget(del func(i int64, d dirty) bool) {
	if maps.DeleteFunc(c.pages, del); len(c.pages) == 0 {
		c.pages, c.doomed, c.holed = nil, false, false
	}
}

// expire makes changes durable that are older than before, as the kernel's write-back does.
func (c *Content) expire(before time.Time, live int64) {
	dirtyBefore := len(c.pages)
	c.forget(func(_ int64, d dirty) bool { return !d.doomed && d.since.Before(before) })
	if len(c.pages) < dirtyBefore {
		c.widen()
	}
	if !c.resized.IsZero() && c.resized.Before(before) {
		c.commitLength(live)
		c.Cut(live)
		c.size, c.passed, c.resized = live, nil, time.Time{}
	}
}

// damage changes the durable content of a page, if that differs from the live content.
func (c *Content) damage(i int64, do func(before *page)) {
	if d, ok := c.pages[i]; ok {
		damaged := *d.before // a copy, since the page may be zeros, which is shared
		do(&damaged)
		d.before = &damaged
		c.pages[i] = d
	}
}

// Flip flips a bit of the durable content. The caller flips the same bit of the live content.
func (c *Content) Flip(off int64, bit int) {
	c.widen()
	c.damage(off/PageSize, func(before *page) { before[off%PageSize] ^= 1 << bit })
}

// Overwrite replaces bytes of the durable content. The caller replaces those of the live content.
func (c *Content) Overwrite(off int64, data []byte) {
	c.widen()
	for len(data) > 0 {
		n := min(int64(len(data)), PageSize-off%PageSize)
		c.damage(off/PageSize, func(before *page) { copy(before[off%PageSize:], data[:n]) })
		off, data = off+n, data[n:]
	}
}

// Cut truncates the durable content. The caller truncates the live content.
func (c *Content) Cut(size int64) {
	c.widen()
	c.cut(size)
}

func (c *Content) cut(size int64) {
	c.forget(func(i int64, _ dirty) bool { return i*PageSize >= size })
	c.damage(size/PageSize, func(before *page) { clear(before[size%PageSize:]) })
	c.size = min(c.size, size)
	longer, _ := slices.BinarySearch(c.passed, size+1)
	c.passed = c.lengthsUpTo(longer)
}

// lengthsUpTo returns the first n of passed. Appending to that does not overwrite the others, which
// a copy of the inode may share.
func (c *Content) lengthsUpTo(n int) []int64 {
	if n == len(c.passed) {
		return c.passed
	}
	return c.passed[:n:n]
}

// Clean reports whether the live content is durable.
func (c *Content) Clean() bool { return len(c.pages) == 0 && c.resized.IsZero() }

// Straddles reports whether several pages are not durable.
func (c *Content) Straddles() bool { return len(c.pages) > 1 }

// Pages returns the number of pages that are not durable, and for how many of them it holds a copy.
func (c *Content) Pages() (dirty, copied int) {
	for _, d := range c.pages {
		if d.before != &zeros {
			copied++
		}
	}
	return len(c.pages), copied
}
