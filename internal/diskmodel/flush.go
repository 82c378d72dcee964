package diskmodel

import (
	"slices"
	"time"
)

// A Flush is a sync of a file that has begun, and has not returned. It covers only what was written
// before it began, which is all that POSIX guarantees.
//
// A change that is not a write, such as a truncation, widens it to everything that was written
// before it ends. That is allowed too, and much simpler to model.
type Flush struct {
	size   int64           // the length when it began
	pages  map[int64]*page // those written since, with their content when it began
	first  time.Time       // of those writes
	writes int

	whole bool // it covers later changes too
	stale bool // a later sync has already made durable all that it covers
}

// BeginSync records that a sync of a file begins. The caller must call EndSync or AbandonSync.
func (d *Disk) BeginSync(n *Inode) *Flush {
	n.Lock()
	defer n.Unlock()
	f := &Flush{size: n.Owner.Size(), whole: n.Content.doomed}
	n.Content.flushes = append(n.Content.flushes, f)
	return f
}

// AbandonSync forgets a sync that has failed. It does nothing after EndSync.
func (d *Disk) AbandonSync(n *Inode, f *Flush) {
	n.Lock()
	defer n.Unlock()
	n.Content.flushes = slices.DeleteFunc(n.Content.flushes, func(g *Flush) bool { return g == f })
}

// EndSync is like Sync, but leaves out the writes since BeginSync. It returns their number.
func (d *Disk) EndSync(n *Inode, f *Flush, dataOnly bool) (missed int) {
	defer d.AbandonSync(n, f)
	if f.whole || f.writes == 0 {
		d.Sync(n, dataOnly)
		return 0
	}
	n.Lock()
	if !f.stale {
		n.Content.commitPart(f, n.Owner.Size())
	}
	grown := !n.Content.resized.IsZero()
	n.Unlock()
	if d.syncNames(n, dataOnly); grown {
		d.touch(n, newExtents) // the next sync has a length to record
	}
	return f.writes
}

// miss records a write of n bytes at off that the syncs in progress do not cover. Call it before
// the write.
func (c *Content) miss(file File, off, n int64, now time.Time) error {
	for _, f := range c.flushes {
		if f.whole {
			continue
		}
		if f.writes++; f.writes == 1 {
			f.pages, f.first = make(map[int64]*page), now
		}
		for i := off / PageSize; i*PageSize < off+n; i++ {
			if f.pages[i] != nil {
				continue
			}
			p, err := readPage(file, i)
			if err != nil {
				return err
			}
			if f.pages[i] = &zeros; p != zeros {
				f.pages[i] = new(p)
			}
		}
	}
	return nil
}

// widen makes the syncs in progress cover everything that is written before they end.
func (c *Content) widen() {
	for _, f := range c.flushes {
		f.whole = true
	}
}

// commitPart makes the content durable that the file had when a sync began. live is its length now.
func (c *Content) commitPart(f *Flush, live int64) {
	for _, earlier := range c.flushes[:slices.Index(c.flushes, f)] {
		earlier.stale = true
	}
	c.commitLength(live)
	c.forget(func(i int64, _ dirty) bool { return f.pages[i] == nil })
	for i, d := range c.pages {
		d.before, d.since = f.pages[i], f.first
		c.pages[i] = d
	}
	c.passed = slices.DeleteFunc(slices.Clone(c.passed), func(size int64) bool { return size <= f.size })
	if c.size, c.resized = f.size, f.first; live == f.size {
		c.resized = time.Time{}
	}
}
