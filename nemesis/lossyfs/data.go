//go:build linux

package lossyfs

import (
	"errors"
	"io"
	"os"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/diskmodel"
)

// backingFile is a file of the backing directory, as the disk model sees it.
type backingFile struct{ *os.File }

// NextData returns the first range at or after an offset that is not a hole.
func (f backingFile) NextData(off int64) (start, end int64, err error) {
	start, err = f.Seek(off, unix.SEEK_DATA)
	if errors.Is(err, unix.ENXIO) {
		err = io.EOF
	}
	if err != nil {
		return 0, 0, err
	}
	end, err = f.Seek(start, unix.SEEK_HOLE)
	return start, end, err
}

// HasHole reports whether any of the bytes has no space on the disk yet, or only reserved space.
func (f backingFile) HasHole(off, length int64) bool {
	hole, err := unix.Seek(int(f.Fd()), off, unix.SEEK_HOLE)
	return err == nil && hole < off+length
}

// truncate gives the file another length.
func (n *node) truncate(size int64) error {
	file, err := n.acquire()
	if err != nil {
		return err
	}
	defer n.release()
	n.Lock()
	defer n.Unlock()
	if err := n.volume.disk.Truncate(n.inode(), backingFile{file}, size); err != nil {
		return err
	}
	return file.Truncate(size)
}

// acquire opens the backing file, or counts another use if it is already open. It opens it for
// reading and writing, since overwritten data must be read first. It needs neither O_APPEND, since
// the kernel says where to write, nor O_SYNC, since durability is modelled.
func (n *node) acquire() (*os.File, error) {
	n.Lock()
	defer n.Unlock()
	if n.opens == 0 {
		file, err := n.open()
		if err != nil {
			return nil, err
		}
		n.file = file
	}
	n.opens++
	return n.file, nil
}

// opened returns the backing file of an open node.
func (n *node) opened() *os.File {
	n.Lock()
	defer n.Unlock()
	return n.file
}

// release ends a use that acquire began.
func (n *node) release() {
	n.Lock()
	defer n.Unlock()
	if n.opens--; n.opens == 0 {
		n.file.Close() // nothing is buffered in it
		n.file = nil
	}
}

// Create creates and opens a file.
func (v *volume) Create(cancel <-chan struct{}, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	dir := v.node(in.NodeId)
	if status := v.admit(callCreate, dir, &in.InHeader, cancel); status != fuse.OK {
		return status
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	status := v.addLocked(dir, creation{&in.InHeader, name, &out.EntryOut, func(dir int) error {
		fd, err := unix.Openat(dir, name, unix.O_CREAT|unix.O_EXCL|unix.O_RDWR|unix.O_CLOEXEC, 0o600)
		if err != nil {
			return err
		}
		return errors.Join(unix.Fchmod(fd, in.Mode&0o7777), unix.Close(fd))
	}})
	if status == fuse.Status(unix.EEXIST) && in.Flags&unix.O_EXCL == 0 {
		status = v.enter(dir, name, &out.EntryOut)
	}
	if status != fuse.OK {
		return status
	}
	return v.byID[out.NodeId].openFor(&out.OpenOut)
}

// Open opens a file.
func (v *volume) Open(_ <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.byID[in.NodeId].openFor(out)
}

// openFor opens the node for a program. The volume is locked.
func (n *node) openFor(out *fuse.OpenOut) fuse.Status {
	if _, err := n.acquire(); err != nil {
		return fuse.ToStatus(err)
	}
	out.Fh, out.OpenFlags = n.newHandle(), fuse.FOPEN_KEEP_CACHE
	return fuse.OK
}

// Release closes a file.
func (v *volume) Release(_ <-chan struct{}, in *fuse.ReleaseIn) {
	v.mu.Lock()
	defer v.mu.Unlock()
	n := v.byID[in.NodeId]
	delete(n.unreported, in.Fh)
	n.release()
	v.settle(n)
}

// Flush is not needed. After this answer, the kernel does not call it again.
func (v *volume) Flush(<-chan struct{}, *fuse.FlushIn) fuse.Status { return fuse.ENOSYS }

// Read reads from an open file.
func (v *volume) Read(cancel <-chan struct{}, in *fuse.ReadIn, buf []byte) (fuse.ReadResult, fuse.Status) {
	n := v.node(in.NodeId)
	if status := v.admit(callRead, n, &in.InHeader, cancel); status != fuse.OK {
		return nil, status
	}
	// Other reads do not prove an eviction: FUSE also asks for pages that were written in part.
	if in.Flags&unix.O_DIRECT != 0 {
		if err := n.evict(span{int64(in.Offset), int64(in.Offset) + int64(len(buf))}); err != nil {
			return nil, fuse.ToStatus(err)
		}
	}
	count, err := n.opened().ReadAt(buf, int64(in.Offset))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fuse.ToStatus(err)
	}
	v.faults.flip(buf[:count], func() string { return v.path(n) })
	return fuse.ReadResultData(buf[:count]), fuse.OK
}

// Write writes to an open file. On a full disk, it may write only the first part of the data.
func (v *volume) Write(cancel <-chan struct{}, in *fuse.WriteIn, data []byte) (uint32, fuse.Status) {
	n := v.node(in.NodeId)
	off, length := int64(in.Offset), int64(len(data))
	mapped := in.WriteFlags&fuse.WRITE_CACHE != 0
	direct := in.Flags&unix.O_DIRECT != 0 && !mapped
	if direct && (off|length)%diskmodel.SectorSize != 0 {
		return 0, fuse.EINVAL
	}
	kind, room := callWrite, min(v.faults.reserved.reach(n.ino, off)-off, length)
	if room == length {
		kind = callWriteReserved
	}
	switch status := v.admit(kind, n, &in.InHeader, cancel); {
	case status == fuse.Status(unix.ENOSPC) && room > 0 && !mapped && !direct:
		data = data[:room]
	case status != fuse.OK:
		return 0, status
	}
	var count int
	err := n.changeMapped(off, off+length, func() (err error) {
		count, err = n.write(data, off, direct)
		return err
	})
	return uint32(count), fuse.ToStatus(err)
}

