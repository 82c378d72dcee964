package soak

import (
	"slices"

	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
)

// otherEvery is how often a soak of the reference node runs another of its deployments.
const otherEvery = 5

// plainFlags are the flags that may not fit another deployment. Any of them keeps a soak to one.
var plainFlags = []string{
	"system", "workloads", "nemesis", "nodes", "spares", "set", "bug", "upgrade", "liveness", "consistency-model", "model-arg",
}

// deployment returns the series that has run number n, and the run's number in it. If the user has
// named no system, the reference node's other deployments take turns at every fifth run.
func (s Series) deployment(n int) (Series, int, error) {
	others := runspec.ReferenceSystems[1:]
	switch {
	case s.OnWasm(), s.Cluster == history.Kubernetes, s.Options.System != runspec.ReferenceSystems[0], slices.ContainsFunc(plainFlags, s.Given):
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
	err = s.Options.FillForSystem(s.Given)
	return s, turn/len(others) + 1, err
}
