package diskmodel

import (
	"cmp"
	"slices"
)

// A real file system records only a length that the file has had. A write extends a file a page at
// a time, so it can be cut at a page boundary, but nowhere else. Strict may cut it at any byte.

// extend records the lengths that a file passes through in a write from one offset to another.
func (c *Content) extend(live, from, to int64) {
	if to <= live {
		return
	}
	for end := (max(live, from)/PageSize + 1) * PageSize; end < to; end += PageSize {
		c.passed = append(c.passed, end)
	}
	c.passed = append(c.passed, to)
}

// between returns the lengths that the file has had between the durable one and a longer one.
func (c *Content) between(size int64) []int64 {
	from, _ := slices.BinarySearch(c.passed, c.size+1)
	to, _ := slices.BinarySearch(c.passed, size)
	return c.passed[from:max(from, to)]
}

// survivingSize picks the length after a power failure. A growing file may be shorter than its
// written pages reach.
func (c *Content) survivingSize(m Model, live int64, how Loss, r chooser) int64 {
	switch {
	case c.resized.IsZero():
		return live
	case how == All || how == Data:
		return c.size
	case how == Length && live > c.size:
		return c.nearest(m, c.size+(live-c.size)/2, live)
	case !how.random():
		return live
	}
	switch r.IntN(3) {
	case 0:
		return c.size
	case 1:
		if live <= c.size {
			break
		}
		if m == Strict {
			return c.size + r.Int64N(live-c.size)
		}
		if sizes := c.between(live); len(sizes) > 0 {
			return sizes[r.IntN(len(sizes))]
		}
	}
	return live
}

// nearest returns the length below the live one that is nearest to a wanted one, of those that the
// file system can record. It prefers page boundaries, since only they can tear a write.
func (c *Content) nearest(m Model, want, live int64) int64 {
	if m == Strict {
		return want
	}
	sizes := c.between(live)
	if pages := slices.DeleteFunc(slices.Clone(sizes), func(n int64) bool { return n%PageSize != 0 }); len(pages) > 0 {
		sizes = pages
	}
	if len(sizes) == 0 {
		return c.size
	}
	distance := func(n int64) int64 { return max(n-want, want-n) }
	return slices.MinFunc(sizes, func(a, b int64) int { return cmp.Compare(distance(a), distance(b)) })
}

// recordedSize returns the longest length up to size that the file system can have recorded,
// although it has lost some pages. ext4 may record a length before any of the data. XFS does so
// once the page at that length is written, and btrfs once any page of the file is.
func (c *Content) recordedSize(m Model, size int64, tears []tear) int64 {
	if m != XFS && m != Btrfs || size <= c.size {
		return size
	}
	anyWritten := slices.ContainsFunc(tears, func(t tear) bool { return t.lost == 0 })
	for _, n := range slices.Backward(append(slices.Clone(c.between(size)), size)) {
		at, dirty := slices.BinarySearchFunc(tears, (n-1)/PageSize, func(t tear, i int64) int { return cmp.Compare(t.page, i) })
		if !dirty || tears[at].lost == 0 || m == Btrfs && anyWritten || c.set != nil && n == c.set.last {
			return n
		}
	}
	return c.size
}
