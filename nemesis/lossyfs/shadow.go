//go:build linux

package lossyfs

import (
	"errors"
	"io"
	"maps"
	"math"
	"slices"
	"sync"

	"rift/internal/diskmodel"
)

// No call reports a write to a mapped file of an intercepted file system. So the file has a shadow,
// with which it is compared whenever its changes matter.

// A shadow is the content of a file as far as the disk model knows it, by page. It has no entry for
// a page of zeros.
type shadow map[int64]*page

type page [diskmodel.PageSize]byte

// Map reports that the file is about to be mapped into memory for writing.
func (f File) Map() error {
	if n := f.node; n.mapped == nil && !n.Dir {
		n.mapped = make(shadow)
		return n.compare(0, math.MaxInt64, func(backingFile, int64) error { return nil })
	}
	return nil
}

// Mapped reports whether Map has been called since the last Unmap.
func (f File) Mapped() bool { return f.node.mapped != nil }

// Unmap reports that no process has the file mapped any longer. That makes its syncs much cheaper.
func (f File) Unmap() error {
	err := f.node.noteMapped(0, math.MaxInt64)
	if err == nil {
		f.node.mapped = nil
	}
	return err
}

// noteMapped reports the changes of all mapped files to the disk model.
func (v *volume) noteMapped() (err error) {
	if v.direct == nil {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(v.byID)) {
		err = errors.Join(err, v.byID[id].noteMapped(0, math.MaxInt64))
	}
	return err
}

// noteMapped reports the changes in a part of a mapped file to the disk model.
func (n *node) noteMapped(from, to int64) error { return n.compare(from, to, n.notePage) }

// notePage reports the change of one mapped page, before the shadow has it.
func (n *node) notePage(file backingFile, off int64) error {
	n.volume.faults.usage.writes.Add(1)
	n.Lock()
	defer n.Unlock()
	return n.writePage(n.volume.disk, n.inode(), file, off)
}

// writePage records that change in the node's own inode, or in a copy.
func (n *node) writePage(disk *diskmodel.Disk, to *diskmodel.Inode, file backingFile, off int64) error {
	err := disk.Write(to, shadowFile{file, n.mapped}, off, min(diskmodel.PageSize, n.Size()-off))
	to.Content.Mapped(off)
	return err
}

// changeMapped calls change, which modifies a part of the file and reports that to the disk model
// itself.
func (n *node) changeMapped(from, to int64, change func() error) error {
	if n.mapped == nil {
		return change()
	}
	if err := n.noteMapped(from, to); err != nil {
		return err
	}
	err := change()
	maps.DeleteFunc(n.mapped, func(i int64, _ *page) bool { // they may have become holes
		return (i+1)*diskmodel.PageSize > from && i*diskmodel.PageSize < to
	})
	return errors.Join(err, n.compare(from, to, func(backingFile, int64) error { return nil }))
}

// compare updates a part of the shadow. It first calls differs for each page that has changed.
func (n *node) compare(from, to int64, differs func(file backingFile, off int64) error) error {
	if n.mapped == nil {
		return nil
	}
	opened, err := n.acquire()
	if err != nil {
		return err
	}
	defer n.release()
	file, buffer := backingFile{opened}, chunks.Get().(*chunk)
	defer chunks.Put(buffer)
	for off := from - from%diskmodel.PageSize; off < to; {
		start, end, err := file.NextData(off)
		if err != nil {
			return ignoreEOF(err)
		}
		var unseen []byte // whole pages from off on
		for off = start - start%diskmodel.PageSize; off < min(end, to); off += diskmodel.PageSize {
			if len(unseen) == 0 {
				if unseen, err = buffer.read(file, off, min(end, to)); err != nil {
					return err
				}
			}
			live := (*page)(unseen)
			if unseen = unseen[len(live):]; *live == *n.mapped.page(off) {
				continue
			}
			if err := differs(file, off); err != nil {
				return err
			}
			n.mapped[off/diskmodel.PageSize] = new(*live)
		}
	}
	return nil
}

// A chunk is a buffer for reading many pages with one call.
type chunk [32 * diskmodel.PageSize]byte

var chunks = sync.Pool{New: func() any { return new(chunk) }}

// read returns the first pages of a part of a file. Beyond the file's end, they have zeros.
func (c *chunk) read(file backingFile, from, to int64) ([]byte, error) {
	pages := (to - from + diskmodel.PageSize - 1) / diskmodel.PageSize
	b := c[:min(int64(len(c)), pages*diskmodel.PageSize)]
	n, err := file.ReadAt(b, from)
	clear(b[n:])
	return b, ignoreEOF(err)
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

var zeros page

func (s shadow) page(off int64) *page {
	if p := s[off/diskmodel.PageSize]; p != nil {
		return p
	}
	return &zeros
}

// shadowFile is a mapped file before its latest changes. The disk model reads it by whole pages.
type shadowFile struct {
	backingFile
	shadow shadow
}

func (f shadowFile) ReadAt(b []byte, off int64) (int, error) {
	return copy(b, f.shadow.page(off)[:]), nil
}

func (f shadowFile) HasHole(off, _ int64) bool { return f.shadow.page(off) == &zeros }
