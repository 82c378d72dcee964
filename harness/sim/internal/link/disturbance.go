package link

import (
	"math/rand/v2"
	"time"
)

// A Disturbance is the effect of a fault on the segments of one link. The zero value has none.
type Disturbance struct {
	Loss    float64       // share of segments that are lost
	Delay   time.Duration // additional delay of each segment
	Jitter  time.Duration // maximum difference from Delay
	Hold    time.Duration // additional delay of some segments
	Share   float64       // share of segments that Hold delays
	Rate    float64       // bytes per second; 0 means no limit
	Corrupt float64       // share of segments in which a bit is flipped
	HoldAll bool          // all segments wait until the link is restored

	Seen, Affected int // segments

	free time.Duration // with a Rate: when the link is free again
	held []func()      // sends the segments that wait
}

// Probe sends segments through a copy of the disturbance, as faults on real networks do, and
// reports whether any is affected.
func (d Disturbance) Probe(r *rand.Rand) bool {
	const probes = 200 // enough for a share of a few percent
	for range probes {
		d.apply(r, 0, []byte{0})
	}
	return d.Affected > 0 || d.HoldAll
}

// apply returns the additional delay of a segment, or that it is lost. It may change the payload.
func (d *Disturbance) apply(r *rand.Rand, now time.Duration, payload []byte) (later time.Duration, lost bool) {
	d.Seen++
	later, lost = d.delay(r, now, len(payload))
	corrupt := !lost && d.Corrupt > 0 && len(payload) > 0 && r.Float64() < d.Corrupt
	if corrupt {
		payload[r.IntN(len(payload))] ^= 1 << r.IntN(8)
	}
	if lost || corrupt || later != 0 {
		d.Affected++
	}
	return later, lost
}

func (d *Disturbance) delay(r *rand.Rand, now time.Duration, bytes int) (later time.Duration, lost bool) {
	if d.Loss >= 1 || d.Loss > 0 && r.Float64() < d.Loss {
		return 0, true
	}
	later = d.Delay
	if d.Jitter > 0 {
		later += time.Duration(r.Int64N(int64(2*d.Jitter)+1)) - d.Jitter
	}
	if d.Share > 0 && r.Float64() < d.Share {
		later += d.Hold
	}
	if d.Rate > 0 {
		const headers = 40 // bytes of IP and TCP
		d.free = max(d.free, now) + time.Duration(float64(bytes+headers)/d.Rate*float64(time.Second))
		later += d.free - now
	}
	return later, false
}
