package soaks

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/reports"
)

// gate runs a gate with the seed 1, checks its exit code, and returns its output.
func gate(t *testing.T, store string, want int, flags ...string) string {
	t.Helper()
	code, out, errOut := e2e.Rift(t, append([]string{"soak", "--gate", "--name", "chaos", "--seed", "1", "--store", store}, flags...)...)
	if code != want {
		t.Fatalf("%v: exit code %d, want %d\n%s%s", flags, code, want, out, errOut)
	}
	return out
}

func TestTheGateIncludesTheRunBeforeItOnce(t *testing.T) {
	t.Parallel()
	store := t.TempDir()
	if code, out, errOut := e2e.Rift(t, "sim", "--name", "chaos", "--seed", "1", "-n", "3", "--nemesis", "power,partition", "--time", "10s", "--store", store); code != e2e.ExitValid {
		t.Fatal(out, errOut)
	}
	page := filepath.Join(store, "latest", history.ReportFile)
	before := e2e.Read(t, page)
	e2e.InOrder(t, gate(t, store, e2e.ExitValid, "--runs", "2", "--engine", "wasm"), `3 runs`, `chaos/soak.html`, `VALID`)
	e2e.InOrder(t, e2e.Read(t, filepath.Join(store, "chaos", "soak.md")), `Left out: .*node-etcd.*--engine wasm.*Real nodes`, `<details>`)
	if e2e.Read(t, page) != before {
		t.Error("store/latest is no longer the first run")
	}
	if out := gate(t, store, e2e.ExitUnknown, "--runs", "1", "--engine", "wasm", "--rate", "1"); !strings.Contains(out, "No run has a verdict") {
		t.Errorf("the next gate has counted the run again:\n%s", out)
	}
}

func TestTheGateStopsABadChangeAndRepeatsItsFailure(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for _, bugs := range []string{"no-fsync", "watch-gap,lease-leak"} {
		store := t.TempDir()
		latest := func() string { return e2e.Read(t, filepath.Join(store, "latest", history.HistoryFile)) }
		// With several jobs, a later run may fail sooner, and be listed first.
		gate(t, store, e2e.ExitInvalid, "--bug", bugs, "--jobs", "3")
		first := latest()
		out := gate(t, store, e2e.ExitInvalid, "--bug", bugs, "--jobs", "1")
		record, err := reports.ReadSoak(filepath.Join(store, "chaos"))
		if err != nil || latest() != first || record.Counts.Invalid != 1 || record.Runs[len(record.Runs)-1].Outcome != reports.OutcomeInvalid {
			t.Fatalf("%s: with one job, the gate does not end with the same failure: %v", bugs, err)
		}
		args := strings.Fields(regexp.MustCompile(`reproduce +\S+ (.*)`).FindStringSubmatch(out)[1])
		if code, _, errOut := e2e.Rift(t, append(args, "--store", store)...); code != e2e.ExitInvalid || latest() != first {
			t.Errorf("%v: exit code %d, or another history\n%s", args, code, errOut)
		}
	}
}

func TestTheGateStopsAtARunThatExceedsItsTime(t *testing.T) {
	t.Parallel()
	out := gate(t, t.TempDir(), e2e.ExitFailed, "--engine", "wasm", "--jobs", "1", "--run-time", "1ms", "--give-up", "1ms")
	e2e.InOrder(t, out, `endless loop`, `rift\S* sim `, `UNKNOWN`)
}

// The node's disk fails while it elects itself, or while it reads its log to apply that.
func TestANodeThatExitsAtADiskErrorBreaksNoInvariant(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for _, fault := range []string{"disk-full all", "disk-error all op=read share=1"} {
		plan := filepath.Join(t.TempDir(), "plan")
		if err := os.WriteFile(plan, []byte("at 2s every 6s kill all for 100ms\nat 2400ms every 6s "+fault+" for 1500ms\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		e2e.ExpectIn(t, t.TempDir(), e2e.ExitValid, "VALID", "sim", "--plan", plan, "--nodes", "1", "--time", "24s", "--rate", "30", "--seeds", "1..12")
	}
}

func TestTheGateRefusesWhatWouldChangeItsTests(t *testing.T) {
	for args, want := range map[string]string{
		"--time 1m": "--gate and --time", "--resume": "--gate and --resume", "etcd": "takes no system", "-- true": "takes no system",
		"--cluster local": "takes no system", "--engine wasm --bug no-fsink": `did you mean "no-fsync"`,
	} {
		code, _, errOut := e2e.Rift(t, append([]string{"soak", "--gate", "--store", t.TempDir()}, strings.Fields(args)...)...)
		if code != e2e.ExitUsage || !strings.Contains(errOut, want) {
			t.Errorf("%s: exit code %d, %q", args, code, errOut)
		}
	}
}

func TestASoakOfTheNodeStartsNoSimulationBesideRealNodes(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	store := t.TempDir()
	soak := func(limit time.Duration) *reports.Soak {
		code, out, errOut := e2e.Rift(t, "soak", "--resume", "--name", "night", "--seed", "1", "--jobs", "2", "--time", limit.String(), "--store", store)
		record, err := reports.ReadSoak(filepath.Join(store, "night"))
		if err != nil || code != e2e.ExitValid && code != e2e.ExitUnknown {
			t.Fatalf("exit code %d, %v\n%s%s", code, err, out, errOut)
		}
		return record
	}
	record := soak(time.Second) // the first run finishes anyway
	record = soak(time.Duration(record.Worked) + 5*time.Second)
	var realUntil time.Time
	for _, r := range record.Runs {
		if r.Started.Before(realUntil) {
			t.Errorf("run %d began beside real nodes", r.Number)
		}
		if !r.Simulated {
			realUntil = r.Started.Add(time.Duration(r.Took))
		}
	}
	if record.Runs[0].Simulated || record.Turns["simulation"] == 0 {
		t.Errorf("the runs are of only one kind: %v", record.Turns)
	}
}

// Each recipe gets its first runs instead of its time.
func TestEveryRecipeFailsAStoreThatNeverSyncs(t *testing.T) {
	need.Full(t)
	t.Parallel()
	recipes := regexp.MustCompile(`(?m)^ +(?:- |sudo )?rift (run|sim|soak) [^-]\S+ (.*)`).FindAllStringSubmatch(
		e2e.Read(t, filepath.Join(e2e.Repository, "docs/guides/ci.md"))+e2e.Read(t, filepath.Join(e2e.Repository, ".github/actions/soak/action.yml"))+e2e.Read(t, filepath.Join(e2e.Repository, "cmd/internal/setup/starter/workflow.go")), -1)
	if len(recipes) < 4 {
		t.Fatalf("found only %q", recipes)
	}
	limits, tried := regexp.MustCompile(`--(name|store|time|known|disk-budget) ("[^"]*"|\S+)|--resume|#.*|"\$\{flags\S+|\$\{?BASE\S*`), make(map[string]bool)
	for _, recipe := range recipes {
		args := append([]string{recipe[1], "kv.yaml", "--runs", "2", "--seed", "1"}, strings.Fields(limits.ReplaceAllString(recipe[2], ""))...)
		if line := strings.Join(args, " "); !tried[line] {
			tried[line] = true
			dir := filepath.Dir(e2e.CrashStore(t, "log", "none"))
			e2e.Rebuild(t, filepath.Join(dir, "kv"), `if (!makes("sync-first") && !makes("one-sync")) flush(tail);`, "")
			e2e.ExpectUntil(t, dir, e2e.ExitInvalid, "after a power failure", args...)
		}
	}
}
