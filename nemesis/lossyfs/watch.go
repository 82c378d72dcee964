//go:build linux

package lossyfs

import (
	"cmp"
	"path"
	"sync/atomic"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/base/sched"
)

// watched is a volume whose calls pass their points, where traps may catch them.
type watched struct {
	*volume
	points *points
	names  atomic.Uint64 // counts the changes of names, after which cached paths are stale
}

// cachedPath is a node's path, as of a number of changes of names.
type cachedPath struct {
	file, general string
	names         uint64
}

// fileCall is a call on its way through a disk.
type fileCall struct {
	name    string // one of Calls
	caller  uint32 // the thread; 0 for the kernel's write-back
	node    uint64 // the file, or the directory that has entry
	entry   string
	toNode  uint64 // of a rename, with toEntry
	toEntry string
	failed  func() // called if a trap makes the call fail; may be nil
	shorten func() // halves the data of a write; nil if the call cannot be short
	offset  int64  // of a write
	size    int    // likewise
	missed  *int   // of a file's sync, once it is done: how many writes it does not cover

	cancel                       <-chan struct{}
	file, general, to, toGeneral string // set by pass
	straddles                    bool   // likewise: the file has unsynced changes in several pages
}

// killed reports whether the thread that makes the call has been killed.
func (c *fileCall) killed() bool {
	if c.caller == interceptedThread {
		return sched.Closed(c.cancel)
	}
	return killed(c.caller)
}

// pass makes a call, between its two points.
func (w *watched) pass(c fileCall, do func() fuse.Status) fuse.Status {
	if c.name != CallRead {
		w.syncs.catchUp(w.volume)
	}
	if !w.points.watches(c.caller) {
		return do()
	}
	if c.file, c.general = w.locate(c.node, c.entry); c.file == "" {
		return do() // no crash can bring back a file that has no name
	}
	if c.toNode != 0 {
		c.to, c.toGeneral = w.locate(c.toNode, c.toEntry)
	}
	c.straddles = w.straddles(c.node)
	if status := w.points.pass(&c, false, w.gone); status != fuse.OK {
		if status != fuse.EINTR {
			w.faults.countError(c.name)
			if c.failed != nil {
				c.failed()
			}
		}
		w.report(&c, status)
		return status
	}
	status := do()
	w.report(&c, status)
	if status == fuse.OK && c.name != CallRead {
		c.straddles = w.straddles(c.node)
		// Whatever happens there, the kernel must learn of the change, or its cache would be wrong.
		w.points.pass(&c, true, w.gone)
	}
	return status
}

// report passes a call that has ended to Options.OnChange.
func (w *watched) report(c *fileCall, status fuse.Status) {
	if on := w.points.options.OnChange; on != nil && c.name != CallRead {
		change := Change{Call: c.name, File: c.file, To: c.to, Offset: c.offset, Bytes: c.size}
		if status != fuse.OK {
			change.Err = unix.Errno(status)
		}
		on(change)
	}
}

// straddles reports whether a node has unsynced changes in several pages.
func (w *watched) straddles(id uint64) bool {
	n := w.node(id)
	n.Lock()
	defer n.Unlock()
	return n.Content.Straddles()
}

// locate returns the path of a node, or of an entry in it, and the generalized path.
func (w *watched) locate(id uint64, entry string) (file, general string) {
	n, names := w.node(id), w.names.Load()
	at := n.cached.Load()
	if at == nil || at.names != names {
		file := cmp.Or(w.path(n), n.unnamed)
		at = &cachedPath{file, Generalize(file), names}
		n.cached.Store(at)
	}
	if entry == "" || at.file == "" {
		return at.file, at.general
	}
	return path.Join(at.file, entry), path.Join(at.general, Generalize(entry))
}

// renaming returns do, followed by the expiry of cached paths.
func (w *watched) renaming(do func() fuse.Status) func() fuse.Status {
	return func() fuse.Status {
		defer w.names.Add(1)
		return do()
	}
}

// newCall returns a call on the node of a request, or on an entry in it.
func newCall(name string, cancel <-chan struct{}, h *fuse.InHeader, entry string) fileCall {
	return fileCall{name: name, cancel: cancel, caller: h.Pid, node: h.NodeId, entry: entry}
}

// Read passes a read to the volume.
func (w *watched) Read(cancel <-chan struct{}, in *fuse.ReadIn, buf []byte) (result fuse.ReadResult, status fuse.Status) {
	status = w.pass(newCall(CallRead, cancel, &in.InHeader, ""), func() (status fuse.Status) {
		result, status = w.volume.Read(cancel, in, buf)
		return status
	})
	return result, status
}

// The methods below pass the requests that change the disk to the volume.

func (w *watched) Create(cancel <-chan struct{}, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	return w.pass(newCall(CallCreate, cancel, &in.InHeader, name), func() fuse.Status { return w.volume.Create(cancel, in, name, out) })
}

