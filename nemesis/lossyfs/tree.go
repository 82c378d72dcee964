//go:build linux

package lossyfs

import (
	"errors"
	"math"
	"path/filepath"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/diskmodel"
)

// forever is how long the kernel may cache names and attributes. Only calls through the kernel
// change them.
const forever = time.Hour

// Lookup finds a name.
func (v *volume) Lookup(_ <-chan struct{}, h *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.enter(v.byID[h.NodeId], name, out)
}

// Mknod creates a file without opening it, a socket or a pipe.
func (v *volume) Mknod(cancel <-chan struct{}, in *fuse.MknodIn, name string, out *fuse.EntryOut) fuse.Status {
	return v.add(cancel, creation{&in.InHeader, name, out, func(dir int) error {
		return unix.Mknodat(dir, name, in.Mode, int(in.Rdev))
	}})
}

// Mkdir creates a directory.
func (v *volume) Mkdir(cancel <-chan struct{}, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	return v.add(cancel, creation{&in.InHeader, name, out, func(dir int) error {
		if err := unix.Mkdirat(dir, name, in.Mode); err != nil {
			return err
		}
		return unix.Fchmodat(dir, name, in.Mode, 0) // despite this process's umask
	}})
}

// Symlink creates a symbolic link.
func (v *volume) Symlink(cancel <-chan struct{}, h *fuse.InHeader, target, name string, out *fuse.EntryOut) fuse.Status {
	return v.add(cancel, creation{h, name, out, func(dir int) error {
		return unix.Symlinkat(target, dir, name)
	}})
}

