//go:build linux && amd64

package kernel

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
	"rift/internal/diskmodel"
	"rift/nemesis/lossyfs"
)

// The calls in this file change a machine's disk. If it is a lossy one, they go through package
// lossyfs, which executes them on the real files.

// A diskFile is an open file or directory on a lossy disk.
type diskFile struct {
	alwaysReady
	lossyfs.File
	id    fileID
	flags uint64
	fd    int // shares the position and the flags of the program's descriptor

	mappedSyncs uint // see noticeUnmapped
}

func (f *diskFile) close() {
	f.Close()
	unix.Close(f.fd)
}

func (f *diskFile) writable() bool { return f.flags&unix.O_ACCMODE != unix.O_RDONLY }

func (f *diskFile) direct() bool { return f.flags&unix.O_DIRECT != 0 }

// aligned reports whether a transfer at an offset consists of whole sectors, as O_DIRECT requires.
func (x *transfer) aligned(offset int64) bool {
	bits := uint64(offset)
	for _, s := range x.spans {
		bits |= s.Addr | s.Len
	}
	return bits%diskmodel.SectorSize == 0
}

// disk returns the lossy disk for a call that may block there.
func (t *thread) disk() lossyfs.Caller {
	t.world.changed = true // a trap may catch the call
	return lossyfs.Caller{FS: t.machine.disk, Killed: t.process.done}
}

// diskResult returns the result of a call that went through the lossy disk.
func (t *thread) diskResult(n int64, err error) int64 {
	t.world.changed = true
	if errno, ok := errors.AsType[unix.Errno](err); ok {
		return failure(errno)
	}
	if err != nil {
		t.world.Fail(fmt.Errorf("%s by %s: %w", callName(t.nr), t, err))
	}
	return n
}

func (t *thread) openOnDisk(o opening, p diskPath) int64 {
	if o.flags&unix.O_TMPFILE == unix.O_TMPFILE {
		return t.openUnnamed(o, p)
	}
	var st unix.Stat_t
	real, handled := filepath.Join(t.machine.disk.Mountpoint(), p.name), uint64(unix.O_TRUNC)
	if o.flags&unix.O_CREAT != 0 && unix.Lstat(real, &st) == unix.ENOENT {
		if !t.mayChange(p) {
			return pass
		}
		err := t.disk().Create(p.name, 0o600) // the call that creates it may open it, whatever its mode
		if t.dead || err != nil && (err != unix.EEXIST || o.flags&unix.O_EXCL != 0) {
			return t.diskResult(0, err)
		}
		handled |= unix.O_EXCL
	}
	fd := o.execute(t, handled)
	if fd < 0 {
		return fd
	}
	opened, err := t.disk().Open(p.name)
	if err != nil { // it is neither a file nor a directory
		return fd
	}
	f := &diskFile{File: opened, flags: o.flags}
	if f.fd, err = t.share(int(fd)); err == nil {
		err = inode.Fstat(f.fd, &st)
	}
	if err != nil {
		t.world.Fail(fmt.Errorf("open %s for %s: %w", p.name, t, err))
		return fd
	}
	f.id = fileID{st.Dev, st.Ino}
	t.attach(fd, f, o.flags)
	if handled&unix.O_EXCL != 0 {
		t.touch(f.id)
		t.touchParent(o.dir, o.name)
		_ = unix.Fchmod(f.fd, uint32(o.mode)&0o7777&^t.process.umask) // this process owns it
	}
	if o.flags&unix.O_TRUNC != 0 && st.Size > 0 {
		if result := t.resize(f, 0); result != 0 && !t.dead {
			t.process.forget(int(fd))
			t.Inject(unix.SYS_CLOSE, uint64(fd))
			return result
		}
	}
	return fd
}

// share returns a descriptor of this process for one of the thread's.
func (t *thread) share(fd int) (int, error) {
	process, err := unix.PidfdOpen(t.process.id, 0)
	if err != nil {
		return -1, err
	}
	defer unix.Close(process)
	return unix.PidfdGetfd(process, fd, 0)
}

