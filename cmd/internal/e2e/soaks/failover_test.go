package soaks

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/history/replication"
	"rift/reports"
)

// standbyStore returns the system file of testdata/standby.c, whose failover takes 20 s. With a
// view, its nodes name their leader.
func standbyStore(t *testing.T, view bool) string {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-O1", "-o", filepath.Join(dir, "kv"), "testdata/standby.c").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	text := "program: ./kv\nrun: [$INDEX, $IPS, $AFTER, $MODE]\nport: 8080\noptions: {after: 20, mode: copies}\n" +
		"http:\n  read: {get: /$KEY, fail: [421]}\n  write: {put: /$KEY, body: $VALUE, fail: [421]}\n"
	if view {
		text += "  view: {get: /status, value: .leader, term: .term}\n"
	}
	file := filepath.Join(dir, "kv.yaml")
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestAScenarioWaitsForASlowFailoverAndItsPlanReplays(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := standbyStore(t, false)
	simulate := func(more ...string) *history.Run {
		store := t.TempDir()
		args := []string{"sim", file, "-w", "durability", "--rate", "60", "-c", "6", "--seed", "1", "--store", store}
		if exit, out := e2e.Output(t, append(args, more...)...); exit != e2e.ExitInvalid {
			t.Fatalf("exit %d\n%s", exit, out)
		}
		run, err := history.Load(filepath.Join(store, "latest"))
		if err != nil {
			t.Fatal(err)
		}
		return run
	}
	run := simulate("--nemesis", "scenario:failovers,partition", "--time", "4s")
	got := replication.Of(run)
	if took := got.Takeover(); got.Failovers != 1 || got.Deposed == 0 || got.Writers != replication.OneWriter || took < 19*time.Second || took > 22*time.Second {
		t.Errorf("got %+v", got)
	}
	// At the full rate, the wait alone would have 1,100 operations, perhaps in a late burst.
	perSecond, total := make(map[time.Duration]int), 0
	for _, op := range run.History {
		if op.Type == history.Invoke && op.F == "write" {
			perSecond[op.Time.Truncate(time.Second)]++
			total++
		}
	}
	for second, n := range perSecond {
		if n > 2*60 || total > 600 {
			t.Fatalf("of %d writes, %d began at %s", total, n, second)
		}
	}
	plan, err := os.ReadFile(filepath.Join(run.Dir, history.RanFile))
	_, rest, _ := strings.Cut(string(plan), "--time ")
	length, _, _ := strings.Cut(rest, ".\n")
	if err != nil || length == "" {
		t.Fatalf("%v\n%s", err, plan)
	}
	simulate("--plan", filepath.Join(run.Dir, history.RanFile), "--time", length, "--rate", "10")
}

func TestASoakIsValidOnlyAfterAFailover(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for _, c := range []struct {
		name, set, lines string
		view             bool
		exit             int
		says             string
	}{
		{"a correct store", "mode=waits", "", false, e2e.ExitValid, "1 failover"},
		{"a store that elects, but too late", "after=600", "", true, e2e.ExitUnknown, "`failover: false`"},
		{"a store without failovers", "after=600", "", false, e2e.ExitUnknown, "`failover: false`"},
		{"a fixed primary", "after=600", "failover: false\n", false, e2e.ExitValid, "1 of 1 run"},
		{"a store with a witness", "mode=waits", "witnesses: [n3]\n", true, e2e.ExitValid, "1 failover"},
	} {
		file := standbyStore(t, c.view)
		if err := os.WriteFile(file, []byte(e2e.Read(t, file)+c.lines), 0o644); err != nil {
			t.Fatal(err)
		}
		out, exit, _ := soaked(t, []string{
			"soak", file, "--cluster", "sim", "--set", c.set, "--nemesis", "partition", "-w", "durability", "--run-time", "4s", "--runs", "1",
			"--seed", "1", "--store", t.TempDir(), "--name", "night",
		})
		if exit != c.exit || !strings.Contains(out, c.says) {
			t.Errorf("%s: exit %d\n%s", c.name, exit, out)
		}
	}
}

// The soak also shows the violation before it repeats the run, and shrinks it to the one fault.
func TestASoakFindsTheWritesThatASlowFailoverLoses(t *testing.T) {
	need.Full(t)
	t.Parallel()
	store := t.TempDir()
	out, exit, record := soaked(t, []string{
		"soak", standbyStore(t, true), "--cluster", "sim", "--nemesis", "partition,pause", "-w", "durability", "--run-time", "4s", "--runs", "1",
		"--rate", "20", "-c", "4", "--seed", "1", "--store", store, "--name", "night",
	})
	if exit != e2e.ExitInvalid || record.Runs[0].Outcome != reports.OutcomeInvalid || !record.Runs[0].Repeated || !strings.Contains(out, "Lost write after a network fault") {
		t.Fatalf("exit %d\n%s", exit, out)
	}
	entries, err := os.ReadFile(filepath.Join(store, "night", "ledger.jsonl"))
	lines := strings.Split(string(entries), "\n")
	first := slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, `"outcome":"invalid"`) })
	if err != nil || first < 0 || strings.Contains(lines[first], `"repeated"`) {
		t.Errorf("the violation was not recorded before its run was repeated (%v)", err)
	}
}

// The nodes of this store respond, but none is the leader.
func TestFaultsForTheLeaderHitSomeNodeIfThereIsNone(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file, store := standbyStore(t, true), t.TempDir()
	text, _ := os.ReadFile(file)
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), "value: .leader, term: .term", "value: .nobody", 1)), 0o644); err != nil {
		t.Fatal(err)
	}
	_, out := e2e.Output(t, "sim", file, "-w", "register", "--set", "mode=waits,after=1", "--nemesis", "scenario:failovers,pause,partition", "--time", "8s",
		"--rate", "20", "--seed", "1", "--store", store)
	ran, err := os.ReadFile(filepath.Join(store, "latest", history.RanFile))
	if err != nil || !strings.Contains(string(ran), "leader") || strings.Contains(string(ran), "# skipped") {
		t.Errorf("%v\n%s\n%s", err, ran, out)
	}
}
