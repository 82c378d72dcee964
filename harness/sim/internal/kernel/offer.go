//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// offering is what a process needs to accept [tracee.Offers].
type offering struct {
	enabled bool
	likely  []int // the descriptors that it has used last, the latest first
}

// An offer for a socket takes three entries: data, no more data, and room.
const maxLikely = tracee.MaxOffers / 3

// expect notes that the process will probably use the descriptor of the current call again.
func (t *thread) expect() {
	p, fd := t.process, t.int(0)
	if !p.monitor.exists || t.nr != unix.SYS_READ && t.nr != unix.SYS_WRITE && t.nr != unix.SYS_EPOLL_PWAIT {
		return
	}
	if o := &p.offering; len(o.likely) == 0 || o.likely[0] != fd {
		o.likely = slices.Insert(remove(o.likely, fd), 0, fd)
		o.likely = o.likely[:min(len(o.likely), maxLikely)]
	}
}

// enableOffers lets the process accept offers from now on, if it can.
func (t *thread) enableOffers() {
	if o := &t.process.offering; !o.enabled && t.process.monitor.exists && t.nr == unix.SYS_READ {
		o.enabled = t.AcceptOffers()
	}
}

// offer offers the results of the calls that the thread is likely to make next. There are none if
// one of those calls may have to be delayed.
func (t *thread) offer() {
	p, m, all := t.process, t.machine, &t.world.Shared.Offers
	all.Count, all.Accepted = 0, 0
	if !p.offering.enabled || m.hold != nil || m.undelayed < tracee.MaxOffers {
		return
	}
	add := func(call, fd int, result int64) {
		all.List[all.Count] = tracee.Offer{Call: int32(call), FD: int32(fd), Result: result}
		all.Count++
	}
	for _, fd := range p.offering.likely {
		f := p.fds[fd].file
		if f == nil {
			continue
		}
		switch o := f.object.(type) {
		case *epoll:
			if o.events() == 0 {
				add(unix.SYS_EPOLL_PWAIT, fd, 0)
			}
		case *socket:
			if !o.isIP() || o.peer == nil || o.failed != 0 || !f.nonblocking {
				continue
			}
			if 0 < o.size && o.size <= tracee.OfferSize {
				copy(all.Data[all.Count][:], o.stream(o.size, true).data)
				add(unix.SYS_READ, fd, int64(o.size))
			}
			if o.size <= tracee.OfferSize && !o.ended {
				add(unix.SYS_READ, fd, failure(unix.EAGAIN))
			}
			if room, _ := o.room(); room >= tracee.OfferSize {
				add(unix.SYS_WRITE, fd, 0)
			}
		}
	}
	t.world.offered = append(t.world.offered[:0], all.List[:all.Count]...)
}

// settle carries out the calls for which the thread has accepted offers.
func (t *thread) settle() {
	w, all := t.world, &t.world.Shared.Offers
	if all.Accepted == 0 {
		return
	}
	for _, i := range all.Order[:all.Accepted] {
		result := all.List[i].Result
		t.nr, t.args, t.sum = int(w.offered[i].Call), [6]uint64{uint64(w.offered[i].FD)}, 0
		if t.charge(); t.nr != unix.SYS_EPOLL_PWAIT {
			t.machine.undelayed--
		}
		if s, ok := t.object(0).(*socket); ok && result > 0 {
			data := all.Data[i][:result]
			if t.moved(data); t.nr == unix.SYS_READ {
				s.readConnection(len(data), false)
			} else {
				s.writeConnection(message{data: slices.Clone(data)})
			}
			t.idle = 0
		}
		t.expect()
		t.record(result)
	}
	all.Accepted = 0
}
