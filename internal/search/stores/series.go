package stores

import (
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial/runspec"
)

// Series generates the runs of a soak or a search.
type Series struct {
	pick.Series
	// Seeds, if not nil, holds the seeds of a search. Otherwise they follow from the soak's seed.
	Seeds *soak.Seeds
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
}

// Run returns run number n, from 1. In a soak it depends only on the soak's seed and n, and in a
// search only on its own seed.
func (s Series) Run(n int) (Run, error) {
	if s.Seeds != nil {
		seed := s.Seeds.First + int64(n-1)
		s.Options.Seed = 0
		return s.run(uint64(seed-1), seed)
	}
	s, n, err := s.deployment(n)
	if err != nil {
		return Run{}, err
	}
	s.Options.Swarm = true
	return s.run(uint64(n-1), s.seedOf(n))
}

// Basics returns run number n with only some kinds of fault, on a cluster that they all apply to.
// They may include [ledger.Failover].
func (s Series) Basics(n int, kinds []string) (Run, error) {
	s, err := s.filled()
	if err != nil {
		return Run{}, err
	}
	s.Options.Swarm = true
	if s.Series, err = s.Series.Only(kinds, slices.Contains(kinds, ledger.Failover)); err != nil {
		return Run{}, err
	}
	run, err := s.run(0, s.seedOf(n))
	run.Style = basicStyle
	return run, err
}

// Kinds returns the kinds of fault that the runs of a soak pick from.
func (s Series) Kinds() ([]string, error) {
	s, err := s.filled()
	if err != nil {
		return nil, err
	}
	s.Options.Swarm = true
	return s.Series.Kinds()
}

// FailsOver reports whether the store and the faults of a soak allow a failover.
func (s Series) FailsOver() bool {
	s, err := s.filled()
	s.Options.Swarm = true
	return err == nil && !s.OnlyStates && s.Series.FailsOver()
}

func (s Series) seedOf(n int) int64 {
	return int64(history.Rand(s.Options.Seed, fmt.Sprintf("soak/run/%d", n)).Uint32())
}

// filled returns the series with the defaults of the simulation, if it runs there.
func (s Series) filled() (_ Series, err error) {
	if s.Cluster == history.Simulated {
		err = s.Options.FillForSimulation()
	}
	return s, err
}

// run is like [pick.Series.Run].
func (s Series) run(n uint64, seed int64) (Run, error) {
	s, err := s.filled()
	if err != nil {
		return Run{}, err
	}
	o, style, err := s.Series.Run(n, seed)
	if err != nil {
		return Run{}, err
	}
	run, err := s.describe(o)
	run.Style = style
	return run, err
}

// describe returns the run with some options.
func (s Series) describe(o runspec.Options) (Run, error) {
	if s.Seeds == nil && !s.upgrades {
		o.UpgradeFrom = ""
	}
	spec, err := runspec.New(o)
	if err != nil {
		return Run{}, err
	}
	return s.runOfSpec(spec), nil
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
		run.Unpromised = unpromised(spec.System, t.Options)
	}
	return run
}