// keepOpen keeps the file in the first argument open until release is called, even if its
// descriptor is closed while the call is blocked.
func (t *thread) keepOpen() (release func()) {
	f := t.file(0)
	f.refs++
	return f.release
}

func (t *thread) readDisk(f *diskFile) int64 {
	if f.flags&unix.O_ACCMODE == unix.O_WRONLY {
		return pass
	}
	if !f.FailsReads() {
		if f.CountRead(); !f.direct() {
			return pass
		}
	}
	defer t.keepOpen()()
	x := t.transfer()
	offset := x.offset
	if offset < 0 {
		offset, _ = unix.Seek(f.fd, 0, io.SeekCurrent) // it is a regular file
	}
	if f.direct() && x.size > 0 && offset < f.Size() {
		if !x.aligned(offset) {
			return failure(unix.EINVAL)
		}
		if err := f.Evict(offset, offset+int64(x.size)); err != nil {
			return t.diskResult(0, err)
		}
	}
	if !f.FailsReads() {
		return pass
	}
	data, err := t.disk().Read(f.File, make([]byte, max(0, min(int64(x.size), f.Size()-offset))), offset)
	if err != nil || t.dead {
		return t.diskResult(0, err)
	}
	if x.offset < 0 {
		_, _ = unix.Seek(f.fd, offset+int64(len(data)), io.SeekStart)
	}
	if errno := t.scatter(&x, data); errno != 0 {
		return failure(errno)
	}
	return t.diskResult(int64(len(data)), nil)
}

func (t *thread) writeDisk(f *diskFile) int64 {
	x := t.transfer()
	if !f.writable() || x.size == 0 {
		return pass
	}
	defer t.keepOpen()()
	data := slices.Grow(t.world.spareBuffer[:0], x.size)[:x.size]
	t.world.spareBuffer = nil // the call may block
	defer func() { t.world.spareBuffer = data }()
	if t.Gather(data, x.spans...) < len(data) {
		return failure(unix.EFAULT)
	}
	t.moved(data)
	unlock, ok := t.lockFile(f.id)
	if !ok {
		return failure(unix.EINTR)
	}
	offset := x.offset
	if flags, _ := unix.FcntlInt(uintptr(f.fd), unix.F_GETFL, 0); flags&unix.O_APPEND != 0 || x.flags&unix.RWF_APPEND != 0 {
		offset = f.Size()
	} else if offset < 0 {
		offset, _ = unix.Seek(f.fd, 0, io.SeekCurrent) // it is a regular file
	}
	if f.direct() && !x.aligned(offset) {
		unlock()
		return failure(unix.EINVAL)
	}
	t.touch(f.id)
	written, err := t.disk().WriteSome(f.File, data, offset, f.direct())
	if err == nil && x.offset < 0 {
		_, _ = unix.Seek(f.fd, offset+int64(written), io.SeekStart)
	}
	unlock()
	if err == nil && (f.flags&unix.O_DSYNC != 0 || x.flags&(unix.RWF_DSYNC|unix.RWF_SYNC) != 0) {
		err = t.sync(f, f.flags&unix.O_SYNC != unix.O_SYNC && x.flags&unix.RWF_SYNC == 0)
	}
	return t.diskResult(int64(written), err)
}

// lockFile waits until no other thread is changing a file, as the kernel does. A fault may block a
// write after its offset has been chosen. It returns false if the thread is dead.
func (t *thread) lockFile(id fileID) (unlock func(), ok bool) {
	locked := t.world.files.locked
	if t.world.Await(func() bool { return !locked[id] || t.dead }); t.dead {
		return nil, false
	}
	locked[id] = true
	return func() { delete(locked, id) }, true
}

// resize sets the length of a file.
func (t *thread) resize(f *diskFile, size int64) int64 {
	unlock, ok := t.lockFile(f.id)
	if !ok {
		return failure(unix.EINTR)
	}
	defer unlock()
	t.touch(f.id)
	return t.diskResult(0, t.disk().Truncate(f.File, size))
}

