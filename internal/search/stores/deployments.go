package stores

import (
	"slices"

	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/trial/runspec"
)

// otherEvery is how often a soak of the reference node runs another of its deployments.
const otherEvery = 5

func (s Series) hasDeployments() bool {
	return s.Deployments && !s.OnWasm() && s.Cluster != history.Kubernetes && s.Options.System == runspec.ReferenceSystems[0]
}

// deployment returns the series that has run number n, and the run's number in it. If they may,
// the reference node's other deployments take turns at every fifth run.
func (s Series) deployment(n int) (Series, int, error) {
	others := runspec.ReferenceSystems[1:]
	switch {
	case !s.hasDeployments():
		return s, n, nil
	case n%otherEvery != 0:
		return s, n - n/otherEvery, nil
	}
	turn := n/otherEvery - 1
	s.Options.System = others[turn%len(others)]
	s.Options.Seed = int64(history.Rand(s.Options.Seed, "soak/"+s.Options.System).Uint32())
	system, err := runspec.FindSystem(s.Options.System, s.Options.Program)
	if err != nil {
		return s, 0, err
	}
	able := runspec.WorkloadsOf(system)
	s.Workloads = slices.DeleteFunc(slices.Clone(s.Workloads), func(w string) bool { return !slices.Contains(able, w) })
	err = s.Options.FillForSystem()
	return s, turn/len(others) + 1, err
}

// beginRounds adds what the rounds test to the record, and what they must show to a plan.
func (s *Subject) beginRounds(plan *soak.Plan) error {
	r, rounds := s.record, s.series.Rounds
	kinds, err := rounds.plain.Kinds()
	soak.AddKinds(r.Scope, kinds)
	r.LeftOut = rounds.leftOut
	switch {
	case err != nil:
		return err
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
