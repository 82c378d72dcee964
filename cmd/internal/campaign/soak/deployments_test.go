package soak

import (
	"slices"
	"testing"
	"time"

	"rift/cmd/internal/run/runspec"
)

func TestOtherDeploymentsTakeTurnsUnlessASystemIsNamed(t *testing.T) {
	for given, want := range map[string][]string{
		"seed":   {"node", "node-gateway", "node", "sharded", "node-etcd", "node-go"},
		"system": {"node", "node", "node", "node", "node", "node"},
	} {
		s := Series{
			Options:   runspec.Options{Name: "all", System: "node", Nodes: 5, Concurrency: "2n", Time: time.Second, OpTimeout: time.Second},
			Workloads: []string{"register", "bank"}, Cluster: "local", Generation: Generation,
			Given: func(flag string) bool { return flag == given },
		}
		for i, n := range []int{4, 5, 6, 10, 15, 20} {
			run, err := s.Run(n)
			if err != nil {
				t.Fatal(err)
			}
			got := "node"
			if at := slices.Index(run.Args, "--system"); at >= 0 {
				got = run.Args[at+1]
			}
			if got != want[i] {
				t.Errorf("with --%s, run %d is %s, want the system %s", given, n, run.Command, want[i])
			}
		}
	}
}

// The deployments differ in their options, and a run may set only those that its own has.
func TestEachDeploymentAcceptsThePickedOptions(t *testing.T) {
	for seed := range int64(4) {
		s := Series{
			Options:   runspec.Options{Name: "all", System: "node", Seed: seed, Nodes: 5, Concurrency: "2n", Time: time.Second, OpTimeout: time.Second},
			Workloads: []string{"register", "backup"}, Cluster: "local", Generation: Generation,
			Given: func(flag string) bool { return flag == "seed" },
		}
		for _, n := range []int{25, 30, 35, 40} {
			if _, err := s.Run(n); err != nil {
				t.Errorf("seed %d, run %d: %v", seed, n, err)
			}
		}
	}
}
