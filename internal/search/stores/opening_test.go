package stores

import (
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/search/ledger"
	"rift/internal/search/soak"
	"rift/internal/search/stores/pick"
	"rift/internal/search/trial/runspec"
	"rift/workloads"
)

// simulatedFile returns the series of a simulated soak of a system file.
func simulatedFile(t *testing.T, text string) Series {
	t.Helper()
	s := newSeries(nil)
	s.Options.System, s.Options.Workload, s.Cluster = filepath.Join(t.TempDir(), "system.yaml"), "register", history.Simulated
	if err := os.WriteFile(s.Options.System, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := s.Prepare(); err != nil {
		t.Fatal(err)
	}
	return s
}

// begun returns the subject of a new soak in a directory.
func begun(t *testing.T, series Series, dir string) *Subject {
	t.Helper()
	s, record := New(series, io.Discard), &ledger.Soak{Turns: make(map[string]int), Replication: series.Learned}
	if _, err := s.Begin(&soak.Soak{Dir: dir, Record: record, Log: slog.New(slog.DiscardHandler)}); err != nil || os.MkdirAll(dir, 0o755) != nil {
		t.Fatal(err)
	}
	return s
}

// runsWhile returns the next runs of a soak's items, for as long as a condition holds.
func runsWhile(t *testing.T, s *Subject, more func(had int) bool) (runs []Run) {
	t.Helper()
	for more(len(runs)) {
		run, err := s.agenda().Next(0)
		if err != nil {
			t.Fatal(err)
		}
		s.record.Turns[run.Source], runs = run.Turn+1, append(runs, run)
	}
	return runs
}

// firstRuns returns the runs that a soak opens with.
func firstRuns(t *testing.T, series Series) []Run {
	t.Helper()
	s := begun(t, series, t.TempDir())
	return runsWhile(t, s, func(int) bool { return s.agenda().Opening })
}

const replicated = "program: /bin/true\nredis: {}\nvary: {nodes: [1, 3, 5]}\noptions: {log: {default: 1000000, vary: 10..100000}}\n"

func application(instances string) string {
	return "roles:\n  db: {program: /bin/true, nodes: 1, port: 1}\n  cache: {program: /bin/true, nodes: 1, port: 1}\n" +
		"  web: {program: /bin/true, port: 1, nodes: " + instances + "}\nhttp: {add: POST /$KEY/$VALUE, list: GET /$KEY}\n"
}

func TestAReplicatedStoreOpensWithAFailoverAndJepsensRecipe(t *testing.T) {
	s := simulatedFile(t, replicated)
	runs := firstRuns(t, s)
	if first, recipe := runs[0], runs[1].Test; !slices.Equal(first.Faults, []string{"partition"}) || !s.FailsOver() ||
		recipe.Nodes != 5 || recipe.Workload != "list-append" || recipe.Options["log"] == "" || !includes(runs[1].Faults, []string{"kill", "pause", "partition"}) {
		t.Errorf("the first runs are\n%s\n%s", first.Line(), runs[1].Line())
	}
	for _, run := range runs[:4] {
		if run.Test.Disk != "" {
			t.Errorf("%s has a lossy disk", run.Line())
		}
	}
	s.Learned.Failover = history.Duration(20 * time.Second)
	if slow := firstRuns(t, s)[1]; slow.Test.Time >= runs[1].Test.Time || slow.Test.Pace != "auto:20s" {
		t.Errorf("a slow store gets %s", slow.Line())
	}
}

func TestStormsShareTheOpeningOnceAFailoverIsMeasured(t *testing.T) {
	after := func(failover time.Duration) (*Subject, soak.Source) {
		s, took := begun(t, simulatedFile(t, replicated), t.TempDir()), history.Duration(failover)
		s.record.Replication = replication.Summary{Events: replication.Events{Failovers: 1}, Profile: replication.Profile{Failover: took, Quickest: took}}
		s.record.Runs, s.record.Turns["first failover"] = []ledger.Run{{Source: "first failover", Outcome: ledger.OutcomeValid, Replication: s.record.Replication}}, 1
		return s, lists.First(s.Sources(), func(from soak.Source) bool { return from.Name == pick.Storms.Name })
	}
	s, storms := after(time.Second)
	if storms.Share == 0 || s.stage() != opening {
		t.Fatal("the opening has no storms")
	}
	first, err := storms.Next(2)
	if pace := first.Test.Pace.Fixed(); err != nil || first.Test.Nodes != 3 || first.Test.Disk != "" || pace < 400*time.Millisecond || pace > time.Second {
		t.Errorf("the first storm is %s: %v", first.Line(), err)
	}
	s.record.Turns[storms.Name]++
	if second, err := storms.Next(3); err != nil || !slices.Contains(second.Test.Nemesis, "power") {
		t.Errorf("the second storm is %s: %v", second.Line(), err)
	}
	if s, storms = after(time.Minute); storms.Next != nil || s.byPriority()[0].Name != "overlaps" {
		t.Errorf("a slow store has storms, or continues with %s", s.byPriority()[0].Name)
	}
}

func TestOnlyASimulatedSingleNodeHasAShareForRaces(t *testing.T) {
	single := simulatedFile(t, "program: /bin/true\nredis: {}\nnodes: 1\nmax-nodes: 1\n")
	racesOf := func(series Series) soak.Source {
		return lists.First(begun(t, series, t.TempDir()).Sources(), func(from soak.Source) bool { return from.Name == pick.Races.Name })
	}
	races := racesOf(single)
	if races.Share == 0 {
		t.Fatal("the opening has no races")
	}
	if run, err := races.Next(1); err != nil || len(run.Faults) > 0 || !slices.Equal(run.Test.Holds, []string{history.AllHolds}) {
		t.Errorf("the first is %s: %v", run.Line(), err)
	}
	if racesOf(simulatedFile(t, replicated)).Next != nil || racesOf(newSeries([]string{"register"})).Next != nil {
		t.Error("a cluster has them too")
	}
	if single.Options.Nemesis = []string{"kill"}; racesOf(single).Next != nil {
		t.Error("they take time from the user's faults")
	}
}

func TestTheOpeningSkewsTheClockOfADeposedLeader(t *testing.T) {
	for seed := range int64(4) {
		s := simulatedFile(t, replicated)
		s.Options.Seed = seed
		run := lists.First(firstRuns(t, s), func(r Run) bool { return r.Source == "clocks" })
		spec, err := runspec.FromTest(run.Test, "")
		cuts := lists.Count(spec.Faults(), func(f history.PlannedFault) bool { return f.Kind == "partition" })
		if err != nil || run.Test.Workload != "register" || cuts < 2 {
			t.Errorf("%s has %d partitions: %v", run.Line(), cuts, err)
		}
	}
}

func TestTheOpeningHitsCheapWorkBeforeItProvokesACatchUp(t *testing.T) {
	order := lists.Map(firstRuns(t, simulatedFile(t, watched)), func(r Run) string { return r.Source })
	before := order[:max(0, slices.Index(order, "catch-up"))]
	if !includes(before, []string{"kills during requests", "power failures during requests", "admin tidy"}) {
		t.Errorf("the order is %q", order)
	}
}

func TestTheFirstPassHasBothEndsOfEachRangeAndACatchUpWithMegabytes(t *testing.T) {
	runs := eachItem(t, begun(t, simulatedFile(t, replicated), t.TempDir()))
	for _, end := range []string{"10", "100000"} {
		if !slices.ContainsFunc(runs, func(r Run) bool { return r.Test.Options["log"] == end }) {
			t.Errorf("no run has log=%s", end)
		}
	}
	if !slices.ContainsFunc(firstRuns(t, simulatedFile(t, replicated)), func(r Run) bool {
		return r.Source == "catch-up" && r.Test.Options[workloads.MixOption] == workloads.BulkMix && r.Test.Options["log"] == "10"
	}) {
		t.Error("the opening has no catch-up with bulk writes and the shortest log")
	}
}

func TestOnlySomeFaultsAllowAFailover(t *testing.T) {
	for faults, want := range map[string]bool{"kill": true, "pause:one": true, "kill:all": false, "partition:ring": false, "delay": false} {
		s := simulatedFile(t, replicated)
		if s.Options.Nemesis = []string{faults}; s.FailsOver() != want {
			t.Errorf("with %s, that is not %t", faults, want)
		}
	}
}

func TestAnApplicationOpensWithItsMessages(t *testing.T) {
	for _, instances := range []string{"1", "2"} {
		s := simulatedFile(t, application(instances))
		if first := firstRuns(t, s)[0]; first.Style != "messages" || s.FailsOver() {
			t.Errorf("with %s instances, it opens with %s", instances, first.Style)
		}
	}
	// Three instances may be replicas, until the first run has shown no sign of that.
	s := simulatedFile(t, application("3"))
	if second := firstRuns(t, s)[1]; second.Style != "messages" {
		t.Errorf("without a leader, the second run has %s", second.Style)
	}
	s.Learned = replication.Summary{Events: replication.Events{Failovers: 1}}
	if second := firstRuns(t, s)[1]; second.Style != "overlaps" {
		t.Errorf("after a failover, the second run has %s", second.Style)
	}
}

func TestEachWorkloadOfAnApplicationHasItsRequestsSwept(t *testing.T) {
	s := begun(t, simulatedFile(t, strings.Replace(application("1"), "add:", "read: GET /r/$KEY, write: PUT /r/$KEY/$VALUE, add:", 1)), t.TempDir())
	var used []string
	for number := 1; s.states(false).Urgent; number++ {
		run, err := s.states(false).Next(number)
		if err != nil || !strings.Contains(run.Test.Plan, "on request") {
			t.Fatalf("%s has the plan %s: %v", run.Line(), run.Test.Plan, err)
		}
		w, _ := runspec.FindWorkload(run.Test.Workload)
		used = append(used, w.Needs...)
	}
	if !includes(used, []string{"add", "list", "read", "write"}) {
		t.Errorf("the first runs use only %v", used)
	}
}

func TestRunsOfASlowStoreShareItsBoot(t *testing.T) {
	runs := firstRuns(t, simulatedFile(t, strings.Replace(replicated, "1, 3, 5", "3", 1)))
	for setUp, shares := range map[time.Duration]bool{time.Second: false, 20 * time.Second: true} {
		var b boots
		first := b.share(runs[0])
		work := history.Duration(setUp)
		b.note(new(ledger.Run), &history.Run{Test: first.Test, Simulation: history.Simulation{SetUpWork: work, Work: 2 * work}})
		second := b.share(runs[1])
		if (runspec.BootSeed(second.Test.Seed) == first.Test.Seed) != shares || second.Test.Workload != runs[1].Test.Workload || second.Test.Seed == first.Test.Seed {
			t.Errorf("after a set-up of %s, the runs are\n%s\n%s", setUp, first.Line(), second.Line())
		}
		needsDisk := runs[slices.IndexFunc(runs, func(r Run) bool { return r.Test.Disk != "" })]
		if got := b.share(needsDisk); got.Test.Seed != needsDisk.Test.Seed {
			t.Errorf("a run that needs a lossy disk has become %s", got.Line())
		}
	}
}
