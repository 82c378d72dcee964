package diskmodel

import (
	"math"
	"math/rand/v2"
	"sync/atomic"
)

// ext4, XFS and btrfs commit directory changes, lengths and new blocks in the order of the calls.
// So a lost directory change takes the later lengths and blocks with it, and one that survives
// keeps the earlier truncations. Strict has no such order.

// A moment is the number of directory changes so far.
type moment = uint64

// order holds the moments of a disk's directory changes, and what a power failure did to them.
type order struct {
	latest atomic.Uint64
	oldest atomic.Uint64 // no change that is not durable came before it
	lost   bool
	kept   bool
}

// TakesNames decides whether a power failure undoes the directory changes that are not durable. If
// there are any, the caller asks before it restores the files.
func (d *Disk) TakesNames(l Loss, r *rand.Rand) bool {
	l = l.ofNames()
	d.order.lost = l == All || l == Names || l == OlderNames || l.random() && r.IntN(2) == 0
	d.order.kept = !d.order.lost
	return d.order.lost
}

// keepOrder limits what a power failure does to a file, given what it did to the directory changes.
// It returns the loss that picks the file's length, and the longest length that it may pick.
func (d *Disk) keepOrder(n *Inode, how Loss, r chooser) (ofLength Loss, longest int64) {
	c, live, oldest := &n.Content, n.Owner.Size(), d.order.oldest.Load()
	if d.model == Strict {
		if c.truncated() && (how == Length || how.random() && r.IntN(3) == 0) {
			c.commitLength(live)
		}
		return how, math.MaxInt64
	}
	if d.order.kept && c.set != nil && c.set.first < d.order.latest.Load() {
		c.commitLength(live)
	}
	if !d.order.lost || n.created >= oldest { // a newer file is gone anyway
		return c.settleTruncation(live, how, r), math.MaxInt64
	}
	c.doomIf(func(_ int64, p dirty) bool { return p.placed >= oldest })
	if c.set != nil && c.set.latest >= oldest {
		c.loseTruncation()
		return All, math.MaxInt64
	}
	if ofLength = c.settleTruncation(live, how, r); c.early.oldest != oldest {
		return ofLength, math.MaxInt64
	}
	return ofLength, max(c.size, c.early.size)
}

// truncated reports whether a pending truncation has cut off durable content.
func (c *Content) truncated() bool { return c.set != nil && c.set.shortest < c.size }

// settleTruncation decides whether a pending truncation survives. What is written afterwards gets
// new blocks, so it never mixes with what was cut off. It returns the loss that picks the length.
func (c *Content) settleTruncation(live int64, how Loss, r chooser) Loss {
	switch {
	case !c.truncated() || how == All || how == Data:
	case how.random() && r.IntN(3) == 0:
		c.loseTruncation()
		return All
	default:
		c.commitLength(live)
	}
	return how
}

// loseTruncation makes a power failure lose the pages from the shortest set length on.
func (c *Content) loseTruncation() {
	c.doomIf(func(i int64, _ dirty) bool { return (i+1)*PageSize > c.set.shortest })
}

// doomIf makes a power failure lose the pages for which lose returns true.
func (c *Content) doomIf(lose func(i int64, d dirty) bool) {
	for i, d := range c.pages {
		if lose(i, d) {
			d.doomed = true
			c.pages[i] = d
		}
	}
}
