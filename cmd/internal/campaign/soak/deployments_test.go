package soak

import "testing"

func TestOtherDeploymentsTakeTurnsUnlessASystemIsNamed(t *testing.T) {
	for given, want := range map[string][]string{
		"seed":   {"node", "node-gateway", "node", "sharded", "node-etcd", "node-go"},
		"system": {"node", "node", "node", "node", "node", "node"},
	} {
		for i, n := range []int{4, 5, 6, 10, 15, 20} {
			run, err := newSeries([]string{"register", "bank"}, given).Run(n)
			if err != nil || run.Test.System != want[i] {
				t.Errorf("with --%s, run %d is %s, %v; want the system %s", given, n, run.Command(""), err, want[i])
			}
		}
	}
}

// The deployments differ in their options, and a run may set only those that its own has.
func TestEachDeploymentAcceptsThePickedOptions(t *testing.T) {
	s := newSeries([]string{"register", "backup"}, "seed")
	for s.Options.Seed = range 4 {
		for _, n := range []int{25, 30, 35, 40} {
			if _, err := s.Run(n); err != nil {
				t.Errorf("seed %d, run %d: %v", s.Options.Seed, n, err)
			}
		}
	}
}
