package riftcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

// builtRift runs the rift that make has built, whose simulation is faster than this program's.
func builtRift(t *testing.T, args ...string) (code int, out string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), built.Program(t, "rift"), args...)
	printed, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(printed)
}

// The system node-etcd is checked against the model of etcd.
func TestRandomRequestsPassTheNodeAndCatchItsBugs(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for system, bugs := range map[string][]string{"node": {"", "dirty-abort", "sticky-lease", "watch-gap"}, "node-etcd": {"", "sticky-lease"}} {
		for _, bug := range bugs {
			args := []string{"sim", system, "-w", "random-requests", "-n", "3", "--nemesis", "kill:leader", "--time", "5s", "--rate", "200", "--seed", "1", "--store", t.TempDir()}
			if bug == "" {
				expect(t, exitValid, "VALID", args...)
			} else {
				expect(t, exitInvalid, "returned a wrong response", append(args, "--bug", bug)...)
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
	if code, out := builtRift(t, "sim", "--bug", "no-fsync", "-w", "set", "-n", "1", "--plan", plan, "--time", "2s", "--rate", "20", "--seed", "1", "--store", store); code != exitInvalid {
		t.Fatalf("exit code %d\n%s", code, out)
	}
	code, out := builtRift(t, "replay", dir, "--branches", "8")
	run, err := history.Load(dir)
	if code != exitInvalid || err != nil {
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
