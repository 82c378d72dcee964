//go:build linux && amd64

package kernel

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// This file has Linux AIO; see io_submit(2).

// maxAIOEvents is fs.aio-max-nr.
const maxAIOEvents = 1 << 20

// An aioContext has its results in a ring in the program's memory. Programs may take them from
// there without a call, so only the ring knows its head.
type aioContext struct {
	queue
	addr      uint64 // of the ring, which is also the context's ID
	asked     uint32 // how many events
	size      uint32 // of the ring, which holds one event fewer
	tail      uint32
	pending   []*aioRequest
	destroyed bool
}

// aioHeader is a struct aio_ring, which the events follow.
type aioHeader struct {
	ID, Size, Head, Tail                          uint32
	Magic, Compatible, Incompatible, HeaderLength uint32
}

// An aioEvent is a struct io_event. It is as large as the header.
type aioEvent struct {
	Data, Request uint64
	Result, _     int64
}

const aioEventSize = uint64(unsafe.Sizeof(aioEvent{}))

// An iocb is a struct iocb.
type iocb struct {
	Data                uint64
	Key, RWFlags        uint32
	Command, Priority   uint16
	FD                  int32
	Buffer, Len, Offset uint64
	Reserved            uint64
	Flags               uint32
	EventFD             int32
}

// The commands of an iocb.
const aioRead, aioWrite, aioFsync, aioFdsync, aioPoll, aioReadv, aioWritev = 0, 1, 2, 3, 5, 7, 8

// aioCommands has the name and the call of each command.
var aioCommands = map[uint16]struct {
	name string
	nr   int
}{
	aioRead: {"IOCB_CMD_PREAD", unix.SYS_PREAD64}, aioReadv: {"IOCB_CMD_PREADV", unix.SYS_PREADV},
	aioWrite: {"IOCB_CMD_PWRITE", unix.SYS_PWRITE64}, aioWritev: {"IOCB_CMD_PWRITEV", unix.SYS_PWRITEV},
	aioFsync: {"IOCB_CMD_FSYNC", unix.SYS_FSYNC}, aioFdsync: {"IOCB_CMD_FDSYNC", unix.SYS_FDATASYNC},
	aioPoll: {"IOCB_CMD_POLL", unix.SYS_POLL},
}

type aioRequest struct {
	iocb
	operation
	addr   uint64 // of the iocb
	event  *file  // the eventfd to notify; may be nil
	poller *thread
}

func (t *thread) aioSetup() int64 {
	const magic, fewest = 0xa10a10a1, 4
	asked := uint32(t.args[0])
	switch {
	case t.Gather(make([]byte, 8), tracee.Span{Addr: t.args[1], Len: 8}) < 8:
		return failure(unix.EFAULT)
	case asked == 0 || asked > 8*maxAIOEvents || load[uint64](t, t.args[1]) != 0:
		return failure(unix.EINVAL)
	case t.machine.aioEvents()+int(asked) > maxAIOEvents:
		return failure(unix.EAGAIN)
	}
	length := ((2*uint64(max(asked, fewest))+3)*aioEventSize + pageSize - 1) &^ (pageSize - 1)
	addr := t.perform(unix.SYS_MMAP, 0, length, writable, unix.MAP_SHARED|unix.MAP_ANONYMOUS, ^uint64(0))
	if addr < 0 {
		return addr
	}
	c := &aioContext{addr: uint64(addr), asked: asked, size: uint32(length/aioEventSize - 1)}
	t.process.async.contexts = append(t.process.async.contexts, c)
	store(t, c.addr, aioHeader{Size: c.size, Magic: magic, Compatible: 1, HeaderLength: uint32(aioEventSize)})
	store(t, t.args[1], c.addr)
	return 0
}

// aioEvents returns fs.aio-nr.
func (m *Machine) aioEvents() (n int) {
	for _, p := range m.processes {
		for _, c := range p.async.contexts {
			n += int(c.asked)
		}
	}
	return n
}

