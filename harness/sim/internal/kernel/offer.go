//go:build linux && amd64

package kernel

import (
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// This file decides which [tracee.Offers] a thread gets. See settle.go for those that it accepts.

// offering is what a process has done lately, which predicts its next calls.
type offering struct {
	likely      []int // the descriptors that it has used last, the latest first
	poller      int   // the last one that was an epoll instance
	read, write int   // the calls that it has last used for a socket; 0 before the first write
}

// The flags of [tracee.Offers.State].
const (
	always        = 1 << iota
	othersReady   // another thread may be able to run
	changedEvents // of a descriptor of this machine
	drainedSignal // see offerer.signal
)

// expect notes that the process will probably use a descriptor soon.
func (p *Process) expect(fd int) {
	const forGo, forOthers = 24, 8 // a thread of a Go program serves all connections
	o, most := &p.offering, forOthers
	if p.monitor.exists {
		most = forGo
	}
	switch p.fds[fd].objectOrNil().(type) {
	case *epoll:
		o.poller = fd
	case *socket, readEnd, writeEnd, *eventFile:
		if len(o.likely) == 0 || o.likely[0] != fd {
			o.likely = slices.Insert(remove(o.likely, fd), 0, fd)
			o.likely = o.likely[:min(len(o.likely), most)]
		}
	}
}

// learn notes the current call for later offers, and reports whether there are offers for its kind.
func (t *thread) learn() bool {
	o := &t.process.offering
	s, isSocket := t.object(0).(*socket)
	switch t.nr {
	case unix.SYS_FUTEX:
		return t.int(1) == futexWake|futexPrivate
	case unix.SYS_NANOSLEEP:
		return t.process.monitor.exists
	case unix.SYS_READ, unix.SYS_RECVFROM:
		if isSocket {
			o.read, s.used = t.nr, true
		}
	case unix.SYS_WRITE, unix.SYS_SENDTO:
		if isSocket {
			o.write, s.used = t.nr, true
		}
	case unix.SYS_CONNECT, unix.SYS_ACCEPT4, unix.SYS_EPOLL_PWAIT, unix.SYS_EPOLL_CTL,
		unix.SYS_SETSOCKOPT, unix.SYS_GETSOCKOPT, unix.SYS_GETSOCKNAME, unix.SYS_GETPEERNAME:
	default:
		return false
	}
	t.process.expect(t.int(0))
	return t.nr != unix.SYS_CONNECT
}

// divert lets the process accept offers at the place of the current call, once that has proved to
// be frequent. Code in which a thread may be held stays as it is.
func (t *thread) divert() {
	const frequent = 8
	x, at := t.process.text, t.Regs.Rip
	if x.sites[at] == frequent {
		return
	}
	if x.sites[at]++; x.sites[at] < frequent || slices.ContainsFunc(x.images, func(i *image) bool { return i.mayBreakAt(at) }) {
		return
	}
	if t.DivertGo() || t.Divert(&x.detours) {
		x.accepts = true
	}
	t.replaced = t.Injected()
}

// An offerer adds the offers for one turn of a thread.
type offerer struct {
	*thread
	all *tracee.Offers
	// signal is a pipe or an eventfd that one read drains. Event loops wake each other with those.
	signal *file
}

// offer offers the results of the calls that the thread is likely to make next. It leaves out the
// calls that must be delayed, and those after which the scheduler picks a thread anew.
func (t *thread) offer() {
	p, m, all := t.process, t.machine, &t.world.Shared.Offers
	if t.keepsOffers {
		t.keepsOffers = false
		return
	}
	all.Count, all.Budget, all.Turn, all.Filled, all.State = 0, 0, int64(t.world.streak), 0, always
	if !p.text.accepts || m.hold != nil || t.rareTrap != nil {
		return
	}
	all.Budget = int64(min(m.undelayed, tracee.MaxAccepted))
	if len(t.world.ready[1]) > 1 {
		all.State |= othersReady
	}
	t.world.rounds++
	o := offerer{thread: t, all: all}
	if p.monitor.hurries(t) {
		o.add(unix.SYS_NANOSLEEP, tracee.Plain)
	}
	o.wakes()
	for i, fd := range p.offering.likely {
		if f := p.fds[fd].file; f != nil && f.round != t.world.rounds { // a duplicate gets none
			f.round = t.world.rounds
			if s, ok := f.object.(*socket); ok && i == 0 {
				o.setup(fd, f, s)
			}
			o.transfers(fd, f)
		}
	}
	o.polls()
}

// add adds an offer for a call whose first arguments have some values. Without room, it returns one
// that has no effect.
//
// An accepted call is no occasion to switch threads. That matters in a Go program only if the call
// wakes a thread, and in others whenever another thread can run.
func (o *offerer) add(call int, kind tracee.Kind, args ...int) *tracee.Offer {
	if o.all.Count == tracee.MaxOffers {
		return new(tracee.Offer)
	}
	offer := &o.all.List[o.all.Count]
	o.all.Count++
	*offer = tracee.Offer{Call: int32(call), Kind: kind, Uses: 1, Buffer: 1}
	for i, arg := range args {
		offer.Mask[i], offer.Value[i] = math.MaxUint32, uint32(arg)
	}
	if !o.machine.Harness && !o.process.monitor.exists {
		offer.Costly = othersReady
	}
	return offer
}

// waking marks an offer whose call may wake a thread.
func (o *offerer) waking(offer *tracee.Offer, flags uint32) {
	if offer.Sets = othersReady | flags; !o.machine.Harness {
		offer.Costly = always
	}
}

// give makes an offer return some data, which must fit.
func (o *offerer) give(offer *tracee.Offer, data []byte) {
	offer.At, offer.Size = int32(o.all.Filled), int32(len(data))
	o.all.Filled += int64(copy(o.all.Data[o.all.Filled:], data))
}

// fits reports whether an offer may return some bytes. Each turn copies them, so they are few.
func (o *offerer) fits(size int) bool {
	const most = 4096
	return size <= most && int(o.all.Filled)+size <= tracee.DataSize/2
}

// wakes offers to wake the threads that wait for a private futex.
func (o *offerer) wakes() {
	if len(o.process.threads) > tracee.MaxWaiters {
		return
	}
	waiters := o.all.Waiters[:0]
	for _, t := range o.process.threads {
		if t.futex != nil && t.futex.process != nil {
			waiters = append(waiters, t.futex.offset)
		}
	}
	o.all.Waiting = int64(len(waiters))
	offer := o.add(unix.SYS_FUTEX, tracee.Wakes)
	offer.Mask[1], offer.Value[1], offer.Buffer = math.MaxUint32, futexWake|futexPrivate, 0
	offer.Uses = tracee.MaxAccepted
	o.waking(offer, 0)
}

// transfers offers the reads and writes of a descriptor.
func (o *offerer) transfers(fd int, f *file) {
	const counterSize = 8
	switch x := f.object.(type) {
	case *socket:
		o.socket(fd, f, x)
	case readEnd:
		if x.size == 1 {
			o.drain(o.add(unix.SYS_READ, tracee.Reads, fd), f, x.stream(1, true).data)
		}
	case writeEnd:
		if room, _ := x.room(atomicWrite); room > 0 {
			write := o.add(unix.SYS_WRITE, tracee.Writes, fd)
			write.Size = atomicWrite
			o.waking(write, changedEvents)
		}
	case *eventFile:
		if x.count > 0 && !x.semaphore {
			read := o.add(unix.SYS_READ, tracee.Reads, fd)
			read.Mask[2], read.Value[2] = math.MaxUint32, counterSize
			read.Unless = changedEvents
			o.drain(read, f, bytesOf(x.count))
		}
		if x.count < math.MaxInt32 { // so no value with a low half of 1 overflows it
			write := o.add(unix.SYS_WRITE, tracee.Takes, fd)
			write.Mask[2], write.Value[2] = math.MaxUint32, counterSize
			write.Size, write.Limit, write.Result = counterSize, 1, counterSize
			o.waking(write, changedEvents)
		}
	}
}

// drain makes a read return all the data of a file.
func (o *offerer) drain(read *tracee.Offer, f *file, data []byte) {
	if o.give(read, data); o.signal == nil {
		o.signal, read.Sets = f, drainedSignal
	}
}

func (o *offerer) socket(fd int, f *file, s *socket) {
	if s.listening && f.nonblocking && len(s.backlog) == 0 {
		accept := o.add(unix.SYS_ACCEPT4, tracee.Plain, fd)
		accept.Mask[3], accept.Result = ^uint32(socketFlags), int32(failure(unix.EAGAIN))
	}
	if !s.isIP() || s.peer == nil || s.failed != 0 {
		return
	}
	transfer := func(call int, kind tracee.Kind) *tracee.Offer {
		offer := o.add(call, kind, fd)
		if offer.Uses = tracee.MaxAccepted; call == unix.SYS_RECVFROM || call == unix.SYS_SENDTO {
			offer.Mask[3], offer.Mask[4] = ^uint32(unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL), math.MaxUint32
		}
		return offer
	}
	if again := f.nonblocking && !s.ended; (again || s.size > 0) && o.fits(s.size) {
		read := transfer(o.process.offering.read, tracee.Reads)
		if o.give(read, s.stream(s.size, true).data); again {
			read.Result = int32(failure(unix.EAGAIN))
		}
	}
	if room, _ := s.room(unlimited); room > 0 {
		transfer(max(o.process.offering.write, unix.SYS_WRITE), tracee.Writes).Size = int32(room)
	}
}

// setup offers the calls with which programs begin and end to use a TCP connection.
func (o *offerer) setup(fd int, f *file, s *socket) {
	const eventSize, intSize = 12, 4
	if !s.isTCP() || s.listening {
		return
	}
	poller := o.process.offering.poller
	switch e, ok := o.process.fds[poller].objectOrNil().(*epoll); {
	case !ok:
	case e.all[interestKey{fd, f}] != nil:
		o.add(unix.SYS_EPOLL_CTL, tracee.Plain, poller, unix.EPOLL_CTL_DEL, fd)
	default:
		add := o.add(unix.SYS_EPOLL_CTL, tracee.Takes, poller, unix.EPOLL_CTL_ADD, fd)
		if add.Buffer, add.Size = 3, eventSize; s.events() != 0 {
			add.Sets = othersReady | changedEvents
		}
	}
	if s.used {
		return
	}
	for _, usual := range usualOptions {
		set := o.add(unix.SYS_SETSOCKOPT, tracee.Takes, fd, usual.level, usual.name)
		set.Mask[4], set.Value[4] = math.MaxUint32, intSize
		set.Buffer, set.Size, set.Limit = 3, intSize, uint32(usual.largest)
	}
	get := o.add(unix.SYS_GETSOCKOPT, tracee.Gives, fd, unix.SOL_SOCKET, unix.SO_ERROR)
	get.Buffer = 3
	o.give(get, bytesOf(int32(s.failed)))
	if s.connected() {
		o.give(o.add(unix.SYS_GETSOCKNAME, tracee.Gives, fd), s.local.bytes())
		o.give(o.add(unix.SYS_GETPEERNAME, tracee.Gives, fd), s.remote.bytes())
	}
}

// polls offers the polls with which Go's scheduler finds nothing to do.
func (o *offerer) polls() {
	const inARow = 8
	fd := o.process.offering.poller
	e, ok := o.process.fds[fd].objectOrNil().(*epoll)
	if !ok || !o.process.monitor.exists {
		return
	}
	var after uint32
	for _, i := range e.ready {
		switch events := i.events(); {
		case events == 0:
		case events == unix.POLLIN && i.file == o.signal:
			after = drainedSignal
		default:
			return
		}
	}
	poll := o.add(unix.SYS_EPOLL_PWAIT, tracee.Plain, fd)
	poll.Mask[3], poll.Mask[4] = math.MaxUint32, math.MaxUint32 // no timeout, and no signal mask
	poll.Uses, poll.After, poll.Unless = inARow, after, changedEvents
}
