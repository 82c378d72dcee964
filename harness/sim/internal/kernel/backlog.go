//go:build linux && amd64

package kernel

import (
	"time"

	"rift/harness/sim/internal/link"
	"rift/internal/base/lists"
)

// After a pause, the threads of a real machine race to read what has piled up on its connections.
// With one thread at a time and all data ready at once, they would always take turns in much the
// same order. So what reaches a paused machine stays in the network, where the machine cannot tell
// the difference, and each connection later delivers it at a pace of its own.

// The ranges of a connection's delay after a pause, and of the mean time between its segments.
const (
	minBacklogDelay = 10 * time.Microsecond
	maxBacklogDelay = 20 * time.Millisecond
	maxBacklogGap   = 5 * time.Millisecond
)

// backlogSegments is how many segments of a connection come one by one. The rest follow at once.
const backlogSegments = 20

// postpones reports whether the machine is paused, and so takes nothing from another one's socket.
func (m *Machine) postpones(sender *socket) bool {
	if !m.paused || sender.machine == m {
		return false
	}
	m.backlog = lists.AddOnce(m.backlog, sender)
	return true
}

// deliverBacklog schedules the segments that have arrived during a pause.
func (m *Machine) deliverBacklog() {
	for _, sender := range m.backlog {
		after := link.RandomTime(m.random, minBacklogDelay, maxBacklogDelay)
		gap := link.RandomTime(m.random, minBacklogDelay, maxBacklogGap)
		for _, g := range sender.underway[:min(len(sender.underway), backlogSegments)] {
			if !g.arrived {
				break
			}
			g.arrived = false
			m.world.Schedule(after, func() {
				g.arrived = true
				sender.deliver()
			})
			after += time.Duration(m.random.ExpFloat64() * float64(gap))
		}
	}
	m.backlog = nil
}