// Link gives a file another name.
func (v *volume) Link(cancel <-chan struct{}, in *fuse.LinkIn, name string, out *fuse.EntryOut) fuse.Status {
	dir := v.node(in.NodeId)
	if status := v.admit(callName, dir, &in.InHeader, cancel); status != fuse.OK {
		return status
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.disk.Save(dir.entry(name), nil)
	if err := link(v.byID[in.Oldnodeid], dir.fd, name); err != nil {
		return fuse.ToStatus(err)
	}
	v.byID[in.Oldnodeid].linked = filepath.Join(v.path(dir), name)
	v.disk.Linked(v.byID[in.Oldnodeid].inode(), dir.entry(name))
	return v.enter(dir, name, out)
}

// creation is a request to create something in a directory.
type creation struct {
	header *fuse.InHeader // names the directory and the caller
	name   string
	out    *fuse.EntryOut
	create func(dir int) error
}

// add creates something in a directory, owned by the caller.
func (v *volume) add(cancel <-chan struct{}, c creation) fuse.Status {
	dir := v.node(c.header.NodeId)
	if status := v.admit(callCreate, dir, c.header, cancel); status != fuse.OK {
		return status
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.addLocked(dir, c)
}

// addLocked is add for a locked volume.
func (v *volume) addLocked(dir *node, c creation) fuse.Status {
	v.disk.Save(dir.entry(c.name), nil)
	if err := c.create(dir.fd); err != nil {
		return fuse.ToStatus(err)
	}
	gid := int(c.header.Gid)
	if dir.stat().Mode&unix.S_ISGID != 0 {
		gid = -1 // inherited
	}
	if err := unix.Fchownat(dir.fd, c.name, int(c.header.Uid), gid, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return fuse.ToStatus(err)
	}
	status := v.enter(dir, c.name, c.out)
	if status == fuse.OK {
		v.faults.reserved.remove(v.byID[c.out.NodeId].ino, span{0, math.MaxInt64}) // of a removed file
		v.disk.Created(v.byID[c.out.NodeId].inode(), dir.entry(c.name))
	}
	return status
}

// enter returns the node that a directory has under a name to the kernel. The volume is locked.
func (v *volume) enter(dir *node, name string, out *fuse.EntryOut) fuse.Status {
	n, err := v.child(dir, name)
	if err != nil {
		return fuse.ToStatus(err)
	}
	n.lookups++
	out.NodeId = n.id
	out.SetEntryTimeout(forever)
	out.SetAttrTimeout(forever)
	n.attributes(&out.Attr)
	return fuse.OK
}

// Unlink removes a name of a file.
func (v *volume) Unlink(cancel <-chan struct{}, h *fuse.InHeader, name string) fuse.Status {
	return v.remove(cancel, h, name, 0)
}

// Rmdir removes an empty directory.
func (v *volume) Rmdir(cancel <-chan struct{}, h *fuse.InHeader, name string) fuse.Status {
	return v.remove(cancel, h, name, unix.AT_REMOVEDIR)
}

func (v *volume) remove(cancel <-chan struct{}, h *fuse.InHeader, name string, flags int) fuse.Status {
	dir := v.node(h.NodeId)
	if status := v.admit(callName, dir, h, cancel); status != fuse.OK {
		return status
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	n, err := v.child(dir, name)
	if err != nil {
		return fuse.ToStatus(err)
	}
	defer v.settle(n)
	v.disk.Save(dir.entry(name), n.inode())
	if err := v.keep(n); err != nil {
		return fuse.ToStatus(err)
	}
	if err := unix.Unlinkat(dir.fd, name, flags); err != nil {
		return fuse.ToStatus(err)
	}
	v.disk.Unlinked(n.inode(), dir.entry(name))
	return fuse.OK
}

// Rename moves a name, or exchanges two.
func (v *volume) Rename(cancel <-chan struct{}, in *fuse.RenameIn, from, to string) fuse.Status {
	if in.Flags&^(unix.RENAME_NOREPLACE|unix.RENAME_EXCHANGE) != 0 {
		return fuse.EINVAL
	}
	fromDir, toDir := v.node(in.NodeId), v.node(in.Newdir)
	if status := v.admit(callName, fromDir, &in.InHeader, cancel); status != fuse.OK {
		return status
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	moved, err := v.child(fromDir, from)
	if err != nil {
		return fuse.ToStatus(err)
	}
	defer v.settle(moved)
	there, err := v.child(toDir, to)
	if err != nil && !errors.Is(err, unix.ENOENT) {
		return fuse.ToStatus(err)
	}
	r := diskmodel.Rename{
		From: fromDir.entry(from), To: toDir.entry(to), Moved: moved.inode(), Other: there.inode(),
		Exchange: in.Flags&unix.RENAME_EXCHANGE != 0,
	}
	v.disk.Save(r.From, r.Moved)
	v.disk.Save(r.To, r.Other)
	if there != nil {
		defer v.settle(there)
	}
	if there != nil && !r.Exchange {
		if err := v.keep(there); err != nil {
			return fuse.ToStatus(err)
		}
	}
	if err := unix.Renameat2(fromDir.fd, from, toDir.fd, to, uint(in.Flags)); err != nil {
		return fuse.ToStatus(err)
	}
	v.disk.Renamed(r)
	moved.Lock()
	defer moved.Unlock()
	if !moved.Dir && !moved.Content.Clean() {
		moved.renamed = from
	}
	return fuse.OK
}

// Readlink reads a symbolic link.
func (v *volume) Readlink(_ <-chan struct{}, h *fuse.InHeader) ([]byte, fuse.Status) {
	buf := make([]byte, unix.PathMax)
	n, err := unix.Readlinkat(v.node(h.NodeId).fd, "", buf)
	if err != nil {
		return nil, fuse.ToStatus(err)
	}
	return buf[:n], fuse.OK
}

// OpenDir begins to read a directory.
func (v *volume) OpenDir(_ <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.lastID++
	out.Fh = v.lastID
	return fuse.OK
}

// ReadDir reads the next entries of a directory. The offset is an index into the entries as they
// were at OpenDir.
func (v *volume) ReadDir(_ <-chan struct{}, in *fuse.ReadIn, out *fuse.DirEntryList) fuse.Status {
	v.mu.Lock()
	defer v.mu.Unlock()
	if in.Offset == 0 {
		entries, err := list(v.byID[in.NodeId])
		if err != nil {
			return fuse.ToStatus(err)
		}
		v.listings[in.Fh] = entries
	}
	entries := v.listings[in.Fh]
	for i := in.Offset; i < uint64(len(entries)); i++ {
		e := entries[i]
		e.Off = i + 1
		if !out.AddDirEntry(e) {
			break
		}
	}
	return fuse.OK
}

// ReleaseDir ends the reading of a directory.
func (v *volume) ReleaseDir(in *fuse.ReleaseIn) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.listings, in.Fh)
}

// FsyncDir makes names durable.
func (v *volume) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	dir := v.node(in.NodeId)
	if status := v.admit(callFsync, dir, &in.InHeader, cancel); status != fuse.OK {
		return status
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.disk.Sync(dir.inode(), in.FsyncFlags&dataOnly != 0)
	return fuse.OK
}
