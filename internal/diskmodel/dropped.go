package diskmodel

import (
	"maps"
	"slices"
)

// A failed fsync drops the dirty pages of a file: the kernel marks them as clean, though they were
// not written. They stay readable until they are evicted from the cache.

// doom marks the pages of a failed fsync.
func (c *Content) doom() {
	c.widen()
	c.doomed = true
	for i, d := range c.pages {
		d.doomed = !d.direct
		c.pages[i] = d
	}
}

// Bypassed records that the n bytes at off have just been written with O_DIRECT. The disk has
// received them, so the next successful sync makes them durable.
func (c *Content) Bypassed(off, n int64) {
	for i := off / PageSize; i*PageSize < off+n; i++ {
		if d, ok := c.pages[i]; ok {
			d.direct = true
			c.pages[i] = d
		}
	}
}

// Dropped returns the offsets of the pages from one offset up to another that a failed fsync has
// dropped, and that have not been written since. They are in ascending order.
func (c *Content) Dropped(from, to int64) (offsets []int64) {
	if !c.doomed {
		return nil
	}
	for _, i := range slices.Sorted(maps.Keys(c.pages)) {
		if off := i * PageSize; c.pages[i].doomed && from < off+PageSize && off < to {
			offsets = append(offsets, off)
		}
	}
	return offsets
}

// Evict gives a page from [Content.Dropped] the content that the disk has. live is the length of
// the file.
func (c *Content) Evict(file File, off, live int64) error {
	onDisk := *c.pages[off/PageSize].before
	if c.set != nil { // what was cut off does not come back
		clear(onDisk[min(max(c.set.shortest-off, 0), PageSize):])
	}
	_, err := file.WriteAt(onDisk[:min(max(live-off, 0), PageSize)], off)
	return err
}
