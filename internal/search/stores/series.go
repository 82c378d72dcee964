package stores

import (
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/soak/part"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial/runspec"
)

// Series generates the runs of a soak or a search.
type Series struct {
	pick.Series
	// Seeds, if not nil, holds the seeds of a search. Otherwise they follow from the soak's seed.
	Seeds *part.Seeds
	// OnlyStates means that a soak tries only crash states, and ends when it has tried them all.
	OnlyStates bool
	// LacksDisk means that real nodes have no lossy disk, although the user has not ruled that out.
	LacksDisk bool
	// Base is the program, image or system file that a soak tries its failures on, or "".
	Base string
	// Deployments lets a soak of the reference node also run its other deployments.
	Deployments bool
	// Rounds, if not nil, has the simulated runs of such a soak. If its cluster has real nodes, it
	// divides its time between those and the rounds.
	Rounds *Rounds

	Schedule  string            // of goroutines on WebAssembly nodes; empty for the default
	Hosts     []string          // the machines of the cluster ssh
	Namespace history.Namespace // of the cluster kubernetes

	upgrades bool // the runs of a soak start with the older version, if the options have one
	// likeBase says why the base may be the same build, if [Series.CheckBase] could not rule that
	// out.
	likeBase string
}

// Run returns run number n, from 1. In a soak it depends only on the soak's seed and n, and in a
// search only on its own seed.
func (s Series) Run(n int) (Run, error) {
	if s.Seeds != nil {
		seed := s.Seeds.First + int64(n-1)
		s.Options.Seed = 0
		return s.describe(s.picker().Run(uint64(seed-1), seed))
	}
	return s.describe(s.picker().Run(uint64(n-1), s.seedOf(n)))
}

// Basics returns run number n with only some kinds of fault, on a cluster that they all apply to.
// They may include [ledger.Failover].
func (s Series) Basics(n int, kinds []string) (Run, error) {
	o, _ := s.picker().Only(kinds, slices.Contains(kinds, ledger.Failover)).Run(0, s.seedOf(n))
	run, err := s.describe(o, basicStyle)
	run.RepeatsLater = run.Test.Engine == history.Native
	return run, err
}

// FailsOver reports whether the store and the faults of a soak allow a failover.
func (s Series) FailsOver() bool { return !s.OnlyStates && s.picker().FailsOver() }

func (s Series) seedOf(n int) int64 {
	return int64(history.Rand(s.Options.Seed, fmt.Sprintf("soak/run/%d", n)).Uint32())
}

// picker returns what picks the runs of a prepared series, with the defaults of the simulation if
// it runs there. All runs of a soak are swarms.
func (s Series) picker() pick.Series {
	if s.Cluster == history.Simulated {
		_ = s.Options.FillForSimulation() // preparing has reported its errors
	}
	s.Options.Swarm = s.Options.Swarm || s.Seeds == nil
	return s.Series
}

// describe returns the run with some options and a style.
func (s Series) describe(o runspec.Options, style string) (Run, error) {
	if s.Seeds == nil && !s.upgrades {
		o.UpgradeFrom = ""
	}
	spec, err := runspec.New(o)
	if err != nil {
		return Run{}, err
	}
	run := s.runOfSpec(spec)
	run.Style = style
	return run, nil
}

// runOfSpec returns the run of a test on the series' cluster.
func (s Series) runOfSpec(spec runspec.Spec) Run {
	t := spec.Test
	if t.Cluster, t.Hosts, t.Namespace = s.Cluster, s.Hosts, s.Namespace; t.OnWasm() {
		t.Schedule = s.Schedule
	}
	run := Run{Test: t, Program: spec.Program, Faults: runspec.FaultKinds(spec.Faults()), PicksPoints: spec.PicksPoints()}
	if s.Deployments {
		run.Deployment = t.System
	}
	if s.Seeds == nil { // a search has no retries
		run.Unpromised = runspec.Unpromised(spec.System, t.Options)
	}
	return run
}