func (w *watched) Mknod(cancel <-chan struct{}, in *fuse.MknodIn, name string, out *fuse.EntryOut) fuse.Status {
	return w.pass(newCall(CallCreate, cancel, &in.InHeader, name), func() fuse.Status { return w.volume.Mknod(cancel, in, name, out) })
}

func (w *watched) Symlink(cancel <-chan struct{}, h *fuse.InHeader, target, name string, out *fuse.EntryOut) fuse.Status {
	return w.pass(newCall(CallCreate, cancel, h, name), func() fuse.Status { return w.volume.Symlink(cancel, h, target, name, out) })
}

func (w *watched) Mkdir(cancel <-chan struct{}, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	return w.pass(newCall(CallMkdir, cancel, &in.InHeader, name), func() fuse.Status { return w.volume.Mkdir(cancel, in, name, out) })
}

func (w *watched) Link(cancel <-chan struct{}, in *fuse.LinkIn, name string, out *fuse.EntryOut) fuse.Status {
	return w.pass(newCall(CallLink, cancel, &in.InHeader, name), func() fuse.Status { return w.volume.Link(cancel, in, name, out) })
}

func (w *watched) Unlink(cancel <-chan struct{}, h *fuse.InHeader, name string) fuse.Status {
	return w.pass(newCall(CallUnlink, cancel, h, name), w.renaming(func() fuse.Status { return w.volume.Unlink(cancel, h, name) }))
}

func (w *watched) Rmdir(cancel <-chan struct{}, h *fuse.InHeader, name string) fuse.Status {
	return w.pass(newCall(CallRmdir, cancel, h, name), w.renaming(func() fuse.Status { return w.volume.Rmdir(cancel, h, name) }))
}

func (w *watched) Rename(cancel <-chan struct{}, in *fuse.RenameIn, from, to string) fuse.Status {
	c := newCall(CallRename, cancel, &in.InHeader, from)
	c.toNode, c.toEntry = in.Newdir, to
	return w.pass(c, w.renaming(func() fuse.Status { return w.volume.Rename(cancel, in, from, to) }))
}

func (w *watched) Write(cancel <-chan struct{}, in *fuse.WriteIn, data []byte) (count uint32, status fuse.Status) {
	// A write-back has no caller, and outlives a kill. Newer kernels name the thread that began it.
	if in.WriteFlags&fuse.WRITE_CACHE != 0 && in.Pid != interceptedThread {
		in.Pid = 0
	}
	c := newCall(CallWrite, cancel, &in.InHeader, "")
	c.offset, c.size = int64(in.Offset), len(data)
	if len(data) > 1 && in.WriteFlags&fuse.WRITE_CACHE == 0 && in.Flags&unix.O_DIRECT == 0 {
		c.shorten = func() { data = data[:len(data)/2] }
	}
	status = w.pass(c, func() (status fuse.Status) {
		count, status = w.volume.Write(cancel, in, data)
		return status
	})
	if rest := int64(c.size) - int64(count); rest > 0 && w.server != nil && in.WriteFlags&fuse.WRITE_CACHE == 0 && in.Flags&unix.O_DIRECT == 0 {
		w.dropCached(in.NodeId, c.offset+int64(count), rest)
	}
	return count, status
}

func (w *watched) Fallocate(cancel <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	return w.pass(newCall(CallAllocate, cancel, &in.InHeader, ""), func() fuse.Status { return w.volume.Fallocate(cancel, in) })
}

func (w *watched) SetAttr(cancel <-chan struct{}, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	do := func() fuse.Status { return w.volume.SetAttr(cancel, in, out) }
	if _, resized := in.GetSize(); !resized {
		return do()
	}
	return w.pass(newCall(CallTruncate, cancel, &in.InHeader, ""), do)
}

func (w *watched) Fsync(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return w.sync(cancel, in, func() fuse.Status { return fuse.OK })
}

// sync syncs a file. It calls wait once the sync has begun, and gives up if that fails.
func (w *watched) sync(cancel <-chan struct{}, in *fuse.FsyncIn, wait func() fuse.Status) fuse.Status {
	n := w.node(in.NodeId).inode()
	flush := w.disk.BeginSync(n)
	defer w.disk.AbandonSync(n, flush)
	if status := wait(); status != fuse.OK {
		return status
	}
	c := newCall(CallSync, cancel, &in.InHeader, "")
	c.missed = new(int)
	c.failed = func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.byID[in.NodeId].syncFailed(in.Fh)
	}
	return w.pass(c, func() (status fuse.Status) {
		*c.missed, status = w.endSync(cancel, in, flush)
		return status
	})
}

func (w *watched) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	return w.pass(newCall(CallSync, cancel, &in.InHeader, ""), func() fuse.Status { return w.volume.FsyncDir(cancel, in) })
}

// countError counts a call that a trap has failed.
func (i *injector) countError(call string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	switch call {
	case CallSync:
		i.counts.FsyncErrors++
	case CallRead:
		i.counts.ReadErrors++
	default:
		i.counts.WriteErrors++
	}
}
