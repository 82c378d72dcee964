package pick

import (
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

func newSeries() Series {
	node, _ := runspec.FindSystem("node", "")
	return Series{
		System:    node,
		Options:   runspec.Options{System: "node", Swarm: true, Nodes: 5, Concurrency: "2n", Time: time.Minute, OpTimeout: time.Second, Seed: 1},
		Workloads: []string{"durability", "set", "register", "bank", "changes"}, Cluster: "local",
	}
}

func simulated(t *testing.T, s Series, engine string) Series {
	t.Helper()
	s.Cluster, s.Options.Engine, s.Options.Workload = history.Simulated, engine, s.Workloads[0]
	if err := s.Options.FillForSimulation(); err != nil {
		t.Fatal(err)
	}
	return s
}

// A picked is a run with its style.
type picked struct {
	history.Test
	style string
}

func (p picked) has(fault string) bool { return slices.Contains(p.Nemesis, fault) }

// first returns the first runs of a series.
func first(t *testing.T, s Series, runs int) (all []picked) {
	t.Helper()
	for n := range runs {
		o, style := s.Run(uint64(n), int64(n))
		spec, err := runspec.New(o)
		if err != nil {
			t.Fatalf("run %d (%s): %v", n, style, err)
		}
		all = append(all, picked{spec.Test, style})
	}
	return all
}

// someButNotAll checks that each property holds for some of the runs, and not for others.
func someButNotAll(t *testing.T, runs []picked, properties map[string]func(picked) bool) {
	t.Helper()
	for name, holds := range properties {
		if !slices.ContainsFunc(runs, holds) || !slices.ContainsFunc(runs, func(p picked) bool { return !holds(p) }) {
			t.Errorf("all runs or none have %s", name)
		}
	}
}

func TestARoundHasEachStyleAsOftenAsItsWeightSays(t *testing.T) {
	var got, want []string
	for _, st := range unmodified.cards() {
		if st.name != "messages" { // it needs several roles
			want = append(want, st.name)
		}
	}
	for _, run := range first(t, newSeries(), len(want)) {
		got = append(got, run.style)
		if run.style == "crash points" && run.Nodes > 3 || run.has(nemesis.Lag) && run.Nodes < 3 {
			t.Errorf("a run with %s has %d nodes", run.style, run.Nodes)
		}
	}
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEveryWorkloadGetsItsTurnAndTheBroadestComesFirst(t *testing.T) {
	s := newSeries()
	s.Options.Fixed.Workload = true
	var order []string
	for _, run := range first(t, s, len(byBreadth(s.Workloads))) {
		order = append(order, run.Workload)
	}
	if order[0] != "changes" || len(slices.Compact(slices.Sorted(slices.Values(order)))) != len(s.Workloads) {
		t.Errorf("the order is %v", order)
	}
}

func TestSimulatedRunsVaryWidely(t *testing.T) {
	runs := first(t, simulated(t, newSeries(), history.Native), 60)
	someButNotAll(t, runs, map[string]func(picked) bool{
		"many clients":          func(p picked) bool { return p.Concurrency >= 32 },
		"one node with clients": func(p picked) bool { return p.Nodes == 1 && p.Concurrency >= 8 },
		"many clients, few operations": func(p picked) bool {
			return p.Concurrency >= 32 && p.Rate <= 80 && p.style == "crash points" && time.Duration(p.Clump) < 600*time.Millisecond
		},
		"many clients, a high rate": func(p picked) bool { return p.Concurrency >= 16 && p.Rate > 150 && p.style == "crash points" },
		"quiet spells":              func(p picked) bool { return time.Duration(p.Clump) > time.Second },
		"the full length":           func(p picked) bool { return time.Duration(p.Time) == time.Minute },
		"a lowest threshold":        func(p picked) bool { return p.Options["snapshot-threshold"] == "20" },
		"lag and crashes":           func(p picked) bool { return p.has(nemesis.Lag) && p.has(nemesis.CrashPoints) },
		"deletions with crashes":    func(p picked) bool { return p.Workload == "changes" && p.style == "crash points" },
		"held threads":              func(p picked) bool { return p.has("hold-thread") },
		"slow nodes":                func(p picked) bool { return p.has("cpu") },
	})
	for _, run := range runs {
		if run.Rate == 0 || run.Rate > runspec.MaxSimulatedRate || run.style == "" {
			t.Errorf("seed %d has the rate %g and the style %q", run.Seed, run.Rate, run.style)
		}
	}
}

func TestNamedFaultsKeepTheirCrashPoints(t *testing.T) {
	for named, points := range map[string]bool{"kill,partition": true, "power": true, "kill:leader": false, "partition": false} {
		s := newSeries()
		s.Options.Fixed.Workload = true
		s.Options.Nemesis = strings.Split(named, ",")
		runs := first(t, s, 13)
		if slices.ContainsFunc(runs, func(p picked) bool { return p.style == "crash points" }) != points {
			t.Errorf("with --nemesis %s, it is not %t that some runs have crash points", named, points)
		}
		for _, run := range runs {
			spec, _ := runspec.FromTest(run.Test, "")
			for _, kind := range runspec.FaultKinds(spec.Faults()) {
				if !strings.Contains(named, kind) {
					t.Errorf("with --nemesis %s, seed %d has the fault %s", named, run.Seed, kind)
				}
			}
		}
	}
}

func TestAStoreWithLongTimeoutsGetsLongerRuns(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{time.Second: 12 * time.Second, 3 * time.Second: 36 * time.Second, 10 * time.Second: time.Minute} {
		s := newSeries()
		s.Options.OpTimeout = timeout
		shortest := slices.MinFunc(first(t, s, 13), func(a, b picked) int { return int(a.Time - b.Time) })
		if time.Duration(shortest.Time) != want {
			t.Errorf("with a timeout of %s, the shortest run lasts %s", timeout, shortest.Time)
		}
	}
}

func TestFixedOptionsDoNotVary(t *testing.T) {
	s := newSeries()
	s.Options.Fixed = runspec.Fixed{Nodes: true, Time: true, Clients: true, Rate: true, OpTimeout: true}
	s.Options.Rate, s.Options.Set = 5, map[string]string{"trailing-logs": "77"}
	for _, s := range []Series{s, simulated(t, s, history.Native), simulated(t, s, history.Wasm)} {
		for _, run := range first(t, s, 20) {
			if run.Nodes != 5 || time.Duration(run.Time) != time.Minute || run.Concurrency != 10 || run.Rate != 5 || run.Clump != 0 || run.Options["trailing-logs"] != "77" {
				t.Errorf("got %+v", run)
			}
		}
	}
}

func TestWebAssemblyNodesGetEveryKindAndMostInBursts(t *testing.T) {
	runs := first(t, simulated(t, newSeries(), history.Wasm), 120)
	for _, kind := range slices.DeleteFunc(sim.Kinds(), func(kind string) bool { return kind == "reshard" }) {
		if !slices.ContainsFunc(runs, func(p picked) bool {
			return p.style != swarm.name && slices.ContainsFunc(p.Nemesis, func(fault string) bool { return kindOf(fault) == kind })
		}) {
			t.Errorf("only a swarm can have %s", kind)
		}
	}
	someButNotAll(t, runs, map[string]func(picked) bool{
		"bursts":      func(p picked) bool { return p.has(nemesis.Burst) },
		"sessions":    func(p picked) bool { return p.Options["sessions"] == "yes" },
		"clumps":      func(p picked) bool { return p.Clump > 0 },
		"three nodes": func(p picked) bool { return p.Nodes == 3 },
		"patience":    func(p picked) bool { return time.Duration(p.OpTimeout) > time.Second },
	})
}

func TestAPlantedBugKeepsItsSettings(t *testing.T) {
	s := simulated(t, newSeries(), history.Wasm)
	s.Options.Bugs = []string{"double-apply"}
	for _, run := range first(t, s, 10) {
		if run.Options["sessions"] != "" || run.Nodes != 5 || run.style != "" {
			t.Errorf("got %+v", run)
		}
	}
}