// write executes a Write.
func (n *node) write(data []byte, off int64, direct bool) (int, error) {
	v := n.volume
	r := v.faults.recording.Load()
	recorded := r != nil && r.wanted.concern(func() string { return v.path(n) })
	n.Lock()
	defer n.Unlock()
	if recorded {
		r.add(n, off, data)
	}
	if err := v.disk.Write(n.inode(), backingFile{n.file}, off, int64(len(data))); err != nil {
		return 0, err
	}
	if direct {
		n.Content.Bypassed(off, int64(len(data)))
	}
	return n.file.WriteAt(data, off)
}

// Fallocate reserves space, or makes a hole, which changes a file like writing zeros.
func (v *volume) Fallocate(cancel <-chan struct{}, in *fuse.FallocateIn) fuse.Status {
	const known = unix.FALLOC_FL_KEEP_SIZE | unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_ZERO_RANGE
	if in.Mode&^known != 0 {
		return fuse.ENOTSUP
	}
	n := v.node(in.NodeId)
	kind := callWrite
	if in.Mode&unix.FALLOC_FL_PUNCH_HOLE != 0 {
		kind = callWriteReserved
	}
	if status := v.admit(kind, n, &in.InHeader, cancel); status != fuse.OK {
		return status
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.disk.Resized(n.inode())
	err := n.changeMapped(int64(in.Offset), int64(in.Offset+in.Length), func() error { return n.allocate(in) })
	if part := (span{int64(in.Offset), int64(in.Offset + in.Length)}); in.Mode&unix.FALLOC_FL_PUNCH_HOLE != 0 {
		v.faults.reserved.remove(n.ino, part)
	} else if err == nil {
		v.faults.reserved.add(n.ino, part)
	}
	return fuse.ToStatus(err)
}

// allocate executes a Fallocate. Reserved space stays a hole in the backing file, since only a hole
// proves that nothing was written there: see HasHole. The volume is locked.
func (n *node) allocate(in *fuse.FallocateIn) error {
	off, length := int64(in.Offset), int64(in.Length)
	n.Lock()
	defer n.Unlock()
	disk, file, live := n.volume.disk, backingFile{n.file}, n.Size()
	if in.Mode&(unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_ZERO_RANGE) != 0 {
		if off < live {
			if err := disk.Discard(n.inode(), file, off, min(length, live-off)); err != nil {
				return err
			}
		}
		if err := unix.Fallocate(int(n.file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, off, length); err != nil {
			return err
		}
	} else if err := n.hasRoom(length); err != nil {
		return err
	}
	if in.Mode&unix.FALLOC_FL_KEEP_SIZE != 0 || off+length <= live {
		return nil
	}
	if err := disk.Truncate(n.inode(), file, off+length); err != nil {
		return err
	}
	return n.file.Truncate(off + length)
}

// hasRoom returns an error if the disk below has no space for length more bytes.
func (n *node) hasRoom(length int64) error {
	var st unix.Statfs_t
	if err := unix.Fstatfs(int(n.file.Fd()), &st); err != nil {
		return err
	}
	if uint64(length) > st.Bavail*uint64(st.Bsize) {
		return unix.ENOSPC
	}
	return nil
}

// Lseek finds the next data or hole.
func (v *volume) Lseek(_ <-chan struct{}, in *fuse.LseekIn, out *fuse.LseekOut) fuse.Status {
	off, err := unix.Seek(int(v.node(in.NodeId).opened().Fd()), int64(in.Offset), int(in.Whence))
	out.Offset = uint64(off)
	return fuse.ToStatus(err)
}

// dataOnly is the flag of an fdatasync.
const dataOnly = 1

// endSync waits for the disk, and makes durable what was written to a file before its sync began.
// It returns how many writes came too late.
func (v *volume) endSync(cancel <-chan struct{}, in *fuse.FsyncIn, flush *diskmodel.Flush) (missed int, status fuse.Status) {
	n := v.node(in.NodeId)
	status = v.admit(callFsync, n, &in.InHeader, cancel)
	v.mu.Lock()
	defer v.mu.Unlock()
	switch status {
	case fuse.EIO:
		n.syncFailed(in.Fh)
	case fuse.OK:
		missed = v.disk.EndSync(n.inode(), flush, in.FsyncFlags&dataOnly != 0)
		n.renamed = ""
		if n.takeFailure(in.Fh) {
			status = fuse.EIO
		}
	}
	return missed, status
}

// CopyFileRange is not supported. The kernel reads and writes instead.
func (v *volume) CopyFileRange(<-chan struct{}, *fuse.CopyFileRangeIn) (uint32, fuse.Status) {
	return 0, fuse.ENOSYS
}

// StatFs returns the space in the backing file system.
func (v *volume) StatFs(_ <-chan struct{}, _ *fuse.InHeader, out *fuse.StatfsOut) fuse.Status {
	var st unix.Statfs_t
	if err := unix.Fstatfs(v.root.fd, &st); err != nil {
		return fuse.ToStatus(err)
	}
	*out = fuse.StatfsOut{
		Blocks: st.Blocks, Bfree: st.Bfree, Bavail: st.Bavail, Files: st.Files, Ffree: st.Ffree,
		Bsize: uint32(st.Bsize), Frsize: uint32(st.Frsize), NameLen: uint32(st.Namelen),
	}
	return fuse.OK
}
