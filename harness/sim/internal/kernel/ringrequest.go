//go:build linux && amd64

package kernel

import (
	"fmt"
	"math"
	"math/bits"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/uring"
)

// This file reads and checks the requests of a ring when they are submitted.

// A ringRequest is a request of a ring.
type ringRequest struct {
	uring.SQE
	operation              // if a system call stands for it
	invalid   unix.Errno   // why it cannot run
	expiry    expiry       // of a timeout
	updated   bool         // that has changed while it waits
	limit     *ringRequest // its linked timeout; may be nil
	reported  bool         // it will have no further result
}

// An expiry is a time of a clock, or a duration if the clock is relative.
type expiry struct {
	clock int
	time  time.Duration
}

// left returns how long it is until the expiry, if the wait begins now.
func (e expiry) left(t *thread) time.Duration {
	if e.clock == relative {
		return e.time
	}
	return t.until(e.clock, e.time)
}

// ringCalls has the call for each operation that is one.
var ringCalls = map[uring.Op]int{
	uring.Read: unix.SYS_PREAD64, uring.ReadFixed: unix.SYS_PREAD64, uring.Readv: unix.SYS_PREADV,
	uring.Write: unix.SYS_PWRITE64, uring.WriteFixed: unix.SYS_PWRITE64, uring.Writev: unix.SYS_PWRITEV,
	uring.Fsync: unix.SYS_FSYNC, uring.SyncFileRange: unix.SYS_SYNC_FILE_RANGE,
	uring.Fallocate: unix.SYS_FALLOCATE, uring.Fadvise: unix.SYS_FADVISE64,

	uring.Send: unix.SYS_SENDTO, uring.Sendmsg: unix.SYS_SENDMSG, uring.Recv: unix.SYS_RECVFROM, uring.Recvmsg: unix.SYS_RECVMSG,
	uring.Accept: unix.SYS_ACCEPT4, uring.Connect: unix.SYS_CONNECT, uring.Shutdown: unix.SYS_SHUTDOWN,

	uring.Openat: unix.SYS_OPENAT, uring.Statx: unix.SYS_NEWFSTATAT, uring.Mkdirat: unix.SYS_MKDIRAT, uring.Unlinkat: unix.SYS_UNLINKAT,
	uring.Renameat: unix.SYS_RENAMEAT2, uring.Linkat: unix.SYS_LINKAT, uring.Symlinkat: unix.SYS_SYMLINKAT,
	uring.Socket: unix.SYS_SOCKET, uring.Close: unix.SYS_CLOSE, uring.EpollCtl: unix.SYS_EPOLL_CTL, uring.Madvise: unix.SYS_MADVISE,
}

func supportsOp(op uring.Op) bool {
	switch op {
	case uring.Nop, uring.PollAdd, uring.PollRemove, uring.Timeout, uring.TimeoutRemove, uring.LinkTimeout, uring.AsyncCancel, uring.FilesUpdate:
		return true
	}
	_, ok := ringCalls[op]
	return ok
}

// usesFile reports whether the request keeps the file of its descriptor open while it runs.
func (q *ringRequest) usesFile() bool {
	switch q.Op {
	case uring.PollAdd, uring.Fsync, uring.SyncFileRange, uring.Fallocate, uring.Fadvise:
		return true
	}
	return q.reads() || q.writes() || q.usesSocket()
}

func (q *ringRequest) usesSocket() bool {
	return q.sendsOrReceives() || q.Op == uring.Accept || q.Op == uring.Connect || q.Op == uring.Shutdown
}

func (q *ringRequest) sendsOrReceives() bool {
	return q.Op == uring.Send || q.Op == uring.Sendmsg || q.Op == uring.Recv || q.Op == uring.Recvmsg
}