// onContext returns the handler of a call whose first argument is a context.
func onContext(handle func(*thread, *aioContext) int64) func(*thread) int64 {
	return func(t *thread) int64 {
		for _, c := range t.process.async.contexts {
			if c.addr == t.args[0] {
				return handle(t, c)
			}
		}
		return failure(unix.EINVAL)
	}
}

func (c *aioContext) slot(i uint32) uint64 { return c.addr + uint64(1+i)*aioEventSize }

// ready returns the ring's head, and how many events it has.
func (c *aioContext) ready(t *thread) (head, n uint32) {
	head = load[aioHeader](t, c.addr).Head % c.size
	return head, (c.tail + c.size - head) % c.size
}

func (t *thread) aioSubmit(c *aioContext) (n int64) {
	count, list := min(int64(t.args[1]), int64(c.size)), t.args[2]
	if count < 0 {
		return failure(unix.EINVAL)
	}
	for ; n < count && !t.dead && !c.destroyed; n++ {
		r := &aioRequest{addr: load[uint64](t, list+8*uint64(n))}
		if errno := t.aioPrepare(c, r); errno != 0 {
			if r.release(); n == 0 {
				return failure(errno)
			}
			break
		}
		store(t, r.addr+uint64(unsafe.Offsetof(r.Key)), uint32(0))
		c.pending = append(c.pending, r)
		if (r.reads() || r.writes()) && !r.file.direct() { // as on Linux, only O_DIRECT does not block
			c.serve(t, r)
		} else {
			t.startWorker(func(w *thread) { c.serve(w, r) })
		}
	}
	return n
}

// aioPrepare reads and checks a request. The caller must release it, also after an error.
func (t *thread) aioPrepare(c *aioContext, r *aioRequest) (errno unix.Errno) {
	const notifies = 1 // IOCB_FLAG_RESFD
	raw := make([]byte, unsafe.Sizeof(r.iocb))
	if t.Gather(raw, tracee.Span{Addr: r.addr, Len: uint64(len(raw))}) < len(raw) {
		return unix.EFAULT
	}
	if r.iocb = decode[iocb](raw); r.Reserved != 0 || int64(r.Len) < 0 {
		return unix.EINVAL
	}
	if _, ready := c.ready(t); int(ready)+len(c.pending) >= int(c.size)-1 {
		return unix.EAGAIN
	}
	f := t.retain(int(r.FD))
	if f == nil {
		return unix.EBADF
	}
	r.operation, errno = t.aioOperation(r.iocb)
	if r.file = f; errno == 0 && r.Command != aioPoll {
		errno = t.aimAt(&r.operation, f)
	}
	if errno == 0 && r.Flags&notifies != 0 {
		r.event, errno = t.retainEventFile(int(r.EventFD))
	}
	return errno
}

func (t *thread) aioOperation(b iocb) (operation, unix.Errno) {
	const largestEvents = 0xffff
	command, known := aioCommands[b.Command]
	o, bare := operation{nr: command.nr}, b.Len|b.Offset|uint64(b.RWFlags) == 0
	switch {
	case !known || int64(b.Offset) < 0:
		return o, unix.EINVAL
	case b.Command == aioPoll:
		return o, errnoUnless(bare && b.Buffer <= largestEvents, unix.EINVAL)
	case b.Command == aioFsync || b.Command == aioFdsync:
		return o, errnoUnless(bare && b.Buffer == 0, unix.EINVAL)
	}
	return t.readOrWrite(o.nr, [6]uint64{uint64(b.FD), b.Buffer, b.Len, b.Offset}, b.RWFlags)
}

// retainEventFile is like retain, for a descriptor that must be an eventfd.
func (t *thread) retainEventFile(fd int) (*file, unix.Errno) {
	if is[*eventFile](t.process.fds[fd].objectOrNil()) {
		return t.retain(fd), 0
	}
	if t.isOpen(fd) {
		return nil, unix.EINVAL
	}
	return nil, unix.EBADF
}

// countEvent adds one to an eventfd, unless that is nil.
func countEvent(f *file) {
	if f != nil {
		f.object.(*eventFile).add(1)
	}
}

