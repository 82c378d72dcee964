// Package diskmodel decides what a file system keeps in a power failure. The lossy file system of
// real runs and the disks of the simulation both use it; package rift/nemesis/lossyfs describes
// the models.
//
// The caller stores the live files, and reports each change to a [Disk]. The Disk remembers what is
// needed to undo the changes that are not durable yet: old pages and lengths in each [Inode]'s
// [Content], and old directory entries. It does no I/O of its own, and reads no clock.
//
// The caller serializes all calls that involve names or syncs. Writes to different files may be
// concurrent with those, and need only the lock of their Inode.
package diskmodel

import (
	"iter"
	"sync"
	"sync/atomic"
	"time"
)

// Model is the file system whose rules decide when a change is durable.
type Model string

// The models.
const (
	Ext4   Model = "ext4"
	XFS    Model = "xfs"
	Btrfs  Model = "btrfs"
	Strict Model = "strict"
)

// A Disk holds the state of one file system that is not durable.
type Disk struct {
	model Model
	clock Clock

	transaction atomic.Uint64 // the journal's open transaction, from 1
	versions    atomic.Uint64 // the latest of any inode
	began       atomic.Int64  // of its first change, in Unix nanoseconds; 0 if it has none

	changed   map[*Inode]struct{} // directories with entries that are not durable
	resized   map[*Inode]struct{} // files whose length was set in the open transaction
	committed uint64              // the last transaction that committed everything
	relogged  []*Inode            // btrfs: files that were renamed after they had been logged
	newest    []Entry             // those of the latest directory change, unless it was of a directory
	order     order
	exact     [][]int64 // of the exact loss in progress: the last choices that were used, and the rest
}

// Clock is the time of a file system.
type Clock struct {
	// Now returns the current time, which must be after the Unix epoch.
	Now func() time.Time
	// Tick returns the coarse time that the kernel gives to files. It advances every 1 to 10 ms.
	Tick func() int64
}

// New returns a disk on which everything is durable.
func New(m Model, c Clock) *Disk {
	d := &Disk{model: m, clock: c, changed: make(map[*Inode]struct{}), resized: make(map[*Inode]struct{})}
	d.transaction.Store(1)
	return d
}

// An Inode is the model's record of a file or directory. The caller sets Owner, and Dir or the
// length of Content.
type Inode struct {
	Owner Owner
	Dir   bool

	created moment
	refs    int                 // saved entries that refer to it
	removed bool                // it is a directory that was removed from the live tree
	saved   map[string]*Inode   // the durable targets of changed entries; nil: no such entry
	tied    map[*Inode]struct{} // directories whose entries become durable together with its own
	log     *nameLog            // btrfs

	sync.Mutex // guards the fields below
	Content    Content
	touched    [changes]uint64 // the last transaction with a change of each kind
	version    uint64          // see Version
	written    int64           // the tick of the last write
}

// Owner is the caller's own record of a file or directory.
type Owner interface {
	// Size returns the live length.
	Size() int64
	// Unreferenced is called when no saved entry refers to the inode, so that a power failure
	// cannot bring it back. It may be called more than once.
	Unreferenced()
}

// Referenced reports whether a power failure may restore a name of the inode.
func (n *Inode) Referenced() bool { return n.refs > 0 }

// Removed reports whether the inode is a directory that was removed from the live tree.
func (n *Inode) Removed() bool { return n.removed }

// Saved returns the durable targets of a directory's changed entries. A nil target means that the
// entry does not durably exist. The caller must not modify the map.
func (n *Inode) Saved() map[string]*Inode { return n.saved }

// Version returns a number that grows with each change of the file's content, from 0.
func (n *Inode) Version() uint64 { return n.version }

// NoteChange gives an inode a new version. The caller holds its lock.
func (d *Disk) NoteChange(n *Inode) { n.version = d.versions.Add(1) }