// unsupported names what the request uses and the simulation lacks, or returns "".
func (q *ringRequest) unsupported() string {
	switch {
	case !supportsOp(q.Op):
		return q.Op.String()
	case q.Flags&uring.BufferSelect != 0:
		return "IOSQE_BUFFER_SELECT"
	case q.FileIndex != 0 && q.Op != uring.Send:
		return fmt.Sprint(q.Op, " with a direct descriptor")
	case q.Op == uring.Send && q.Off != 0:
		return fmt.Sprint(q.Op, " with an address")
	case q.Op == uring.Accept && q.Priority != 0, q.sendsOrReceives() && q.Priority&^uring.PollFirst != 0:
		return fmt.Sprintf("%s with the flags %#x", q.Op, q.Priority)
	case q.Op == uring.PollRemove && q.Len != 0, q.Op == uring.PollAdd && q.Len&^uring.PollMultishot != 0:
		return fmt.Sprintf("%s with the flags %#x", q.Op, q.Len)
	case q.Op == uring.TimeoutRemove && q.OpFlags&uring.TimeoutUpdateLinked != 0,
		q.Op == uring.AsyncCancel && q.OpFlags >= uring.CancelFixedFD<<1:
		return fmt.Sprintf("%s with the flags %#x", q.Op, q.OpFlags)
	}
	return ""
}

// prepareRequest reads what a request points to, and returns its error if it is invalid.
func (t *thread) prepareRequest(r *ring, q *ringRequest) (errno unix.Errno) {
	if what := q.unsupported(); what != "" {
		t.refuse(what, 0)
		return unix.EINVAL
	}
	nr, isCall := ringCalls[q.Op]
	q.nr = nr
	switch {
	case q.Flags >= uring.SkipSuccess<<1 || q.Personality != 0 || !q.allowsPriority():
		return unix.EINVAL
	case q.Op == uring.Timeout || q.Op == uring.LinkTimeout || q.Op == uring.TimeoutRemove:
		return t.prepareTimeout(q)
	case !isCall:
		return 0
	}
	if q.args = q.arguments(); q.reads() || q.writes() {
		return t.prepareReadOrWrite(r, q)
	}
	if q.Flags&uring.FixedFile != 0 && !q.usesFile() {
		return unix.EBADF
	}
	t.keepArguments(q)
	if q.Op == uring.Fsync && q.OpFlags == uring.FsyncData {
		q.nr = unix.SYS_FDATASYNC
	}
	return errnoUnless(q.Op != uring.Fsync || q.OpFlags <= uring.FsyncData, unix.EINVAL)
}

// allowsPriority reports whether the request's priority is valid. It has no effect.
func (q *ringRequest) allowsPriority() bool {
	const classShift, lastClass = 13, 3
	return q.Priority == 0 || q.sendsOrReceives() || (q.reads() || q.writes()) && q.Priority>>classShift <= lastClass
}

// arguments returns the arguments of the request's call.
func (q *ringRequest) arguments() [6]uint64 {
	fd, length, flags := uint64(q.FD), uint64(q.Len), uint64(q.OpFlags)
	switch q.Op {
	case uring.SyncFileRange, uring.Fadvise:
		return [6]uint64{fd, q.Off, length, flags}
	case uring.Fallocate:
		return [6]uint64{fd, length, q.Off, q.Addr}
	case uring.Send, uring.Recv:
		return [6]uint64{fd, q.Addr, length, flags | unix.MSG_NOSIGNAL}
	case uring.Sendmsg, uring.Recvmsg:
		return [6]uint64{fd, q.Addr, flags | unix.MSG_NOSIGNAL}
	case uring.Accept, uring.Connect:
		return [6]uint64{fd, q.Addr, q.Off, flags}
	case uring.Shutdown:
		return [6]uint64{fd, length}
	case uring.Socket:
		return [6]uint64{fd, q.Off, length}
	case uring.Openat, uring.Unlinkat:
		return [6]uint64{fd, q.Addr, flags, length}
	case uring.Statx:
		return [6]uint64{fd, q.Addr, q.Off, flags &^ (unix.AT_STATX_FORCE_SYNC | unix.AT_STATX_DONT_SYNC)}
	case uring.Renameat, uring.Linkat:
		return [6]uint64{fd, q.Addr, length, q.Off, flags}
	case uring.Symlinkat:
		return [6]uint64{q.Addr, fd, q.Off}
	case uring.EpollCtl:
		return [6]uint64{fd, length, q.Off, q.Addr}
	case uring.Madvise:
		return [6]uint64{q.Addr, length, flags}
	}
	return [6]uint64{fd, q.Addr, length, q.Off}
}

