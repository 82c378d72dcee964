package link

import (
	"slices"
	"testing"
	"time"

	"rift/harness/history"
)

func TestWorldsHaveTheirOwnConditions(t *testing.T) {
	lossy, slow := 0, 0
	for seed := range int64(100) {
		c := RandomConditions(seed, 5)
		if c.Latency < minLatency || c.Latency > maxLatency || len(c.Syncs) != 5 || c.Loss > maxLoss {
			t.Errorf("seed %d: %+v", seed, c)
		}
		if c.Loss > 0 {
			lossy++
		}
		if slices.Max(c.Syncs) > maxSync {
			slow++
		}
	}
	if lossy < 15 || lossy > 60 || slow < 15 || slow > 60 {
		t.Errorf("of 100 worlds %d lose segments and %d have a bad disk, about a third wanted", lossy, slow)
	}
}

// TestProbesShowTroubleThatNobodyMeets sends segments of its own over links on which nodes say
// nothing.
func TestProbesShowTroubleThatNobodyMeets(t *testing.T) {
	r := history.Rand(1, "test")
	for i, d := range []Disturbance{{}, {Loss: 0.05}, {Delay: time.Millisecond}, {Corrupt: 0.05}, {Rate: 1e6}, {HoldAll: true}} {
		if got := d.Probe(r); got != (i > 0) {
			t.Errorf("%+v: the probes show it: %v", d, got)
		}
	}
}
