//go:build linux && amd64

package kernel

import (
	"fmt"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/journal"
	"rift/harness/sim/internal/tracee"
)

// An operation is the system call that an asynchronous request stands for. It has what the program
// may change or close once the request is submitted.
type operation struct {
	nr       int
	args     [6]uint64
	file     *file // stands for the descriptor in the first argument; may be nil
	transfer transfer
	copies   []argumentCopy
}

// An argumentCopy is the memory that an argument pointed to.
type argumentCopy struct {
	argument *uint64
	data     []byte
}

// An operation has at most two copies, each no longer than a path.
const maxCopies, maxCopySize = 2, unix.PathMax

// keep copies the memory that an argument points to.
func (o *operation) keep(t *thread, argument *uint64, size uint64) {
	if *argument != 0 {
		o.copies = append(o.copies, argumentCopy{argument, tracee.ReadAll[byte](t.Thread, *argument, int(min(size, maxCopySize)))})
	}
}

// keepPath is like keep, for a path.
func (o *operation) keepPath(t *thread, argument *uint64) {
	o.keep(t, argument, uint64(len(t.LoadString(*argument))+1))
}

// placeCopies puts the copies into the process's memory, and points their arguments there. It
// returns the address, which is the caller's until it adds it to the spare ones, or an error.
func (t *thread) placeCopies(o *operation) (addr int64) {
	if spare := t.process.async.spare; len(spare) > 0 {
		addr, t.process.async.spare = int64(spare[0]), spare[1:]
	} else if addr = t.Inject(unix.SYS_MMAP, 0, maxCopies*maxCopySize, writable, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS); addr < 0 {
		return addr
	}
	for i, c := range o.copies {
		*c.argument = uint64(addr) + uint64(i)*maxCopySize
		t.Store(*c.argument, c.data)
	}
	return addr
}

// retain returns the file of a descriptor, which the caller must release, or nil if it is not open.
func (t *thread) retain(fd int) *file {
	f := t.process.fds[fd].file
	if f == nil {
		f = &file{object: new(plainFile)}
	}
	if plain, ok := f.object.(*plainFile); ok && !plain.shared {
		own, err := t.share(fd)
		if err != nil {
			if err != unix.EBADF {
				t.world.Fail(fmt.Errorf("keep a file of %s open: %w", t, err))
			}
			return nil
		}
		plain.fd, plain.shared = own, true
	}
	f.refs++
	return f
}

// real returns this process's descriptor for a retained file, unless the file is only simulated.
func (f *file) real() (fd int, ok bool) {
	switch o := f.object.(type) {
	case *diskFile:
		return o.fd, true
	case *plainFile:
		return o.fd, true
	}
	return -1, false
}

// id returns the ID of a real file that is open for writing.
func (f *file) id() (id fileID) {
	switch o := f.object.(type) {
	case *diskFile:
		return o.id
	case *plainFile:
		return o.id
	}
	return id
}

// direct reports whether a file has O_DIRECT.
func (f *file) direct() bool {
	switch o := f.object.(type) {
	case *diskFile:
		return o.direct()
	case *plainFile:
		return o.direct
	}
	return false
}

// allows reports whether a retained file is open for writing, or else for reading.
func (f *file) allows(writes bool) bool {
	_, canRead := f.object.(reader)
	_, canWrite := f.object.(writer)
	if fd, ok := f.real(); ok {
		flags, _ := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0) // it is open
		mode := flags & (unix.O_ACCMODE | unix.O_PATH)
		canRead, canWrite = mode == unix.O_RDONLY || mode == unix.O_RDWR, mode == unix.O_WRONLY || mode == unix.O_RDWR
	}
	return writes && canWrite || !writes && canRead
}

// readOrWrite returns an operation for pread64, pwrite64, preadv or pwritev, with the RWF_* flags.
func (t *thread) readOrWrite(nr int, args [6]uint64, flags uint32) (operation, unix.Errno) {
	const known = unix.RWF_HIPRI | unix.RWF_DSYNC | unix.RWF_SYNC | unix.RWF_NOWAIT | unix.RWF_APPEND
	o := operation{nr: nr, args: args, transfer: t.decodeTransfer(nr, args)}
	switch o.transfer.flags = uint64(flags); {
	case flags&^known != 0:
		t.refuse(fmt.Sprintf("the RWF flags %#x", flags&^known), 0)
		return o, unix.EOPNOTSUPP
	case (nr == unix.SYS_PREADV || nr == unix.SYS_PWRITEV) && args[2] > maxSpans:
		return o, unix.EINVAL
	}
	return o, 0
}

func (o *operation) reads() bool { return o.nr == unix.SYS_PREAD64 || o.nr == unix.SYS_PREADV }