// keepArguments copies the memory that the program may reuse once the request is submitted.
func (t *thread) keepArguments(q *ringRequest) {
	if q.sendsOrReceives() {
		q.transfer = t.decodeTransfer(q.nr, q.args)
	}
	switch h := &q.transfer.header; q.Op {
	case uring.Sendmsg:
		q.keep(t, &h.Name, uint64(uint32(h.NameLen)))
	case uring.Connect:
		q.keep(t, &q.args[1], q.args[2])
	case uring.EpollCtl:
		q.keep(t, &q.args[3], uint64(len(bytesOf(unix.EpollEvent{}))))
	case uring.Symlinkat:
		q.keepPath(t, &q.args[0])
	}
	for _, place := range pathCalls[q.nr].places {
		q.keepPath(t, &q.args[place])
	}
}

func (t *thread) prepareReadOrWrite(r *ring, q *ringRequest) (errno unix.Errno) {
	const currentPosition = math.MaxUint64
	switch q.operation, errno = t.readOrWrite(q.nr, q.args, q.OpFlags); {
	case errno != 0:
		return errno
	case q.OpFlags&unix.RWF_HIPRI != 0, int64(q.Off) < 0 && q.Off != currentPosition:
		return unix.EINVAL
	case q.Op == uring.ReadFixed || q.Op == uring.WriteFixed:
		return errnoUnless(r.hasBuffer(q.Buffer, tracee.Span{Addr: q.Addr, Len: uint64(q.Len)}), unix.EFAULT)
	}
	return 0
}

// prepareTimeout reads the time of a timeout, or of an update of one.
func (t *thread) prepareTimeout(q *ringRequest) unix.Errno {
	const clocks = uring.TimeoutBootTime | uring.TimeoutRealTime
	at, known := q.Addr, uint32(uring.TimeoutAbsolute|clocks|uring.TimeoutSucceeds)
	switch {
	case q.Op == uring.TimeoutRemove && q.OpFlags&uring.TimeoutUpdate == 0:
		return errnoUnless(q.OpFlags == 0, unix.EINVAL)
	case q.Op == uring.TimeoutRemove:
		at, known = q.Off, uring.TimeoutAbsolute|uring.TimeoutUpdate
	case q.Len != 1 || q.Op == uring.LinkTimeout && q.Off != 0:
		return unix.EINVAL
	}
	if at == 0 {
		return unix.EFAULT
	}
	ts := load[unix.Timespec](t, at)
	q.expiry = q.expiryAt(durationOf(ts), q.OpFlags)
	return errnoUnless(q.OpFlags&^known == 0 && bits.OnesCount32(q.OpFlags&clocks) < 2 && ts.Sec >= 0 && ts.Nsec >= 0, unix.EINVAL)
}

// expiryAt returns an expiry on the timeout's clock. The flags say whether it is absolute.
func (q *ringRequest) expiryAt(d time.Duration, flags uint32) expiry {
	switch {
	case flags&uring.TimeoutAbsolute == 0:
		return expiry{relative, d}
	case q.OpFlags&uring.TimeoutRealTime != 0:
		return expiry{unix.CLOCK_REALTIME, d}
	}
	return expiry{unix.CLOCK_MONOTONIC, d}
}

// failsWith reports whether a result ends the request's chain. As on Linux 6.18, a short transfer
// does, and the failure of a sync or of a change to a directory does not.
func (q *ringRequest) failsWith(result int64) bool {
	switch q.Op {
	case uring.Fsync, uring.SyncFileRange, uring.Fallocate, uring.Madvise, uring.Shutdown,
		uring.Statx, uring.Mkdirat, uring.Unlinkat, uring.Renameat, uring.Linkat, uring.Symlinkat:
		return q.usesFile() && q.file == nil
	case uring.Timeout:
		return result < 0 && (result != failure(unix.ETIME) || q.OpFlags&uring.TimeoutSucceeds == 0)
	}
	whole := q.reads() || q.writes() || q.sendsOrReceives() && q.OpFlags&unix.MSG_WAITALL != 0
	return result < 0 || whole && result < int64(q.transfer.size)
}
