//go:build linux && amd64

package kernel

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/uring"
)

// serve serves the chain's current request, and returns its result. That is EINTR if it has been
// canceled.
func (c *chain) serve(q *ringRequest) int64 {
	w := c.worker
	if q.usesFile() {
		return c.serveOnFile(q)
	}
	switch q.Op {
	case uring.Nop:
		return 0
	case uring.Timeout:
		return c.awaitTimeout(q)
	case uring.TimeoutRemove:
		return c.removeTimeout(q)
	case uring.PollRemove:
		return cancelFirst(c.running(func(o *ringRequest) bool { return o.Op == uring.PollAdd && o.UserData == q.Addr }))
	case uring.AsyncCancel:
		return c.cancelOthers(q)
	case uring.FilesUpdate:
		return w.updateFiles(c.ring, int(uint32(q.Off)), q.Addr, int(q.Len))
	case uring.Statx:
		result := w.carry(&q.operation)
		if result == 0 {
			store(w, q.Off, statxOf(load[unix.Stat_t](w, q.Off)))
		}
		return result
	case uring.Close:
		if is[*ring](w.process.fds[int(q.FD)].objectOrNil()) {
			return failure(unix.EBADF)
		}
	}
	return w.carry(&q.operation)
}

// statxOf returns the basic fields of statx(2).
func statxOf(st unix.Stat_t) unix.Statx_t {
	stamp := func(ts unix.Timespec) unix.StatxTimestamp {
		return unix.StatxTimestamp{Sec: ts.Sec, Nsec: uint32(ts.Nsec)}
	}
	return unix.Statx_t{
		Mask: unix.STATX_BASIC_STATS, Mode: uint16(st.Mode), Nlink: uint32(st.Nlink), Uid: st.Uid, Gid: st.Gid, Ino: st.Ino,
		Size: uint64(st.Size), Blocks: uint64(st.Blocks), Blksize: uint32(st.Blksize),
		Atime: stamp(st.Atim), Ctime: stamp(st.Ctim), Mtime: stamp(st.Mtim),
		Dev_major: unix.Major(st.Dev), Dev_minor: unix.Minor(st.Dev), Rdev_major: unix.Major(st.Rdev), Rdev_minor: unix.Minor(st.Rdev),
	}
}

func (c *chain) serveOnFile(q *ringRequest) int64 {
	w := c.worker
	f := w.retainFor(c.ring, q.FD, q.Flags&uring.FixedFile != 0)
	if f == nil {
		return failure(unix.EBADF)
	}
	defer f.release()
	if q.Op == uring.PollAdd {
		q.file = f
		return c.awaitPoll(q)
	}
	if q.Flags&uring.FixedFile != 0 {
		q.args[0] = math.MaxUint64 // it is not a descriptor
	}
	if errno := w.aimAt(&q.operation, &file{object: f.object, refs: 1}); errno != 0 { // it waits despite O_NONBLOCK
		return failure(errno)
	}
	if _, isReal := f.real(); isReal && q.writes() && !f.direct() {
		return c.writeInOrder(q)
	}
	return w.carry(&q.operation)
}

// writeInOrder serves a write without O_DIRECT. As on ext4, it waits for the ring's earlier ones to
// the same file.
func (c *chain) writeInOrder(q *ringRequest) int64 {
	r, id := c.ring, q.file.id()
	r.buffered = append(r.buffered, q)
	defer func() {
		r.buffered = remove(r.buffered, q)
		r.notify(0)
	}()
	isFirst := func() bool {
		return r.buffered[slices.IndexFunc(r.buffered, func(o *ringRequest) bool { return o.file.id() == id })] == q
	}
	if errno := c.worker.await(never, isFirst, &r.queue); errno != 0 {
		return failure(errno)
	}
	return c.worker.carry(&q.operation)
}

// awaitPoll serves a poll. A multishot one ends if its file never changes, or the ring overflows.
func (c *chain) awaitPoll(q *ringRequest) int64 {
	r := c.ring
	return c.worker.pollFile(q.file, q.OpFlags|unix.POLLRDHUP, func(events uint32) (more bool) {
		if more = q.Len&uring.PollMultishot != 0 && q.file.pollable() && !r.closed && !r.Overflows(); more {
			r.completed++
			r.post(uring.CQE{UserData: q.UserData, Result: int32(events), Flags: uring.More})
		}
		return more
	})
}

// awaitTimeout waits until a timeout expires, or the ring has had as many results as it asks for.
func (c *chain) awaitTimeout(q *ringRequest) int64 {
	w, r, before := c.worker, c.ring, c.ring.completed
	defer w.watch(never, []*queue{&r.queue})()
	counted := func() bool { return q.Off != 0 && r.completed-before >= q.Off }
	for {
		q.updated = false
		switch errno := w.awaitClock(q.expiry.clock, q.expiry.time, func() bool { return q.updated || counted() }); {
		case errno == unix.ETIMEDOUT:
			return failure(unix.ETIME)
		case errno != 0 || !q.updated:
			return failure(errno)
		}
	}
}

// removeTimeout cancels or updates a timeout.
func (c *chain) removeTimeout(q *ringRequest) int64 {
	found := c.running(func(o *ringRequest) bool { return o.Op == uring.Timeout && o.UserData == q.Addr })
	if len(found) == 0 || q.OpFlags&uring.TimeoutUpdate == 0 {
		return cancelFirst(found)
	}
	timeout := found[0].current
	timeout.expiry, timeout.Off, timeout.updated = timeout.expiryAt(q.expiry.time, q.OpFlags), 0, true
	found[0].worker.wake()
	return 0
}

// cancelOthers serves IORING_OP_ASYNC_CANCEL.
func (c *chain) cancelOthers(q *ringRequest) int64 {
	matches := func(o *ringRequest) bool { return q.OpFlags&uring.CancelAny != 0 || o.UserData == q.Addr }
	if q.OpFlags&uring.CancelFD != 0 {
		if q.OpFlags&uring.CancelAny != 0 {
			return failure(unix.EINVAL)
		}
		f := c.worker.retainFor(c.ring, q.FD, q.Flags&uring.FixedFile != 0 || q.OpFlags&uring.CancelFixedFD != 0)
		if f == nil {
			return failure(unix.EBADF)
		}
		defer f.release()
		matches = func(o *ringRequest) bool { return o.file != nil && o.file.object == f.object }
	}
	found := c.running(matches)
	if q.OpFlags&(uring.CancelAll|uring.CancelAny) == 0 {
		return cancelFirst(found)
	}
	for _, o := range found {
		o.cancel()
	}
	return int64(len(found))
}
