package soak

import (
	"slices"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/run/runspec"
	"rift/nemesis"
)

func newSeries(seed int64, given ...string) Series {
	return Series{
		Options:   runspec.Options{Name: "new", System: "node", Nodes: 5, Concurrency: "2n", Time: time.Minute, OpTimeout: time.Second, Seed: seed},
		Workloads: []string{"durability", "set", "register", "bank", "revisions"}, Cluster: "local", Generation: Generation,
		Given: func(flag string) bool { return flag == "system" || slices.Contains(given, flag) },
	}
}

// flagOf returns the value of a flag in the command of run number n.
func flagOf(t *testing.T, s Series, n int, flag string) string {
	t.Helper()
	run, err := s.Run(n)
	if err != nil {
		t.Fatal(err)
	}
	at := slices.Index(run.Args, "--"+flag)
	if at < 0 {
		t.Fatalf("%s has no --%s", run.Command, flag)
	}
	return run.Args[at+1]
}

func TestTheFirstRunsAreShortAndTryCrashPointsOnEverySmallSize(t *testing.T) {
	for seed := range int64(5) {
		s := newSeries(seed)
		var sizes []string
		for n := 1; n <= 5; n += 2 {
			sizes = append(sizes, flagOf(t, s, n, "nodes"))
			got := []string{flagOf(t, s, n, "workload"), flagOf(t, s, n, "nemesis"), flagOf(t, s, n, "time")}
			if !slices.Equal(got, []string{"set", nemesis.CrashPoints, "20s"}) {
				t.Errorf("seed %d: run %d has %v", seed, n, got)
			}
		}
		if slices.Sort(sizes); strings.Join(sizes, "") != "133" {
			t.Errorf("seed %d: the sizes are %v", seed, sizes)
		}
	}
}

func TestARoundHasEveryWorkloadAndBeginsWithTheBroadest(t *testing.T) {
	s := newSeries(1)
	var order []string
	for n := 2; n <= s.Round(); n += 2 {
		order = append(order, s.turn(n).workload())
	}
	want := []string{"bank", "durability", "register", "revisions", "revisions", "set"}
	if !strings.HasPrefix(order[0], "re") || !slices.Equal(slices.Sorted(slices.Values(order)), want) {
		t.Errorf("the order is %v", order)
	}
}

func TestGivenFlagsDoNotVary(t *testing.T) {
	s := newSeries(1, "nodes", "run-time", "concurrency")
	for n := 1; n <= 6; n++ {
		if got := []string{flagOf(t, s, n, "nodes"), flagOf(t, s, n, "time"), flagOf(t, s, n, "concurrency")}; !slices.Equal(got, []string{"5", "1m0s", "10"}) {
			t.Errorf("run %d has %v", n, got)
		}
	}
}