func (t *thread) ftruncate() int64 {
	switch f := t.object(0).(type) {
	case *diskFile:
		if f.writable() && int64(t.args[1]) >= 0 {
			return t.resize(f, int64(t.args[1]))
		}
	case *plainFile:
		t.touch(f.id)
	}
	return pass
}

func (t *thread) truncate() int64 {
	name := t.locate(unix.AT_FDCWD, t.LoadString(t.args[0]), true)
	id, exists := t.machine.identify(name)
	p, onDisk := t.machine.onDisk(name)
	if !exists || !onDisk || int64(t.args[1]) < 0 {
		return pass
	}
	if result := t.Inject(unix.SYS_ACCESS, t.args[0], unix.W_OK); result != 0 {
		return result
	}
	f, err := t.disk().Open(p.name)
	if err != nil {
		return pass
	}
	defer f.Close()
	return t.resize(&diskFile{File: f, id: id}, int64(t.args[1]))
}

func (t *thread) fallocate() int64 {
	f, ok := t.object(0).(*diskFile)
	if !ok || !f.writable() || int64(t.args[2]) < 0 || int64(t.args[3]) <= 0 {
		return pass
	}
	return t.diskResult(0, t.disk().Allocate(f.File, uint32(t.args[1]), int64(t.args[2]), int64(t.args[3])))
}

// Syncs returns how many syncs the machine's programs have begun.
func (m *Machine) Syncs() int { return m.syncs }

// awaitDisk lets the time pass that a sync takes.
func (t *thread) awaitDisk() unix.Errno {
	t.machine.syncs++
	usual := t.machine.SyncTime
	if usual == 0 {
		return 0
	}
	return t.sleep(usual/2 + time.Duration(t.machine.random.Int64N(int64(usual))))
}

func (t *thread) sync(f *diskFile, onlyData bool) error {
	if err := t.noticeUnmapped(f); err != nil {
		return err
	}
	return t.guardAfter(t.syncingDisk().Sync(f.File, onlyData))
}

// syncingDisk is like disk, for a call that syncs. The call awaits the disk once, however many
// files it syncs.
func (t *thread) syncingDisk() lossyfs.Caller {
	disk, waited := t.disk(), false
	disk.Latency = func() (errno unix.Errno) {
		if !waited {
			waited, errno = true, t.awaitDisk()
			t.world.changed = true
		}
		return errno
	}
	return disk
}

func (t *thread) fsync() int64 {
	f, ok := t.object(0).(*diskFile)
	if t.file(0) == nil && !t.isOpen(t.int(0)) {
		return failure(unix.EBADF)
	}
	if !ok {
		return failure(t.awaitDisk())
	}
	defer t.keepOpen()()
	return t.diskResult(0, t.sync(f, t.nr == unix.SYS_FDATASYNC))
}

// syncAll serves sync and syncfs.
func (t *thread) syncAll() int64 {
	concerned := t.machine.disk != nil
	if t.nr == unix.SYS_SYNCFS {
		if !t.isOpen(t.int(0)) {
			return failure(unix.EBADF)
		}
		_, concerned = t.object(0).(*diskFile)
	}
	if errno := t.awaitDisk(); errno != 0 || !concerned {
		return failure(errno)
	}
	err := t.disk().SyncDisk()
	if err != nil && t.nr == unix.SYS_SYNC && !t.dead { // it cannot report an error, so it gets none
		err = t.disk().SyncAll()
	}
	return t.diskResult(0, err)
}

// fadvise evicts the whole pages that the caller no longer needs.
func (t *thread) fadvise() int64 {
	f, ok := t.object(0).(*diskFile)
	off, length := int64(t.args[1]), int64(t.args[2])
	if !ok || t.int(3) != unix.FADV_DONTNEED || length < 0 {
		return pass
	}
	return t.diskResult(0, f.DontNeed(off, length))
}
