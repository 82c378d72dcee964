//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"
)

// settle carries out the calls for which the thread has accepted offers. given is how many bytes of
// data there were before those calls.
func (t *thread) settle(given int64) {
	w, all := t.world, &t.world.Shared.Offers
	if all.Accepted == 0 {
		return
	}
	if !t.machine.Harness {
		w.streak = int(all.Turn)
	}
	for _, c := range all.Log[:all.Accepted] {
		t.nr, t.args, t.sum = int(c.Call), [6]uint64{}, 0
		copy(t.args[:], c.Args[:])
		if t.charge(); !callFor(t.nr).waits {
			t.machine.undelayed--
		}
		if t.learn(); c.Result >= 0 {
			t.carryOut(int(c.Result), all.Data[given:c.Filled])
		}
		t.record(c.Result)
		w.work += offerWork
		given = c.Filled
	}
	all.Accepted = 0
}

// carryOut gives the current call its effect. It has succeeded with a result, and has passed some
// data. Its descriptor is gone if a fault has killed the process meanwhile.
func (t *thread) carryOut(result int, data []byte) {
	o := t.object(0)
	switch t.nr {
	case unix.SYS_EPOLL_PWAIT:
		return
	case unix.SYS_NANOSLEEP:
		m := &t.process.monitor
		m.wakeups = max(0, m.wakeups-1)
		return
	case unix.SYS_FUTEX:
		t.world.wakeFutex(futexKey{process: t.process, offset: t.args[0]}, result, anyWaiter)
		return
	case unix.SYS_READ, unix.SYS_RECVFROM:
		if r, ok := o.(reader); ok {
			m, _ := t.readFrom(r, result, false) // it has the data that was offered
			t.moved(m.data)
		}
	case unix.SYS_WRITE, unix.SYS_SENDTO:
		if w, ok := o.(writer); ok {
			t.moved(data)
			_ = t.writeTo(w, message{data: slices.Clone(data)}) // it has room
		}
	case unix.SYS_EPOLL_CTL:
		if e, ok := o.(*epoll); ok {
			e.control(t.int(1), interestKey{t.int(2), t.file(2)}, decode[unix.EpollEvent](data))
		}
	case unix.SYS_SETSOCKOPT:
		if s, ok := o.(*socket); ok {
			s.set(setting{option{t.int(1), t.int(2)}, slices.Clone(data)})
		}
	case unix.SYS_GETSOCKOPT:
		if s, ok := o.(*socket); ok {
			_ = s.takeError() // the thread has got it
		}
	}
	t.idle = 0
}
