package packets

import (
	"encoding/binary"
	"math/rand/v2"
	"time"
)

// Effect decides what happens to packets. Decide is called for one packet at a time, in the order
// of arrival.
type Effect struct {
	// Whole means that Decide needs whole packets, with their checksums. Otherwise it only gets the
	// IPv4 header.
	Whole bool
	// Peek is how many bytes of each packet Decide gets in place of the IPv4 header, if Whole is
	// false. Such packets may be larger than the link allows, and have no checksums yet.
	Peek int
	// Only, if not empty, means that Decide cares only about packets that contain these bytes. The
	// kernel may let the others pass at once, which costs much less.
	Only   []byte
	Decide func(at time.Time, packet []byte) Fate
}

// Fate is what happens to one packet.
type Fate struct {
	// when the packet is delivered; packets with the same time keep their order
	Due     time.Time
	Drop    bool   // whether the packet is dropped instead
	Payload []byte // replaces the packet; nil: the packet itself
	Copies  int    // number of additional deliveries; needs Effect.Whole

	gate *gate // if not nil, the packet is delivered when it opens
}

const (
	wholePacket = 0xffff               // the length of the largest packet
	forever     = 365 * 24 * time.Hour // a delay that ends only with its filter
)

// sender returns a packet's source address, or zeros if the packet is too short.
func sender(packet []byte) (from [4]byte) {
	if len(packet) >= 20 {
		from = [4]byte(packet[12:16])
	}
	return from
}

// destination returns a packet's destination address, or zeros if the packet is too short.
func destination(packet []byte) (to [4]byte) {
	if len(packet) >= 20 {
		to = [4]byte(packet[16:20])
	}
	return to
}

// length returns a packet's length in bytes, from its header.
func length(packet []byte) int {
	if len(packet) < 20 {
		return len(packet)
	}
	return int(binary.BigEndian.Uint16(packet[2:]))
}

// Delay delays each packet by a uniformly random time within delay ± jitter. Packets from one
// sender keep their order, so jitter also causes bursts, as a router's queue does.
func Delay(delay, jitter time.Duration, r *rand.Rand) Effect {
	last := make(map[[4]byte]time.Time)
	return Effect{Decide: func(at time.Time, packet []byte) Fate {
		due := at.Add(delay - jitter)
		if jitter > 0 {
			due = due.Add(time.Duration(r.Int64N(2*int64(jitter) + 1)))
		}
		from := sender(packet)
		if due.Before(last[from]) {
			due = last[from]
		}
		last[from] = due
		return Fate{Due: due}
	}}
}

// Hold holds all packets until its filter is drained or closed.
func Hold() Effect {
	return Effect{Decide: func(at time.Time, _ []byte) Fate { return Fate{Due: at.Add(forever)} }}
}

// Reorder delays a share of the packets, so that later ones overtake them.
func Reorder(share float64, hold time.Duration, r *rand.Rand) Effect {
	return Effect{Decide: func(at time.Time, _ []byte) Fate {
		if r.Float64() < share {
			at = at.Add(hold)
		}
		return Fate{Due: at}
	}}
}

// Duplicate delivers a share of the packets twice. The copy arrives over the receiver's loopback
// device.
func Duplicate(share float64, r *rand.Rand) Effect {
	return Effect{Whole: true, Decide: func(at time.Time, _ []byte) Fate {
		f := Fate{Due: at}
		if r.Float64() < share {
			f.Copies = 1
		}
		return f
	}}
}

// Bandwidth limits each sender to a rate in bytes per second. It drops packets that would have to
// wait longer than the backlog, like a router with a full queue.
func Bandwidth(rate float64, backlog time.Duration) Effect {
	free := make(map[[4]byte]time.Time) // when the sender's link will be free
	return Effect{Decide: func(at time.Time, packet []byte) Fate {
		from := sender(packet)
		start := at
		if free[from].After(at) {
			start = free[from]
		}
		if start.Sub(at) > backlog {
			return Fate{Due: at, Drop: true}
		}
		due := start.Add(time.Duration(float64(length(packet)) / rate * float64(time.Second)))
		free[from] = due
		return Fate{Due: due}
	}}
}
