package stores

import (
	"slices"
	"testing"

	"rift/internal/search/soak"
)

func TestOtherDeploymentsTakeTurnsIfTheyMay(t *testing.T) {
	s := newSeries([]string{"register", "bank"})
	for i, want := range []string{"node-gateway", "sharded", "node-etcd", "node-go", "node-gateway"} {
		if run, err := s.Deployment(i + 1); err != nil || run.Test.System != want {
			t.Errorf("run %d is %s, %v; want the system %s", i+1, run.Line(), err, want)
		}
	}
	for _, s.Deployments = range []bool{false, true} {
		if has := slices.ContainsFunc(begun(t, s, t.TempDir()).Sources(), func(from soak.Source) bool { return from.Name == "deployments" }); has != s.Deployments {
			t.Errorf("a soak may have them: %t; it has them: %t", s.Deployments, has)
		}
	}
}

// The deployments differ in their options, and a run may set only those that its own has.
func TestEachDeploymentAcceptsThePickedOptions(t *testing.T) {
	s := newSeries([]string{"register", "backup"})
	s.Deployments = true
	for s.Options.Seed = range 4 {
		for _, n := range []int{5, 6, 7, 8} {
			if _, err := s.Deployment(n); err != nil {
				t.Errorf("seed %d, run %d: %v", s.Options.Seed, n, err)
			}
		}
	}
}