func (o *operation) writes() bool { return o.nr == unix.SYS_PWRITE64 || o.nr == unix.SYS_PWRITEV }

// aimAt gives an operation its file, or returns the error if that is of the wrong kind.
func (t *thread) aimAt(o *operation, f *file) unix.Errno {
	_, isReal := f.real()
	isSocket := is[*socket](f.object)
	switch o.file = f; o.nr {
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		return errnoUnless(isReal, unix.EINVAL)
	case unix.SYS_FALLOCATE, unix.SYS_FADVISE64, unix.SYS_SYNC_FILE_RANGE:
		return errnoUnless(isReal, unix.ESPIPE)
	}
	switch x := &o.transfer; {
	case !o.reads() && !o.writes():
		return errnoUnless(isSocket, unix.ENOTSOCK)
	case is[*signalFile](f.object):
		t.refuse("asynchronous I/O on a signalfd", 0)
		return unix.EINVAL
	case !f.allows(o.writes()):
		return unix.EBADF
	case !isReal:
		if x.flags = x.flags & unix.RWF_NOWAIT / unix.RWF_NOWAIT * unix.MSG_DONTWAIT; !isSocket || x.offset == 0 {
			x.offset = -1
		}
	}
	return 0
}

func errnoUnless(ok bool, errno unix.Errno) unix.Errno {
	if ok {
		return 0
	}
	return errno
}

// carry serves an operation, and returns its result. A worker first waits for the disk, if the
// operation uses that.
func (t *thread) carry(o *operation) int64 {
	if t.worker != nil && o.usesDisk() {
		t.queueAtDisk()
	}
	if t.dead {
		return failure(unix.EINTR)
	}
	if len(o.copies) > 0 {
		addr := t.placeCopies(o)
		if addr < 0 {
			return addr
		}
		defer func() {
			if !t.dead {
				t.process.async.spare = append(t.process.async.spare, uint64(addr))
			}
		}()
	}
	defer func(nr int, args [6]uint64) { t.nr, t.args, t.operation = nr, args, nil }(t.nr, t.args)
	t.nr, t.args, t.operation = o.nr, o.args, o
	t.unguardForCall()
	t.visitPaths()
	result := int64(pass)
	if handle := calls[o.nr].handle; handle != nil {
		result = handle(t)
	}
	switch {
	case t.dead || result == tracee.RestartIfAllowed:
		return failure(unix.EINTR)
	case result == pass:
		return t.execute()
	}
	return result
}

func (o *operation) usesDisk() (ok bool) {
	if _, ok = pathCalls[o.nr]; o.file != nil {
		_, ok = o.file.real()
	}
	return ok
}

// executeOnFile executes an operation on a real file. It makes the call in this process, since the
// program may have no descriptor for the file.
func (t *thread) executeOnFile(o *operation) int64 {
	fd, _ := o.file.real()
	var n int
	var err error
	switch x := &o.transfer; {
	case o.reads():
		data := make([]byte, x.size)
		if n, err = unix.Preadv2(fd, [][]byte{data}, x.offset, 0); err == nil && t.scatter(x, data[:n]) != 0 {
			err = unix.EFAULT
		}
	case o.writes():
		data, errno := t.gather(x, x.size)
		if errno != 0 {
			return failure(errno)
		}
		n, err = unix.Pwritev2(fd, [][]byte{data}, x.offset, int(x.flags&unix.RWF_APPEND))
	default: // it has no pointers
		_, _, errno := unix.Syscall6(uintptr(o.nr), uintptr(fd), uintptr(o.args[1]), uintptr(o.args[2]), uintptr(o.args[3]), 0, 0)
		return failure(errno)
	}
	return t.diskResult(int64(n), err)
}

// pollFile waits until a file has some events, and returns them, or EINTR. While more returns true
// for them, it waits for the next change instead.
func (t *thread) pollFile(f *file, wanted uint32, more func(events uint32) bool) int64 {
	var events uint32
	errno := t.await(never, func() bool {
		t.signaled = true // the file may be a signalfd, or watch one
		events = withSynonyms(f.events()) & (wanted | alwaysReported)
		return events != 0 && (more == nil || !more(events))
	}, f.waiters())
	if errno != 0 {
		return failure(errno)
	}
	return int64(events)
}

// recordRequest notes a request that has ended.
func (t *thread) recordRequest(name string, fd int32, result int64) {
	if t.world.work += offerWork; !t.machine.Harness {
		t.world.journal.Call(journal.Call{Time: t.world.now, Thread: t.ID, Name: name, Arg: uint64(fd), Result: result, Sum: t.sum})
	}
}
