//go:build linux

package lossyfs

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"rift/internal/diskmodel"
)

// BeforeLoss makes an intercepted file system call do in each power failure, just before that
// loses anything. do gets the kind of loss, and returns the one to use.
func (f *FS) BeforeLoss(do func(Loss) Loss) { f.beforeLoss = do }

// Pending returns a copy of what a power failure of an intercepted file system could lose now. It
// identifies files by their inode numbers, and has no effect on the file system.
func (f *FS) Pending(pages *diskmodel.PageSet) (*diskmodel.Pending, error) {
	v := f.volume
	p := v.disk.Pending()
	var where map[*node]string
	p.Names, where = v.pendingNames()
	for _, id := range slices.Sorted(maps.Keys(v.byID)) {
		n := v.byID[id]
		if n.mode != unix.S_IFREG || n.Content.Clean() && n.mapped == nil || n.links() == 0 {
			continue
		}
		if err := n.addTo(p, cmp.Or(v.path(n), where[n], n.linked), pages); err != nil {
			return nil, fmt.Errorf("copy the unsynced changes of %s: %w", v.path(n), err)
		}
	}
	slices.SortStableFunc(p.Files, func(a, b *diskmodel.PendingFile) int { return strings.Compare(a.Path, b.Path) })
	return p, nil
}

// addTo adds a file, unless it is mapped and turns out to have no changes.
func (n *node) addTo(p *diskmodel.Pending, path string, pages *diskmodel.PageSet) error {
	f := diskmodel.PendingFile{ID: n.ino, Path: path, Links: int(n.links()), Inode: n.Copy()}
	if n.aside {
		f.Links--
	}
	file, err := n.acquire()
	if err != nil {
		return err
	}
	defer n.release()
	defer func(known shadow) { n.mapped = known }(n.mapped)
	n.mapped = maps.Clone(n.mapped)
	err = n.compare(0, math.MaxInt64, func(file backingFile, off int64) error { return n.writePage(p.Disk, f.Inode, file, off) })
	if err != nil || f.Inode.Content.Clean() {
		return err
	}
	return p.Add(f, file, pages)
}

// Descriptor returns an O_PATH descriptor for the durable target of one of [FS.Pending]'s names,
// which may have no live name. It is valid until the next call on the file system.
func (f *FS) Descriptor(ino uint64) int { return f.volume.byIno[ino].fd }

// Changes returns a number that grows whenever the content of a file may have changed. It is 0 if
// the file system has not changed the file since it last forgot about it.
func (f *FS) Changes(ino uint64) uint64 {
	n := f.volume.byIno[ino]
	if n == nil {
		return 0
	}
	if n.mapped != nil || n.failures > 0 { // a store or an eviction changes it without a write
		f.volume.disk.NoteChange(n.inode())
	}
	return n.Version()
}

// ReadImage returns the content of a regular file that has some length.
func ReadImage(path string, size int64, pages *diskmodel.PageSet) (*diskmodel.Image, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return pages.Read(backingFile{file}, size)
}
