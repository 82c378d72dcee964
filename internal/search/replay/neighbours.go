package replay

import (
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Any change to a program changes its timing, so its old seed may miss a bug that is still there.
// The neighbours of a run have the same faults, but other timing.

// Pattern returns a run's test with its faults as a plan, from which [Neighbour] derives others.
func Pattern(run *history.Run) (history.Test, error) {
	t := run.Test
	if t.Plan != "" || t.Exec != nil { // the faults of a command are always a plan
		return t, nil
	}
	c := shrink.Case{Faults: runspec.PlannedFaults(run), Time: time.Duration(t.Time)}
	byEvents, err := ByEvents(run)
	if byEvents != nil && !t.OnWasm() {
		c.Faults, c.Time = byEvents, runspec.RanLength(run)
	}
	t.Nemesis, t.Swarm, t.Plan, t.Time = nil, false, nemesis.Text(c.Faults), history.Duration(c.Time)
	return t, err
}

// Neighbour returns the nth variation of a test, from 1. Each has a seed of its own.
// Every second one also has its faults up to half a second later, under the workload's own load,
// and holds threads anywhere in the named functions. So it does not rely on exact times, counts or
// addresses.
func Neighbour(t history.Test, n int) (history.Test, error) {
	const maxDelay, minClients = 500, 4 // milliseconds
	faults, err := nemesis.Expand(t.Plan, t.Seed, time.Duration(t.Time))
	if t.Seed = runspec.LaterSeed(t, n); n%2 == 1 || err != nil {
		return t, err
	}
	delay := history.Duration(time.Duration(1+history.Rand(t.Seed, "neighbour").IntN(maxDelay)) * time.Millisecond)
	for i, f := range faults {
		if !f.Trigger.AtStart() {
			faults[i].At += delay
		}
	}
	if t.Plan, t.Time = nemesis.Text(faults), t.Time+delay; t.Ops != nil {
		t.Ops, t.Concurrency, t.Time = nil, max(t.Concurrency, minClients), t.Time+history.Duration(time.Second)
	}
	t.Holds = slices.Clone(t.Holds)
	for i, place := range t.Holds {
		t.Holds[i] = HeldFunction(place)
	}
	return t, nil
}

// HeldFunction returns the function of a place at which a thread is held, such as main.put+0x2f.
func HeldFunction(place string) string {
	function, _, _ := strings.Cut(place, "+0x")
	return function
}
