//go:build linux && amd64

package native

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"rift/harness/need"
	"rift/internal/base/sched"
)

const printedFile = "printed.txt"

// updatesScenario runs a command on a node, and saves what that prints. An update with an input
// cuts the node's power, starts it again, and overwrites its files.
func updatesScenario(ctx context.Context, command []string) {
	n := string(boot(ctx, "root", "n1")[0])
	must(AwaitUpdate(ctx, 0))
	ctx, cancel := context.WithCancel(ctx)
	followed := sched.Go(ctx, func() {
		if input, _ := AwaitUpdate(ctx, 1); len(input) > 0 {
			ctx := context.WithoutCancel(ctx)
			must(cutPower.call(ctx, n, none{}))
			must(wipeNode.call(ctx, n, none{}))
			must(startNode.call(ctx, n, none{}))
			must(execOnNode.call(ctx, n, execRequest{Command: []string{"sh", "-c", "rm -rf /tmp/* /dev/shm/*; echo x >/tmp/new; mkdir /rift/data/file"}}))
		}
	})
	printed, err := execOnNode.call(ctx, n, execRequest{Command: command})
	cancel()
	<-followed
	must(0, os.WriteFile(filepath.Join(RunDir, printedFile), fmt.Append(printed, err), 0o644))
}

func withUpdate(t *testing.T, j Job, u Update) Job {
	j.Dir, j.Updates = t.TempDir(), []Update{{}, u}
	return j
}

func newSnapshots(t *testing.T) *Snapshots {
	need.Asked(t, !raceDetector, "build without the race detector, with which a program cannot be saved")
	c := new(Snapshots)
	t.Cleanup(c.Close)
	return c
}

// same fails a test unless two runs have printed the same, and have made the same calls.
func same(t *testing.T, boot, restored Job) {
	t.Helper()
	want, got := strings.Split(printedBy(boot), "\n"), strings.Split(printedBy(restored), "\n")
	for i := range want {
		if i == len(got) || got[i] != want[i] {
			t.Fatalf("saved at %s\nfrom boot: %s\n restored: %s", restored.Updates[1].After, want[i], got[min(i, len(got)-1)])
		}
	}
	if difference := must(FirstDifference(boot.Dir, restored.Dir)); difference != "" {
		t.Fatalf("saved at %s: %s", restored.Updates[1].After, difference)
	}
}

func printedBy(j Job) string { return string(must(os.ReadFile(filepath.Join(j.Dir, printedFile)))) }

// detours saves a job at several times. From each, it takes a run with another seed and one with a
// fault, and then checks that the run without them is still the one from boot.
func detours(t *testing.T, j Job, times []time.Duration) {
	c, boot := newSnapshots(t), withUpdate(t, j, Update{After: time.Hour})
	output(t, boot)
	if printed := printedBy(boot); !strings.HasSuffix(printed, "<nil>") {
		t.Fatalf("from boot:\n%s", printed)
	}
	for i, at := range times {
		for k, u := range []Update{{After: at, Seed: int64(7 + i)}, {After: at, Input: []byte("fault")}, {After: at}} {
			var warnings strings.Builder
			branch := withUpdate(t, j, u)
			out, err := c.Run(t.Context(), branch, true, nil, &warnings)
			if err != nil || out.Restored != (i+k > 0) || c.failures > 0 {
				t.Fatalf("run %d at %s: restored: %t, %d failures: %v\n%s", k, at, out.Restored, c.failures, err, &warnings)
			}
			if u.Seed == 0 && u.Input == nil {
				same(t, boot, branch)
			}
		}
	}
}

func TestDetoursLeaveNoTrace(t *testing.T) {
	t.Parallel()
	state := must(filepath.Abs("testdata/state.py"))
	j := scenario(t, "updates", python, "-SB", state, programData)
	detours(t, j, []time.Duration{500 * time.Millisecond, 1500 * time.Millisecond, 2500 * time.Millisecond})
}

func TestDetoursWithRequestsInFlight(t *testing.T) {
	need.Full(t)
	t.Parallel()
	j := scenario(t, "updates", python, "-SB", must(filepath.Abs("testdata/inflight.py")), programData)
	detours(t, j, []time.Duration{50 * time.Millisecond, 105 * time.Millisecond})
}

func TestDetoursInTheMiddleOfAnyCall(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"processes", "unix", "files", "sockets"} {
		t.Run(name, func(t *testing.T) {
			need.Full(t)
			t.Parallel()
			j := scenario(t, "updates", python, "-SB", must(filepath.Abs("testdata/calls/"+name+".py")), programData)
			detours(t, j, []time.Duration{3 * time.Millisecond, 30 * time.Millisecond})
		})
	}
}

func TestABranchIsTheSameFromBoot(t *testing.T) {
	t.Parallel()
	j := scenario(t, "updates", "sh", "-c", "for i in 1 2 3; do sleep 1; date +%N; done")
	c, printed := newSnapshots(t), make(map[string]bool)
	for i, u := range []Update{{After: 1500 * time.Millisecond, Seed: 2}, {After: 2500 * time.Millisecond, Seed: 3}, {After: time.Second, Seed: 4}} {
		boot, restored := withUpdate(t, j, u), withUpdate(t, j, u)
		output(t, boot)
		if out := must(c.Run(t.Context(), restored, true, nil, os.Stderr)); out.Restored != (i > 0) {
			t.Errorf("run %d: restored: %t", i, out.Restored)
		}
		same(t, boot, restored)
		printed[printedBy(boot)] = true
	}
	if len(printed) != 3 {
		t.Errorf("three seeds gave only %d runs", len(printed))
	}
}

func TestOnlyUnusedSnapshotsAreFreed(t *testing.T) {
	t.Parallel()
	c := newSnapshots(t)
	restored := func(j Job) bool {
		return must(c.Run(t.Context(), withUpdate(t, j, Update{}), true, nil, os.Stderr)).Restored
	}
	used, unused := scenario(t, "updates", "echo", "used"), scenario(t, "updates", "echo", "unused")
	restored(used)
	restored(unused)
	since, supervisor := time.Now(), c.worlds[1].cmd
	restored(used)
	if c.FreeUnused(since); supervisor.ProcessState == nil {
		t.Error("the unused supervisor is still running")
	}
	if kept, stale := restored(used), restored(unused); !kept || stale {
		t.Errorf("the used snapshot was restored: %t, and the unused one: %t", kept, stale)
	}
}

func TestAWorldThatCannotBeSavedStartsFromBoot(t *testing.T) {
	t.Parallel()
	j, c := scenario(t, "updates", "echo", "ran"), newSnapshots(t)
	c.Limit = 1 << 20
	var warnings strings.Builder
	for range 3 {
		j = withUpdate(t, j, Update{})
		if out := must(c.Run(t.Context(), j, true, nil, &warnings)); out.Restored || len(c.worlds) > 0 {
			t.Errorf("restored: %t, with %d worlds", out.Restored, len(c.worlds))
		}
		if got := printedBy(j); got != "ran\n<nil>" {
			t.Errorf("got %q", got)
		}
	}
	if got := warnings.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "more than 1 MiB of memory") {
		t.Errorf("warnings:\n%s", got)
	}
}

func TestAPowerFailureIsNotDueBeforeTheNodeExists(t *testing.T) {
	s := supervisor{progress: progress{ready: true}}
	if s.Updates = []Update{{Outage: 1}}; s.updateIsDue() {
		t.Error("it is due")
	}
}
