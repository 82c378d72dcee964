package nemesis

import (
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/need"
)

// TestFaultsTakeTurnsOnOneNode: no fault begins while another holds the node, and every kind stays.
func TestFaultsTakeTurnsOnOneNode(t *testing.T) {
	choices, err := ParseChoices([]string{"kill", "power", "pause", "crash-loop", "clock", "disk-error", "cpu", "memory"})
	if err != nil {
		t.Fatal(err)
	}
	for seed := range int64(need.Rounds(300)) {
		length := []time.Duration{3 * time.Second, 10 * time.Second, time.Minute}[seed%3]
		for _, generated := range [][]history.PlannedFault{Schedule(seed, length, choices), Swarm(seed, length, choices)} {
			plan := TakeTurns(generated, length)
			for _, f := range generated {
				if !slices.ContainsFunc(plan, func(g history.PlannedFault) bool { return g.Kind == f.Kind }) {
					t.Fatalf("seed %d: %s is gone", seed, f.Kind)
				}
			}
			for i, f := range plan {
				if f.For <= 0 || f.At < 0 || time.Duration(f.At) >= length {
					t.Fatalf("seed %d: %s in a run of %s", seed, f, length)
				}
				for _, g := range plan[:i] {
					if (exclusive(g) || g.Lane == f.Lane) && f.At < g.At+g.For {
						t.Fatalf("seed %d: %s begins during %s", seed, f, g)
					}
				}
			}
		}
	}
}
