package trial

import (
	"time"

	"rift/harness/history"
	"rift/internal/search/trial/runspec"
)

// The CPU time that a simulated run typically takes, apart from [history.Simulation.Work].
const (
	runCost     = 150 * time.Millisecond // to start and check it
	restoreCost = 40 * time.Millisecond  // likewise, from a snapshot
	memoryCost  = 5 * time.Millisecond   // likewise, in memory
	eventCost   = 50 * time.Microsecond  // to record and check an event of its history
	wasmCost    = 500 * time.Microsecond // for each event, on WebAssembly nodes
)

// Cost returns what a run has taken: its length on real nodes, and an estimate of its CPU time in
// the simulation. Neither depends on how busy the machine is.
func Cost(run *history.Run) time.Duration {
	events := time.Duration(len(run.History))
	switch {
	case run.Test.Cluster != history.Simulated:
		return max(run.Length(), time.Second)
	case run.Test.Exec != nil && run.Dir == "":
		return memoryCost + time.Duration(run.Simulation.Work)
	case run.Test.OnWasm():
		return runCost + events*wasmCost
	}
	return runCost + events*eventCost + time.Duration(run.Simulation.Work)
}

// SharedCost returns the part of a run's [Cost] that a snapshot before its last update spares.
func SharedCost(run *history.Run) time.Duration {
	if run.Simulation.SharedWork == 0 {
		return 0
	}
	return runCost - restoreCost + time.Duration(run.Simulation.SharedWork)
}

// Spent returns the [Cost] of the trials that have run through this pool. It leaves out those of
// the pools that [Pool.Share] has returned.
func (p *Pool) Spent() time.Duration { return time.Duration(p.spent.Load()) }

// spend adds a run to [Pool.Spent]. One that is not kept shares its boot with earlier ones.
func (p *Pool) spend(run *history.Run, shares bool) {
	cost := Cost(run)
	if _, booted := p.booted.LoadOrStore(runspec.BootSeed(run.Test.Seed), true); booted && shares && run.Test.Exec == nil {
		cost -= time.Duration(run.Simulation.SetUpWork)
	}
	p.spent.Add(int64(cost))
}
