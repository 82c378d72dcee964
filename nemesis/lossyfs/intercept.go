//go:build linux

package lossyfs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path"
	"slices"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/base/sched"
)

// interceptedThread stands for the caller of every intercepted call. No thread has this ID.
const interceptedThread = math.MaxUint32

// Intercept returns a lossy file system that is not mounted. Programs use o.Backing itself, and the
// caller intercepts those of their calls that change it, and makes them through a [Caller] instead.
// It ignores o.Mountpoint. ctx must carry the simulation's scheduler, in whose time all of the file
// system's methods then run and wait.
func Intercept(ctx context.Context, o Options) (*FS, error) {
	o.virtual, o.Mountpoint = context.WithoutCancel(ctx), o.Backing
	o, err := o.resolved()
	if err != nil {
		return nil, fmt.Errorf("create a lossy file system: %w", err)
	}
	f := newFS(o)
	if f.aside, err = lockAside(o.Backing); err != nil {
		return nil, fmt.Errorf("create a lossy file system: %w", err)
	}
	if err := f.Remount(); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Intercepted reports whether the file system is from [Intercept].
func (f *FS) Intercepted() bool { return f.options.virtual != nil }

// intercept makes the volume ready for intercepted calls.
func (v *volume) intercept(p *points) {
	const tick = 4 * time.Millisecond
	ctx := v.options.virtual
	v.direct = &watched{volume: v, points: p}
	v.tick = func() int64 { return v.options.now().UnixNano() / int64(tick) }
	if v.options.DurableAfter == 0 {
		return
	}
	sched.Go(ctx, func() {
		for !sched.WaitFor(ctx, v.gone, max(v.options.DurableAfter/4, time.Millisecond)) {
			if err := v.noteMapped(); err != nil {
				v.options.Log.Error("compare mapped files", "error", err)
			}
			v.expire(v.options.now())
		}
	})
}

// SyncDisk is like SyncAll, but passes the points of a sync of the top directory. If a trap makes
// it fail, it syncs nothing.
func (c Caller) SyncDisk() error {
	return c.at(".", func(w *watched, h fuse.InHeader) fuse.Status {
		return w.pass(newCall(CallSync, c.Killed, &h, ""), func() fuse.Status { return fuse.ToStatus(w.syncAll()) })
	})
}

// SyncAll does what sync(2) does.
func (c Caller) SyncAll() error {
	v := c.FS.volume
	if v == nil {
		return nil
	}
	return v.syncAll()
}

// Replace calls change, which may modify the backing directory of an intercepted file system while
// no program uses it. All that is in the directory afterwards is durable.
func (f *FS) Replace(change func() error) error {
	v := f.volume
	if v == nil {
		return change()
	}
	f.volume = nil
	return errors.Join(v.abort(), v.close(), change(), f.Remount())
}

// Correct changes the status of a file in the backing directory of an intercepted file system to
// what programs should see.
func (f *FS) Correct(st *unix.Stat_t) {
	if v := f.volume; v != nil && st.Dev == v.device {
		v.correct(st)
	}
}

// A Caller makes the calls of one process on an intercepted file system. Paths are relative to the
// backing directory, and have no symbolic links before their last element. Errors are of the type
// [unix.Errno].
type Caller struct {
	FS     *FS
	Killed <-chan struct{} // closed when the process is killed, which ends its delayed calls
	// Latency, if not nil, lets the time pass that a sync takes. An error ends the sync.
	Latency func() unix.Errno
}

// at calls do with a request for the node at a path.
func (c Caller) at(name string, do func(w *watched, h fuse.InHeader) fuse.Status) error {
	v := c.FS.volume
	if v == nil {
		return unix.ENOTCONN
	}
	v.trim()
	n, err := v.child(v.root, name)
	if err != nil {
		return errno(fuse.ToStatus(err))
	}
	n.lookups = max(n.lookups, 1) // as a kernel does, it keeps what it knows of the file
	n.uses++
	defer n.endUse()
	return errno(do(v.direct, requestFor(n)))
}

// endUse releases a node that is no longer used, if it has been forgotten meanwhile.
func (n *node) endUse() {
	if n.uses--; n.lookups == 0 && !sched.Closed(n.volume.gone) {
		n.volume.settle(n)
	}
}

// maxNodes is how many more nodes an intercepted volume takes before it trims them.
const maxNodes = 2048

// trim limits the number of nodes, since each holds a descriptor. Like a kernel that is short of
// memory, it forgets the files that are not in use, and writes changes back if that is not enough.
func (v *volume) trim() {
	if len(v.byID) < v.kept+maxNodes {
		return
	}
	for id, n := range v.byID {
		if n.mapped == nil {
			v.Forget(id, n.lookups)
		}
	}
	if len(v.byID) > v.kept+maxNodes/2 {
		v.persist(v.options.now().Add(time.Nanosecond))
		v.kept = len(v.byID)
	}
}

func requestFor(n *node) (h fuse.InHeader) {
	h.NodeId, h.Pid, h.Uid, h.Gid = n.id, interceptedThread, uint32(os.Getuid()), uint32(os.Getgid())
	return h
}

func errno(s fuse.Status) error {
	if s == fuse.OK {
		return nil
	}
	return unix.Errno(s)
}

// Create creates an empty file, which must not exist.
func (c Caller) Create(name string, mode uint32) error {
	return c.at(path.Dir(name), func(w *watched, h fuse.InHeader) fuse.Status {
		return w.Mknod(c.Killed, &fuse.MknodIn{InHeader: h, Mode: unix.S_IFREG | mode}, path.Base(name), new(fuse.EntryOut))
	})
}

// Mkdir creates a directory.
func (c Caller) Mkdir(name string, mode uint32) error {
	return c.at(path.Dir(name), func(w *watched, h fuse.InHeader) fuse.Status {
		return w.Mkdir(c.Killed, &fuse.MkdirIn{InHeader: h, Mode: mode}, path.Base(name), new(fuse.EntryOut))
	})
}

// Symlink creates a symbolic link.
func (c Caller) Symlink(target, name string) error {
	return c.at(path.Dir(name), func(w *watched, h fuse.InHeader) fuse.Status {
		return w.Symlink(c.Killed, &h, target, path.Base(name), new(fuse.EntryOut))
	})
}

// Link gives a file another name.
func (c Caller) Link(old, name string) error {
	return c.atBoth(old, path.Dir(name), func(w *watched, file, dir fuse.InHeader) fuse.Status {
		return w.Link(c.Killed, &fuse.LinkIn{InHeader: dir, Oldnodeid: file.NodeId}, path.Base(name), new(fuse.EntryOut))
	})
}

func (c Caller) atBoth(first, second string, do func(w *watched, first, second fuse.InHeader) fuse.Status) error {
	return c.at(first, func(_ *watched, a fuse.InHeader) fuse.Status {
		return fuse.ToStatus(c.at(second, func(w *watched, b fuse.InHeader) fuse.Status { return do(w, a, b) }))
	})
}

// Remove removes a file's name, or an empty directory.
func (c Caller) Remove(name string, dir bool) error {
	return c.atBoth(name, path.Dir(name), func(w *watched, file, parent fuse.InHeader) fuse.Status {
		defer w.forgetRemoved(file.NodeId)
		if dir {
			return w.Rmdir(c.Killed, &parent, path.Base(name))
		}
		return w.Unlink(c.Killed, &parent, path.Base(name))
	})
}

// Rename moves a name. The flags are those of renameat2(2).
func (c Caller) Rename(from, to string, flags uint32) error {
	var replaced uint64 // 0 if there is no such file
	_ = c.at(to, func(_ *watched, h fuse.InHeader) fuse.Status {
		replaced = h.NodeId
		return fuse.OK
	})
	if err := c.at(from, func(*watched, fuse.InHeader) fuse.Status { return fuse.OK }); err != nil {
		return err
	}
	return c.atBoth(path.Dir(from), path.Dir(to), func(w *watched, a, b fuse.InHeader) fuse.Status {
		defer w.forgetRemoved(replaced)
		return w.Rename(c.Killed, &fuse.RenameIn{InHeader: a, Newdir: b.NodeId, Flags: flags}, path.Base(from), path.Base(to))
	})
}

// forgetRemoved releases a file or directory that has lost its last name.
func (v *volume) forgetRemoved(id uint64) {
	if n := v.byID[id]; n != nil && (n.links() == 0 || n.links() == 1 && n.aside) {
		v.Forget(id, n.lookups)
	}
}

// A File is an open file or directory of an intercepted file system.
type File struct {
	node   *node
	handle uint64
}

// Open opens a file or directory. The caller must close it.
func (c Caller) Open(name string) (f File, err error) {
	err = c.at(name, func(w *watched, h fuse.InHeader) fuse.Status {
		switch f.node = w.byID[h.NodeId]; f.node.mode {
		case unix.S_IFDIR:
			f.node.uses++
			return fuse.OK
		case unix.S_IFREG:
			var out fuse.OpenOut
			status := w.Open(c.Killed, &fuse.OpenIn{InHeader: h}, &out)
			f.handle = out.Fh
			return status
		}
		return fuse.ENOTSUP
	})
	return f, err
}

// Close closes the file.
func (f File) Close() {
	if v := f.node.volume; f.node.Dir {
		f.node.endUse()
	} else if !sched.Closed(v.gone) {
		v.Release(nil, &fuse.ReleaseIn{InHeader: requestFor(f.node), Fh: f.handle})
	}
}

// Size returns the length of the file.
func (f File) Size() int64 { return f.node.Size() }

// on makes a call on an open file. The file stays open until the call returns.
func (f File) on(do func(w *watched, h fuse.InHeader) fuse.Status) error {
	n := f.node
	if sched.Closed(n.volume.gone) {
		return unix.ENOTCONN
	}
	if n.Dir {
		n.uses++
	} else {
		n.opens++
	}
	defer File{node: n}.Close() // the handle stays
	return errno(do(n.volume.direct, requestFor(n)))
}

// FailsReads reports whether an armed fault or a trap concerns reads. Otherwise the caller may read
// the backing file itself, and call CountRead.
func (f File) FailsReads() bool {
	v := f.node.volume
	return !f.node.Dir && (v.direct.points.awaitReads() || slices.ContainsFunc(v.faults.armed, func(a *Armed) bool {
		return cmp.Or(a.faults.ReadError, a.faults.FlipRead) != Chance{}
	}))
}

// CountRead counts the point of a read that cannot fail.
func (f File) CountRead() {
	v := f.node.volume
	if f.node.Dir || sched.Closed(v.gone) || !v.direct.points.watches(interceptedThread) {
		return
	}
	c := fileCall{name: CallRead}
	if c.file, c.general = v.direct.locate(f.node.id, ""); c.file != "" {
		v.direct.points.count(&c, false)
	}
}

// Read reads from a file, and returns the bytes that were read into buf.
func (c Caller) Read(f File, buf []byte, off int64) (data []byte, err error) {
	err = f.on(func(w *watched, h fuse.InHeader) fuse.Status {
		result, status := w.Read(c.Killed, &fuse.ReadIn{InHeader: h, Offset: uint64(off)}, buf)
		if status == fuse.OK {
			data, status = result.Bytes(buf)
		}
		return status
	})
	return data, err
}

// Write writes all of data to a file.
func (c Caller) Write(f File, data []byte, off int64) error {
	count, err := c.WriteSome(f, data, off, false)
	if err == nil && count < len(data) {
		return unix.ENOSPC
	}
	return err
}

// WriteSome writes to a file, with O_DIRECT if direct is set. On a full disk, the count of bytes
// may be short.
func (c Caller) WriteSome(f File, data []byte, off int64, direct bool) (count int, err error) {
	err = f.on(func(w *watched, h fuse.InHeader) fuse.Status {
		in := &fuse.WriteIn{InHeader: h, Offset: uint64(off)}
		if direct {
			in.Flags = unix.O_DIRECT
		}
		written, status := w.Write(c.Killed, in, data)
		count = int(written)
		return status
	})
	return count, err
}

// Truncate sets the length of a file.
func (c Caller) Truncate(f File, size int64) error {
	return f.on(func(w *watched, h fuse.InHeader) fuse.Status {
		in := fuse.SetAttrIn{SetAttrInCommon: fuse.SetAttrInCommon{InHeader: h, Valid: fuse.FATTR_SIZE, Size: uint64(size)}}
		return w.SetAttr(c.Killed, &in, new(fuse.AttrOut))
	})
}

// Allocate does what fallocate(2) does.
func (c Caller) Allocate(f File, mode uint32, off, length int64) error {
	return f.on(func(w *watched, h fuse.InHeader) fuse.Status {
		return w.Fallocate(c.Killed, &fuse.FallocateIn{InHeader: h, Mode: mode, Offset: uint64(off), Length: uint64(length)})
	})
}

// Sync does what fsync(2) does, or fdatasync(2) if onlyData is set.
func (c Caller) Sync(f File, onlyData bool) error { return c.sync(f, onlyData, span{0, math.MaxInt64}) }

// SyncMapped does what msync(2) does for a mapping of the file from one offset up to another.
func (c Caller) SyncMapped(f File, from, to int64) error { return c.sync(f, true, span{from, to}) }

// sync syncs a file. Of its changes in memory, it includes only those in one part.
func (c Caller) sync(f File, onlyData bool, mapped span) error {
	return f.on(func(w *watched, h fuse.InHeader) fuse.Status {
		in := &fuse.FsyncIn{InHeader: h, Fh: f.handle}
		if onlyData {
			in.FsyncFlags = dataOnly
		}
		wait := func() (status fuse.Status) {
			if c.Latency != nil {
				status = fuse.Status(c.Latency())
			}
			if status == fuse.OK && sched.Closed(w.gone) {
				return fuse.Status(unix.ENOTCONN)
			}
			return status
		}
		if f.node.Dir {
			if status := wait(); status != fuse.OK {
				return status
			}
			return w.FsyncDir(c.Killed, in)
		}
		if err := f.node.noteMapped(mapped.from, mapped.to); err != nil {
			return fuse.ToStatus(err)
		}
		return w.sync(c.Killed, in, wait)
	})
}
