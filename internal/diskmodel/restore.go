package diskmodel

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
)

// Restore changes a file of the given live length as a power failure may. It returns how many bytes
// it changed, cut off or brought back. The Content must not be used afterwards.
func (c *Content) Restore(file File, live int64, how Loss, r *rand.Rand) (lost int64, err error) {
	size := c.survivingSize(live, how, r)
	if size != live {
		if err := file.Truncate(size); err != nil {
			return 0, fmt.Errorf("truncate to %d bytes: %w", size, err)
		}
		lost = max(live-size, size-live)
	}
	pages := slices.DeleteFunc(slices.Sorted(maps.Keys(c.pages)), func(i int64) bool { return i*PageSize >= size })
	loses, err := c.lostSectors(file, pages, how, r)
	if err != nil {
		return lost, err
	}
	for _, i := range pages {
		start := i * PageSize
		now, err := readPage(file, i)
		if err != nil {
			return lost, err
		}
		after := now
		c.pages[i].mix(&after, start, how, start >= live, loses)
		if after == now {
			continue
		}
		if _, err := file.WriteAt(after[:min(PageSize, size-start)], start); err != nil {
			return lost, err
		}
		// Bytes that had been cut off and came back are already counted.
		lost += now.differences(&after, min(live-start, PageSize))
	}
	return lost, nil
}

// survivingSize picks the length after a power failure. A growing file may have any length between
// the durable and the live one, even if more of its pages were written.
func (c *Content) survivingSize(live int64, how Loss, r *rand.Rand) int64 {
	if c.resized.IsZero() {
		return live
	}
	switch {
	case how == All || how == Data:
		return c.size
	case how == Length && live > c.size:
		return c.size + (live-c.size)/2
	case !how.random():
		return live
	}
	switch r.IntN(3) {
	case 0:
		return c.size
	case 1:
		if live > c.size {
			return c.size + r.Int64N(live-c.size)
		}
	}
	return live
}

// lostSectors returns a function that decides whether a loss takes the page or sector at an offset.
// pages are the numbers of the pages that are not durable, in order.
func (c *Content) lostSectors(file File, pages []int64, how Loss, r *rand.Rand) (func(off int64) bool, error) {
	switch {
	case how.random():
		return func(int64) bool { return r.IntN(2) == 0 }, nil
	case how != FirstHalf && how != SecondHalf:
		return func(int64) bool { return how == All || how == Data }, nil
	}
	var changed []int64
	for _, i := range pages {
		now, err := readPage(file, i)
		if err != nil {
			return nil, err
		}
		for at := int64(0); at < PageSize; at += SectorSize {
			if !bytes.Equal(now[at:at+SectorSize], c.pages[i].before[at:at+SectorSize]) {
				changed = append(changed, i*PageSize+at)
			}
		}
	}
	half := changed[len(changed)/2:]
	if how == FirstHalf {
		half = changed[:(len(changed)+1)/2]
	}
	return func(off int64) bool { return len(half) > 0 && half[0] <= off && off <= half[len(half)-1] }, nil
}

func readPage(file File, i int64) (p page, err error) {
	if _, err = file.ReadAt(p[:], i*PageSize); errors.Is(err, io.EOF) {
		err = nil
	}
	return p, err
}

// mix replaces the parts of the live page at an offset that the power failure loses by their
// durable content. If the page had been cut off, all of it comes back.
func (d dirty) mix(p *page, off int64, how Loss, cut bool, loses func(off int64) bool) {
	unit := SectorSize
	if how == RandomPages {
		unit = PageSize
	}
	for at := 0; at < PageSize; at += unit {
		if cut || d.doomed || loses(off+int64(at)) {
			copy(p[at:at+unit], d.before[at:])
		}
	}
}

// differences returns how many of the first n bytes differ between two pages.
func (p *page) differences(q *page, n int64) (count int64) {
	for i := int64(0); i < n; i++ {
		if p[i] != q[i] {
			count++
		}
	}
	return count
}
