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

func TestRandomRequestsPassTheNodeAndCatchItsBugs(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for bug, want := range map[string]int{"": exitValid, "dirty-abort": exitInvalid, "sticky-lease": exitInvalid, "watch-gap": exitInvalid} {
		args := []string{"sim", "-w", "random-requests", "-n", "3", "--nemesis", "kill:leader", "--time", "5s", "--rate", "200", "--seed", "1", "--store", t.TempDir()}
		if bug != "" {
			args = append(args, "--bug", bug)
		}
		if code, out := builtRift(t, args...); code != want || bug != "" && !strings.Contains(out, "returned a wrong response") {
			t.Errorf("bug %q: exit code %d\n%s", bug, code, out)
		}
	}
}

func TestEtcdsModelPassesTheNodeAndCatchesItsBugs(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for bug, want := range map[string]int{"": exitValid, "sticky-lease": exitInvalid} {
		args := []string{"sim", "node-etcd", "-w", "random-requests", "-n", "3", "--nemesis", "kill:leader", "--time", "5s", "--rate", "200", "--seed", "1", "--store", t.TempDir()}
		if bug != "" {
			args = append(args, "--bug", bug)
		}
		if code, out := builtRift(t, args...); code != want || bug != "" && !strings.Contains(out, "returned a wrong response") {
			t.Errorf("bug %q: exit code %d\n%s", bug, code, out)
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
