package soak

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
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

func TestAStoreWithLongTimeoutsGetsLongerRuns(t *testing.T) {
	for timeout, want := range map[time.Duration]string{time.Second: "20s", 3 * time.Second: "36s", 10 * time.Second: "1m0s"} {
		s := newSeries(1)
		if s.Options.OpTimeout = timeout; flagOf(t, s, 1, "time") != want {
			t.Errorf("with a timeout of %s, the first run lasts %s", timeout, flagOf(t, s, 1, "time"))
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

func TestASimulatedSoakVariesItsLoadWithinBounds(t *testing.T) {
	s := newSeries(1)
	s.Cluster, s.Options.Engine = history.Simulated, history.Native
	rates, clients := make(map[string]bool), make(map[string]bool)
	for n := 1; n <= 12; n++ {
		text := flagOf(t, s, n, "rate")
		if rate, err := strconv.Atoi(text); err != nil || rate < 70 || rate > 400 {
			t.Errorf("run %d has the rate %s", n, text)
		}
		rates[text], clients[flagOf(t, s, n, "concurrency")] = true, true
	}
	if len(rates) < 3 || len(clients) < 3 {
		t.Errorf("the runs have only the rates %v and the clients %v", rates, clients)
	}
}
