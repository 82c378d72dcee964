package stores

import (
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/trial/runspec"
)

func (s Series) hasDeployments() bool {
	return s.Deployments && !s.OnWasm() && s.Cluster != history.Kubernetes && s.Options.System == runspec.ReferenceSystems[0]
}

// Deployment is like [Series.Run] for the reference node's other deployments, which take turns.
func (s Series) Deployment(n int) (Run, error) {
	others := runspec.ReferenceSystems[1:]
	s.Options.System = others[(n-1)%len(others)]
	s.Options.Seed = int64(history.Rand(s.Options.Seed, "soak/"+s.Options.System).Uint32())
	s.System, _ = runspec.FindSystem(s.Options.System, s.Options.Program) // it is built in
	s.Workloads = lists.Filter(s.Workloads, func(w string) bool { return slices.Contains(runspec.WorkloadsOf(s.System), w) })
	if err := s.Options.FillForSystem(); err != nil {
		return Run{}, err
	}
	return s.Run((n-1)/len(others) + 1)
}

// beginRounds adds what the rounds test to the record, and what they must show to a plan.
func (s *Subject) beginRounds(plan *soak.Plan) error {
	r, rounds := s.record, s.series.Rounds
	soak.AddKinds(r.Scope, rounds.plain.Kinds())
	r.LeftOut = rounds.leftOut
	switch {
	case s.series.Cluster != history.Simulated:
		plan.Required = append(plan.Required, ledger.RealNodes)
	case r.IsGate():
		r.LeftOut = append(r.LeftOut,
			"Backups and Git sync, which the simulation cannot test.", "Most workloads ran only on the plain node; a soak runs them everywhere.")
		pairs, err := rounds.requirements(r.Wanted)
		plan.Required = append(plan.Required, pairs...)
		return err
	}
	return nil
}

// simulatesNext reports whether the next run is one of the rounds. Real nodes get half of a soak's
// time, however many cores the simulation has.
func (s *Subject) simulatesNext() bool {
	if s.series.Rounds == nil {
		return false
	}
	var onRealNodes history.Duration
	for _, r := range s.record.Runs {
		if !r.Simulated {
			onRealNodes += r.Took
		}
	}
	return s.series.Cluster == history.Simulated || 2*onRealNodes > s.record.Worked
}
