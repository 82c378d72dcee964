//go:build linux && amd64

package kernel

import (
	"slices"
	"time"
)

// throttlePeriod is that of the CPU quota on real nodes.
const throttlePeriod = 50 * time.Millisecond

// A Throttle lets the threads of a machine run for only a share of each period. Computing takes no
// virtual time, so this stands in for a quota that the machine always uses up.
type Throttle struct {
	Stops int // the periods in which a thread had to wait

	machine *Machine
	share   float64
	next    *timer
}

// Throttle throttles the machine until the result is released. It must have no other throttle.
func (m *Machine) Throttle(share float64) *Throttle {
	t := &Throttle{machine: m, share: share}
	t.run()
	return t
}

// run begins a period.
func (t *Throttle) run() {
	w, allowed := t.machine.world, time.Duration(t.share*float64(throttlePeriod))
	t.machine.setThrottled(false)
	t.next = w.at(w.now+allowed, func() {
		t.machine.setThrottled(true)
		t.next = w.at(w.now+throttlePeriod-allowed, func() {
			if t.machine.hasWork() {
				t.Stops++
			}
			t.run()
		})
	})
}

// Release ends the throttling.
func (t *Throttle) Release() {
	t.machine.world.cancel(t.next)
	t.machine.setThrottled(false)
}

func (m *Machine) setThrottled(throttled bool) {
	m.throttled = throttled
	for _, p := range m.processes {
		p.requeue()
	}
}

// hasWork reports whether a thread of the machine waits for nothing but the processor.
func (m *Machine) hasWork() bool {
	return !m.paused && slices.ContainsFunc(m.processes, func(p *Process) bool {
		return slices.ContainsFunc(p.threads, func(t *thread) bool { return t.runnable && !t.awaiting && !t.dead })
	})
}
