//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/uring"
)

// A ring is an io_uring; see io_uring(7). Its placeholder is the memfd that has its memory, so
// processes share it and snapshots save it like any other file.
type ring struct {
	queue
	*uring.Rings
	submitsAll bool // it continues after an invalid request
	closed     bool

	chains    []*chain       // those that have not ended, in the order of their submission
	buffered  []*ringRequest // see writeInOrder
	completed uint64         // results so far, except those of timeouts
	expired   uint64         // timeouts so far

	// What the program has registered:
	files   []*file // nil for an empty slot
	buffers []tracee.Span
	event   *file
}

// ringFeatures lacks resource tags. Without those, libuv does not use a ring.
const ringFeatures = uring.FeatureSingleMmap | uring.FeatureNoDrop | uring.FeatureSubmitStable | uring.FeatureCurrentPosition |
	uring.FeatureCurrentPersonality | uring.FeatureFastPoll | uring.FeaturePoll32Bits | uring.FeatureExtArg |
	uring.FeatureNativeWorkers | uring.FeatureCQESkip | uring.FeatureLinkedFile

func (t *thread) ringSetup() int64 {
	const known = uring.SetupIOPoll | uring.SetupCQSize | uring.SetupClamp | uring.SetupAttachWQ | uring.SetupSubmitAll | uring.SetupCoopTaskRun |
		uring.SetupTaskRunFlag | uring.SetupSingleIssuer | uring.SetupDeferTaskRun | uring.SetupNoSQArray
	p := load[uring.Params](t, t.args[1])
	switch {
	case t.args[1] == 0:
		return failure(unix.EFAULT)
	case p.Flags&uring.SetupSQPoll != 0: // such a program waits in loops without a system call
		return t.refuse("IORING_SETUP_SQPOLL", unix.EPERM)
	case p.Flags&^known != 0:
		return t.refuse(fmt.Sprintf("io_uring_setup with the flags %#x", p.Flags&^known), unix.EINVAL)
	case p.Reserved != [3]uint32{} || !p.Resolve(uint32(t.args[0])),
		p.Flags&uring.SetupAttachWQ != 0 && !is[*ring](t.process.fds[int(p.WorkQueue)].objectOrNil()),
		p.Flags&(uring.SetupDeferTaskRun|uring.SetupSingleIssuer) == uring.SetupDeferTaskRun:
		return failure(unix.EINVAL)
	}
	t.Store(tracee.Scratch, []byte("io_uring\x00"))
	fd := t.Inject(unix.SYS_MEMFD_CREATE, tracee.Scratch, unix.MFD_CLOEXEC)
	if fd < 0 {
		return fd
	}
	r := &ring{Rings: uring.New(tracee.Borrow(t.process.id, int(fd)), &p), submitsAll: p.Flags&uring.SetupSubmitAll != 0}
	p.Features = ringFeatures
	store(t, t.args[1], p)
	return t.attach(fd, r, unix.O_CLOEXEC)
}

// mapRing serves mmap for a ring.
func (t *thread) mapRing() int64 {
	offset, ok := uring.Locate(t.args[5])
	if !ok {
		return failure(unix.EINVAL)
	}
	t.args[5] = offset
	return t.execute()
}

// onRing returns the handler of a call whose first argument is a ring.
func onRing(handle func(*thread, *ring) int64) func(*thread) int64 {
	return func(t *thread) int64 {
		r, ok := t.object(0).(*ring)
		switch {
		case ok:
			defer t.keepOpen()()
			return handle(t, r)
		case t.isOpen(t.int(0)):
			return failure(unix.EOPNOTSUPP)
		}
		return failure(unix.EBADF)
	}
}

func (r *ring) events() (events uint32) {
	if r.Completed() > 0 || r.Overflows() {
		events = unix.POLLIN
	}
	if !r.Full() {
		events |= unix.POLLOUT
	}
	return events
}

// A ring can be neither read nor written.
func (*ring) read(int, bool) (message, unix.Errno) { return message{}, unix.EINVAL }
func (*ring) room(int) (int, unix.Errno)           { return 0, unix.EINVAL }
func (*ring) write(message) unix.Errno             { return unix.EINVAL }

// close cancels the requests. Those that have reached the disk continue, without a result.
func (r *ring) close() {
	r.closed = true
	r.Close()
	for _, c := range slices.Clone(r.chains) {
		c.cancel()
	}
	r.dropFiles()
	r.dropEvent()
}

// post adds a result to the completion ring.
func (r *ring) post(c uring.CQE) {
	if !r.closed {
		r.Post(c)
		r.announce()
	}
}

// announce wakes those who wait for results.
func (r *ring) announce() {
	if r.event != nil && !r.Quiet() {
		countEvent(r.event)
	}
	r.notify(unix.POLLIN)
}

func (t *thread) ringEnter(r *ring) int64 {
	const known = uring.EnterGetEvents | uring.EnterSQWakeup | uring.EnterSQWait | uring.EnterExtArg
	count, flags := uint32(t.args[1]), uint32(t.args[3])
	if flags&^known != 0 {
		return t.refuse(fmt.Sprintf("io_uring_enter with the flags %#x", flags&^known), unix.EINVAL)
	}
	submitted := t.submit(r, min(count, r.Submitted()))
	if submitted < count || flags&uring.EnterGetEvents == 0 {
		return int64(submitted)
	}
	return cmp.Or(int64(submitted), t.awaitResults(r, submitted > 0))
}

// awaitResults is the part of io_uring_enter that waits. As on Linux, a timeout request that
// expires also ends the wait.
func (t *thread) awaitResults(r *ring, hasSubmitted bool) int64 {
	const maskSize = 8
	least, arg := uint32(t.args[2]), uring.WaitArg{Mask: t.args[4], MaskSize: uint32(t.args[5])}
	if t.args[3]&uring.EnterExtArg != 0 {
		if arg = load[uring.WaitArg](t, t.args[4]); t.args[5] != uint64(len(bytesOf(arg))) {
			return failure(unix.EINVAL)
		}
	}
	if arg.Mask != 0 && arg.MaskSize != maskSize {
		return failure(unix.EINVAL)
	}
	t.useMask(arg.Mask)
	d, expired := t.timespec(arg.Timeout), r.expired
	errno := t.await(t.deadline(d), func() bool {
		if r.Flush() {
			r.announce()
		}
		return r.Has(least) || r.expired != expired
	}, &r.queue)
	if errno == unix.EINTR {
		t.restart(0)
	} else if !hasSubmitted && (least == 0 || d == 0) && !r.Has(1) {
		t.poll(pollPatience)
	}
	switch {
	case r.Has(1):
		return 0
	case errno == unix.ETIMEDOUT:
		return failure(unix.ETIME)
	}
	return failure(errno)
}