// Write records that length bytes of a file are about to be written at an offset. The caller holds
// the inode's lock until it has written them.
func (d *Disk) Write(n *Inode, f File, off, length int64) error {
	d.NoteChange(n)
	now, live := d.clock.Now(), n.Owner.Size()
	if err := n.Content.miss(f, off, length, now); err != nil {
		return err
	}
	if err := n.Content.preserve(f, off, length, now); err != nil {
		return err
	}
	if err := n.Content.resize(f, live, max(live, off+length), now); err != nil {
		return err
	}
	holes := off+length > live || !n.Content.hasData(off, length) && f.HasHole(off, length)
	n.Content.place(off, length, d.order.latest.Load(), func(start int64, before *page) (block, first bool) {
		first = holes && (start >= live || before == &zeros && f.HasHole(start, 1))
		return first || d.model == Btrfs, first
	})
	if oldest := d.order.oldest.Load(); n.Content.early.oldest != oldest {
		n.Content.early = earlyLength{oldest, live}
	}
	n.Content.extend(live, off, off+length)
	// A write that needs no new space changes only the file's times, and not even those within the
	// tick of the previous write.
	tick := d.clock.Tick()
	switch {
	case holes:
		d.touchLocked(n, newExtents)
	case tick != n.written:
		d.touchLocked(n, newTimes)
	}
	n.written = tick
	return nil
}

// Truncate records that a file is about to get a new length, by truncate or fallocate. The caller
// holds the inode's lock until it has set the length, and then calls Resized.
func (d *Disk) Truncate(n *Inode, f File, size int64) error {
	d.NoteChange(n)
	if err := n.Content.resize(f, n.Owner.Size(), size, d.clock.Now()); err != nil {
		return err
	}
	n.Content.setLength(size, d.order.latest.Load())
	return nil
}

// Discard records that part of a file is about to become a hole. The caller holds the inode's lock.
func (d *Disk) Discard(n *Inode, f File, off, length int64) error {
	d.NoteChange(n)
	return n.Content.discard(f, off, length, d.clock.Now())
}

// Resized records a change of a file's length or allocation in the journal.
func (d *Disk) Resized(n *Inode) {
	d.resized[n] = struct{}{}
	d.touch(n, newExtents)
}

// AttributesChanged records a change of an inode's mode, owner or times.
func (d *Disk) AttributesChanged(n *Inode) { d.touch(n, newAttributes) }

// Sync makes durable what a successful fsync of the inode does, or an fdatasync if dataOnly is set.
func (d *Disk) Sync(n *Inode, dataOnly bool) {
	if !n.Dir {
		n.Lock()
		n.Content.commit(n.Owner.Size())
		n.Unlock()
	}
	d.syncNames(n, dataOnly)
}

// syncNames makes the directory changes durable that a sync of the inode does.
func (d *Disk) syncNames(n *Inode, dataOnly bool) {
	switch d.model {
	case Btrfs:
		d.syncLog(n)
	case Strict:
		if n.Dir {
			d.commitDir(n)
		}
	default:
		d.syncJournal(n, dataOnly)
	}
}

// SyncFailed records a failed fsync. As on Linux, the dirty pages count as clean although they were
// not written: a later fsync succeeds, but they are lost unless they are written again.
func (d *Disk) SyncFailed(n *Inode) {
	n.Lock()
	defer n.Unlock()
	n.Content.doom()
}

// WriteBack makes changes from before a time durable, as a kernel does by itself. Names become
// durable together, since the journal commits them so. inodes must include all files with changes.
func (d *Disk) WriteBack(before time.Time, inodes iter.Seq[*Inode]) {
	if began := d.began.Load(); began > 0 && began < before.UnixNano() {
		d.commitJournal()
	}
	for n := range inodes {
		n.Lock()
		if !n.Content.Clean() {
			n.Content.expire(before, n.Owner.Size())
		}
		n.Unlock()
		d.Release(n)
	}
}

// Forget drops an inode that the caller no longer has.
func (d *Disk) Forget(n *Inode) { delete(d.resized, n) }
