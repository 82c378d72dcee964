// Package link simulates one direction of the network between two machines: its latency, its losses
// and retransmissions, and what faults do to it. Both engines of the simulation use it.
package link

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Timeline is the virtual time in which a link carries segments.
type Timeline interface {
	Now() time.Duration
	// Schedule calls f after d.
	Schedule(d time.Duration, f func())
}

// A Link carries segments from one machine to another.
type Link struct {
	timeline     Timeline
	random       *rand.Rand
	latency      time.Duration  // min
	spread       time.Duration  // max addition to latency
	disturbances []*Disturbance // in the order in which they were added
}

// New returns a link of the given quality.
func New(t Timeline, c Conditions, r *rand.Rand) *Link {
	l := &Link{timeline: t, random: r, latency: c.Latency, spread: c.Spread}
	if c.Loss > 0 {
		l.Disturb(Disturbance{Loss: c.Loss})
	}
	return l
}

// Disturb adds a copy of d to the link, and returns the copy, which counts the segments.
func (l *Link) Disturb(d Disturbance) *Disturbance {
	l.disturbances = append(l.disturbances, &d)
	return &d
}

// Restore removes a disturbance, and sends the segments that it has held back.
func (l *Link) Restore(d *Disturbance) {
	l.disturbances = slices.DeleteFunc(l.disturbances, func(other *Disturbance) bool { return other == d })
	for _, send := range d.held {
		send()
	}
	d.held = nil
}

// Cut reports whether no segment gets through.
func (l *Link) Cut() bool {
	return slices.ContainsFunc(l.disturbances, func(d *Disturbance) bool { return d.Loss >= 1 || d.HoldAll })
}

// The time after which a lost segment is sent again. It doubles with each loss, up to MaxResend.
const (
	minResend = 200 * time.Millisecond
	MaxResend = 2 * time.Second
)

// Carry sends a TCP segment, and again if it is lost. A fault may change the payload.
func (l *Link) Carry(payload []byte, arrive func()) { l.try(payload, minResend, arrive) }

// CarryOnce sends a datagram, which may be lost.
func (l *Link) CarryOnce(payload []byte, arrive func()) { l.try(payload, 0, arrive) }

func (l *Link) try(payload []byte, again time.Duration, arrive func()) {
	if at := slices.IndexFunc(l.disturbances, func(d *Disturbance) bool { return d.HoldAll }); at >= 0 {
		d := l.disturbances[at]
		d.Seen, d.Affected, d.held = d.Seen+1, d.Affected+1, append(d.held, func() { l.try(payload, again, arrive) })
		return
	}
	takes, lost := l.latency+time.Duration(l.random.Int64N(int64(l.spread))), false
	for _, d := range l.disturbances {
		later, gone := d.apply(l.random, l.timeline.Now(), payload)
		takes, lost = takes+later, lost || gone
	}
	switch {
	case !lost:
		l.timeline.Schedule(takes, arrive)
	case again > 0:
		l.timeline.Schedule(again, func() { l.try(payload, min(2*again, MaxResend), arrive) })
	}
}
