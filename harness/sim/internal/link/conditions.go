package link

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
)

// Conditions describes the quality of a world's machines and network. Each seed has different ones,
// even without faults: some have slow disks, some a slow network, and some lose segments now and
// then.
type Conditions struct {
	Latency time.Duration   // min latency of a link, one way
	Spread  time.Duration   // max addition to Latency
	Loss    float64         // share of segments that are lost
	Syncs   []time.Duration // how long an fsync takes on each node's disk
}

// The ranges. Values are uniform on a logarithmic scale.
const (
	minLatency, maxLatency = 50 * time.Microsecond, 5 * time.Millisecond
	minSync, maxSync       = 50 * time.Microsecond, 5 * time.Millisecond
	maxLoss                = 0.01
)

// RandomConditions returns the conditions for a seed.
func RandomConditions(seed int64, nodes int) Conditions {
	r := history.Rand(seed, "sim/conditions")
	c := Conditions{Latency: RandomTime(r, minLatency, maxLatency)}
	c.Spread = time.Duration(float64(c.Latency) * (0.1 + 3*r.Float64()))
	if r.IntN(3) == 0 {
		c.Loss = maxLoss * r.Float64()
	}
	typical := RandomTime(r, minSync, maxSync)
	for range nodes {
		c.Syncs = append(c.Syncs, typical)
	}
	if r.IntN(3) == 0 {
		c.Syncs[r.IntN(nodes)] = RandomTime(r, maxSync, 4*maxSync) // one bad disk
	}
	return c
}

// Calm reports whether no segment is lost, and no disk is bad.
func (c Conditions) Calm() bool { return c.Loss == 0 && slices.Max(c.Syncs) <= maxSync }

// RandomTime returns a time in a range, uniform on a logarithmic scale.
func RandomTime(r *rand.Rand, low, high time.Duration) time.Duration {
	return time.Duration(float64(low) * math.Pow(float64(high)/float64(low), r.Float64()))
}