func (r *aioRequest) release() {
	for _, f := range []*file{r.file, r.event} {
		if f != nil {
			f.release()
		}
	}
}

// serve serves a pending request in a thread or a worker, and adds its result to the ring.
func (c *aioContext) serve(t *thread, r *aioRequest) {
	defer r.release()
	var result int64
	if r.Command == aioPoll {
		r.poller = t
		result = max(0, t.pollFile(r.file, uint32(r.Buffer), nil))
	} else {
		result = t.carry(&r.operation)
	}
	if t.dead {
		return
	}
	t.recordRequest(aioCommands[r.Command].name, r.FD, result)
	store(t, c.slot(c.tail), aioEvent{Data: r.Data, Request: r.addr, Result: result})
	c.tail, c.pending = (c.tail+1)%c.size, remove(c.pending, r)
	store(t, c.addr+uint64(unsafe.Offsetof(aioHeader{}.Tail)), c.tail)
	countEvent(r.event)
	c.notify(unix.POLLIN)
}

// take moves up to limit events from the ring to an address, and returns how many.
func (c *aioContext) take(t *thread, to uint64, limit int64) int64 {
	head, ready := c.ready(t)
	n := uint32(min(int64(ready), limit))
	if n == 0 {
		return 0
	}
	first, events := uint64(min(n, c.size-head))*aioEventSize, make([]byte, uint64(n)*aioEventSize)
	t.Gather(events, tracee.Span{Addr: c.slot(head), Len: first}, tracee.Span{Addr: c.slot(0), Len: uint64(len(events)) - first})
	t.Store(to, events)
	store(t, c.addr+uint64(unsafe.Offsetof(aioHeader{}.Head)), (head+n)%c.size)
	return int64(n)
}

// aioGetEvents serves io_getevents and io_pgetevents.
func (t *thread) aioGetEvents(c *aioContext) (n int64) {
	least, most, to, d := int64(t.args[1]), int64(t.args[2]), t.args[3], t.timespec(t.args[4])
	if least < 0 || least > most {
		return failure(unix.EINVAL)
	}
	interruption := failure(unix.EINTR)
	if t.nr == unix.SYS_IO_PGETEVENTS {
		t.useMask(load[uint64](t, t.args[5]))
		interruption = tracee.RestartIfUnhandled
	}
	errno := t.await(t.deadline(d), func() bool {
		if !c.destroyed {
			n += c.take(t, to+uint64(n)*aioEventSize, most-n)
		}
		return n >= least || c.destroyed
	}, &c.queue)
	if errno == unix.EINTR {
		interruption = t.restart(interruption)
	}
	switch {
	case n > 0:
	case errno == unix.EINTR:
		return interruption
	case c.destroyed:
		return failure(unix.EINVAL)
	case d == 0 || least == 0:
		t.poll(pollPatience)
	}
	return n
}

// cancel cancels a poll, and reports whether the request is one. No other can be canceled.
func (r *aioRequest) cancel() bool {
	ok := r.poller != nil && r.poller.worker.cancelable
	if ok {
		r.poller.cancelWait()
	}
	return ok
}

func (t *thread) aioCancel(c *aioContext) int64 {
	at := slices.IndexFunc(c.pending, func(r *aioRequest) bool { return r.addr == t.args[1] })
	if at < 0 || !c.pending[at].cancel() {
		return failure(unix.EINVAL)
	}
	return failure(unix.EINPROGRESS)
}

// aioDestroy cancels the polls, and waits for the other requests.
func (t *thread) aioDestroy(c *aioContext) int64 {
	c.destroyed, t.process.async.contexts = true, remove(t.process.async.contexts, c)
	c.notify(0)
	for _, r := range slices.Clone(c.pending) {
		r.cancel()
	}
	defer t.watch(never, []*queue{&c.queue})()
	for len(c.pending) > 0 && !t.dead {
		t.block()
	}
	if t.dead {
		return finished
	}
	return t.Inject(unix.SYS_MUNMAP, c.addr, c.slot(c.size)-c.addr)
}
