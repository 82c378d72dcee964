package stores

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/trial/runspec"
)

func newRounds(t *testing.T, seed int64, noNative error, bugs ...string) *Rounds {
	t.Helper()
	o := newSeries(nil).Options
	o.Seed, o.Nodes, o.Bugs = seed, 5, bugs
	r, err := NewRounds(o, noNative)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func roundRuns(t *testing.T, r *Rounds, count int) (all []Run) {
	t.Helper()
	for n := 1; n <= count; n++ {
		run, err := r.Run(n)
		if err != nil {
			t.Fatalf("run %d: %v", n, err)
		}
		all = append(all, run)
	}
	return all
}

func TestARoundCoversTheNode(t *testing.T) {
	for seed := range int64(5) {
		r := newRounds(t, seed, nil)
		runs := roundRuns(t, r, r.Len())
		require := func(what string, has func(Run) bool) {
			if !slices.ContainsFunc(runs, has) {
				t.Errorf("seed %d: no run has %s", seed, what)
			}
		}
		for _, name := range runspec.ReferenceSystems {
			require("a power failure of "+name, func(run Run) bool { return run.Test.System == name && slices.Contains(run.Faults, "power") })
		}
		node, _ := runspec.FindSystem("node", "")
		for _, o := range runspec.VariedOptions(node) {
			for _, value := range o.Allowed {
				if value != o.Usual && o.Name != "restore" {
					require(o.Name+"="+value, func(run Run) bool { return run.Test.Options[o.Name] == value })
				}
			}
		}
		for _, w := range runspec.WorkloadsOf(node) {
			if runspec.RunsOn(w, history.Simulated) == nil {
				require(w, func(run Run) bool { return run.Test.Workload == w })
			}
		}
		for _, kind := range sim.Kinds() {
			require(kind, func(run Run) bool { return slices.Contains(run.Faults, kind) })
		}
		for _, run := range runs {
			if run.Style == "" || len(run.Faults) == 0 {
				t.Errorf("the style does not fit: %s", run.Line())
			}
		}
	}
}

func TestLaterRoundsHaveNewRuns(t *testing.T) {
	r, seen := newRounds(t, 1, nil), make(map[int64]bool)
	for _, run := range roundRuns(t, r, 6*r.Len()) {
		if seen[run.Test.Seed] || run.Test.Options["log-store"] == "boltdb" && slices.Contains(run.Faults, "disk-error") {
			t.Errorf("a repeated or unfit run: %s", run.Line())
		}
		seen[run.Test.Seed] = true
	}
}

func TestScriptedRequestsAreFewOnTheNativeEngine(t *testing.T) {
	r, long := newRounds(t, 1, nil), 0
	for n := 1; n <= 16*r.Len(); n++ {
		if at, round := r.slotOf(n); at.engine != history.Native || round%2 == 0 {
			continue
		}
		run, err := r.Run(n)
		if err != nil {
			t.Fatal(err)
		}
		if run.Test.Workload != "scenarios" {
			continue
		}
		long++
		if operations := run.Test.Rate * time.Duration(run.Test.Time).Seconds(); operations < 200 || operations > 400 {
			t.Errorf("%.0f operations in %s", operations, run.Line())
		}
	}
	if long == 0 {
		t.Error("no search has the workload")
	}
}

func commandsOf(runs []Run) []string {
	return lists.Map(runs, func(run Run) string { return run.Line().String() })
}

func TestAPlantedBugGivesNoHint(t *testing.T) {
	healthy := newRounds(t, 1, nil)
	want := commandsOf(roundRuns(t, healthy, healthy.Len()))
	for i, run := range roundRuns(t, newRounds(t, 1, nil, "no-fsync"), len(want)) {
		on := slices.Equal(run.Test.Bugs, []string{"no-fsync"})
		if run.Test.Bugs = nil; run.Line().String() != want[i] || !on && run.Test.System == "node" {
			t.Errorf("got  %s\nwant %s with the bug", run.Line(), want[i])
		}
	}
}

func TestWithoutTheNativeEngineTheOtherRunsStayTheSame(t *testing.T) {
	all, fewer := newRounds(t, 1, nil), newRounds(t, 1, errors.New("no ptrace"))
	want := commandsOf(lists.Filter(roundRuns(t, all, all.Len()), func(run Run) bool { return run.Test.OnWasm() }))
	got := commandsOf(roundRuns(t, fewer, fewer.Len()))
	if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
		t.Errorf("got %q, want %q", got, want)
	}
	if said := strings.Join(fewer.leftOut, " "); !strings.Contains(said, "node-etcd") || !strings.Contains(said, "no ptrace") || all.leftOut != nil {
		t.Errorf("left out: %q, and with the engine %q", said, all.leftOut)
	}
}

func TestAWorkloadWithoutAVerdictGetsAFewMoreRuns(t *testing.T) {
	r := newRounds(t, 1, nil)
	was := roundRuns(t, r, 1)[0].Entry(1)
	was.Source = roundsSource
	record := &ledger.Soak{Required: []string{ledger.Requirement(was)}, Runs: []ledger.Run{was}}
	var a attempts
	if _, err := a.next(r, record); !errors.Is(err, soak.ErrNoRun) {
		t.Fatalf("while the run is in progress: %v", err)
	}
	record.Runs[0].Outcome = ledger.OutcomeUnknown
	seeds := []int64{was.Seed}
	for run, err := a.next(r, record); !errors.Is(err, soak.ErrNoRun); run, err = a.next(r, record) {
		if err != nil || ledger.Requirement(run.Entry(2)) != record.Required[0] {
			t.Fatalf("%s: %v", run.Line(), err)
		}
		seeds = lists.AddOnce(seeds, run.Test.Seed)
	}
	if len(seeds) != 1+maxAttempts {
		t.Errorf("the runs have the seeds %v", seeds)
	}
}

func TestRealNodesGetHalfOfTheTime(t *testing.T) {
	s := &Subject{series: newSeries(nil), record: new(ledger.Soak)}
	s.series.Rounds = newRounds(t, 1, nil)
	took := map[bool]history.Duration{false: history.Duration(30 * time.Second), true: history.Duration(time.Second)}
	runs := make(map[bool]int)
	for s.record.Worked < history.Duration(10*time.Minute) {
		simulated := s.simulatesNext()
		s.record.Runs = append(s.record.Runs, ledger.Run{Simulated: simulated, Took: took[simulated]})
		s.record.Worked += took[simulated]
		runs[simulated]++
	}
	if runs[false] != 10 || runs[true] != 300 {
		t.Errorf("%d real and %d simulated runs", runs[false], runs[true])
	}
}
