package stores

import "testing"

func TestOtherDeploymentsTakeTurnsIfTheyMay(t *testing.T) {
	for may, want := range map[bool][]string{
		true:  {"node", "node-gateway", "node", "sharded", "node-etcd", "node-go"},
		false: {"node", "node", "node", "node", "node", "node"},
	} {
		s := newSeries([]string{"register", "bank"})
		s.Deployments = may
		for i, n := range []int{4, 5, 6, 10, 15, 20} {
			run, err := s.Run(n)
			if err != nil || run.Test.System != want[i] {
				t.Errorf("%t: run %d is %s, %v; want the system %s", may, n, run.Command(""), err, want[i])
			}
		}
	}
}

// The deployments differ in their options, and a run may set only those that its own has.
func TestEachDeploymentAcceptsThePickedOptions(t *testing.T) {
	s := newSeries([]string{"register", "backup"})
	s.Deployments = true
	for s.Options.Seed = range 4 {
		for _, n := range []int{25, 30, 35, 40} {
			if _, err := s.Run(n); err != nil {
				t.Errorf("seed %d, run %d: %v", s.Options.Seed, n, err)
			}
		}
	}
}
