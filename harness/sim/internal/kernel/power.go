//go:build linux && amd64

package kernel

import (
	"time"

	"rift/harness/sim/internal/link"
)

// outage is the state of a machine that has lost its power.
type outage struct {
	off    bool
	missed []missedPacket // to it or from it
}

type missedPacket struct {
	since  time.Duration
	resend func()
}

// PowerOff kills all processes of the machine, which forgets its connections without a word to its
// peers. It neither sends nor receives until its next Start. After that, it resets an old
// connection when something arrives on it.
func (m *Machine) PowerOff() {
	m.off = true
	m.outages++
	m.noteUnsynced()
	for _, s := range m.streams {
		s.reset = true
		s.dropUnsent()
	}
	m.Kill()
	for _, s := range m.closing {
		s.reset = true
		s.dropUnsent()
	}
}

// Outages returns how often the machine has lost its power.
func (m *Machine) Outages() int { return m.outages }

// powerOn ends an outage. TCP sends each packet that was missed again, and has backed off the more
// the longer it has tried.
func (m *Machine) powerOn() {
	const shortest = 200 * time.Millisecond
	for _, p := range m.missed {
		backoff := min(max(m.world.now-p.since, shortest), link.MaxResend)
		m.world.Schedule(time.Duration(m.random.Int64N(int64(backoff))), p.resend)
	}
	m.outage = outage{}
}

// misses reports whether the machine cannot send or receive a packet, because it has no power.
func (m *Machine) misses(p packet, resend func()) bool {
	if m.off && !p.once {
		m.missed = append(m.missed, missedPacket{m.world.now, resend})
	}
	return m.off
}
