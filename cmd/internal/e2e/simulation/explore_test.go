package simulation

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
)

// The system node-etcd is checked against the model of etcd.
func TestRandomRequestsPassTheNodeAndCatchItsBugs(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for system, bugs := range map[string][]string{"node": {"", "dirty-abort", "sticky-lease", "watch-gap"}, "node-etcd": {"", "sticky-lease"}} {
		for _, bug := range bugs {
			args := []string{"sim", system, "-w", "random-requests", "-n", "3", "--nemesis", "kill:leader", "--time", "5s", "--rate", "200", "--seed", "1", "--store", t.TempDir()}
			if bug == "" {
				e2e.Expect(t, e2e.ExitValid, "VALID", args...)
			} else {
				e2e.Expect(t, e2e.ExitInvalid, "returned a wrong response", append(args, "--bug", bug)...)
			}
		}
	}
}

// The nodes acknowledge writes that are not durable, so the power failure decides the run.
func TestBranchesFindTheDecisiveFault(t *testing.T) {
	need.Full(t)
	t.Parallel()
	store := t.TempDir()
	plan, dir := filepath.Join(store, "power.plan"), filepath.Join(store, "latest")
	if err := os.WriteFile(plan, []byte("at 300ms pause one for 100ms\nat 1s power all for 100ms\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if code, out := e2e.Output(t, "sim", "--bug", "no-fsync", "-w", "set", "-n", "1", "--plan", plan, "--time", "2s", "--rate", "20", "--seed", "1", "--store", store); code != e2e.ExitInvalid {
		t.Fatalf("exit code %d\n%s", code, out)
	}
	code, out := e2e.Output(t, "replay", dir, "--branches", "8")
	run, err := history.Load(dir)
	if code != e2e.ExitInvalid || err != nil {
		t.Fatalf("exit code %d, error %v\n%s", code, err, out)
	}
	power, i := run.Evidence[2], run.Branches.Decided()
	if power.Kind != "power" || i == 0 || i == len(run.Branches) ||
		time.Duration(run.Branches[i-1].At) > power.Time || time.Duration(run.Branches[i].At) < power.Time {
		t.Fatalf("%s came at %s, but:\n%s", power.Kind, power.Time, out)
	}
	report, err := os.ReadFile(filepath.Join(dir, history.ReportFile))
	if _, section, _ := strings.Cut(string(report), `id="decision"`); err != nil || !strings.Contains(strings.Split(section, "</section>")[0], "cut the power") {
		t.Errorf("the report does not mark the power failure: %v", err)
	}
}
