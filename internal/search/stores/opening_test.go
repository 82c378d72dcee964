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
	"rift/internal/search/trial/runspec"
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
	return runsWhile(t, s, func(int) bool { return s.agenda().Opening > 0 })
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
		t.Errorf("the first runs are\n%s\n%s", first.Command(""), runs[1].Command(""))
	}
	for _, run := range runs[:4] {
		if run.Test.Disk != "" {
			t.Errorf("%s has a lossy disk", run.Command(""))
		}
	}
	s.Learned.Failover = history.Duration(20 * time.Second)
	if slow := firstRuns(t, s)[1]; slow.Test.Time >= runs[1].Test.Time || !strings.Contains(slow.Command(""), "--pace auto:20s") {
		t.Errorf("a slow store gets %s", slow.Command(""))
	}
}

func TestStormsShareTheOpeningOnceAFailoverIsMeasured(t *testing.T) {
	next := func(failover time.Duration, earlier ...string) Run {
		t.Helper()
		s := begun(t, simulatedFile(t, replicated), t.TempDir())
		took := history.Duration(failover)
		s.record.Replication = replication.Summary{Events: replication.Events{Failovers: 1}, Profile: replication.Profile{Failover: took, Quickest: took}}
		for _, source := range append([]string{"first failover"}, earlier...) {
			s.record.Runs = append(s.record.Runs, ledger.Run{Source: source, Outcome: ledger.OutcomeValid, Cost: took, Replication: s.record.Replication})
			s.record.Turns[source]++
		}
		run, err := lists.First(s.Sources(), func(from soak.Source) bool { return from.Opening > 0 }).Next(1)
		if err != nil {
			t.Fatal(err)
		}
		return run
	}
	first := next(time.Second)
	if pace := first.Test.Pace.Fixed(); first.Style != "storm" || first.Test.Nodes != 3 || first.Test.Disk != "" || pace < 400*time.Millisecond || pace > time.Second {
		t.Errorf("the second run is %s", first.Command(""))
	}
	if run := next(time.Second, "storm"); run.Style == "storm" {
		t.Error("the third run is a storm too")
	}
	if run := next(time.Second, "storm", "restarts"); run.Style != "storm" || !slices.Contains(run.Test.Nemesis, "power") {
		t.Errorf("the fourth run is %s", run.Command(""))
	}
	if run := next(time.Minute); run.Style != "overlaps" {
		t.Errorf("the second run of a slow store has %s", run.Style)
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
	for number := 1; s.Sources()[0].Name == statesSource; number++ {
		run, err := s.Sources()[0].Next(number)
		if err != nil || !strings.Contains(run.Test.Plan, "on request") {
			t.Fatalf("%s has the plan %s: %v", run.Command(""), run.Test.Plan, err)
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
			t.Errorf("after a set-up of %s, the runs are\n%s\n%s", setUp, first.Command(""), second.Command(""))
		}
		needsDisk := runs[slices.IndexFunc(runs, func(r Run) bool { return r.Test.Disk != "" })]
		if got := b.share(needsDisk); got.Test.Seed != needsDisk.Test.Seed {
			t.Errorf("a run that needs a lossy disk has become %s", got.Command(""))
		}
	}
}
