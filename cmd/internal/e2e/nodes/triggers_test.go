package nodes

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

// runTriggers runs a plan on one local node, and returns the exit code, the output and the run.
func runTriggers(t *testing.T, program, plan string) (code int, out string, run *history.Run) {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "triggers.plan")
	if err := os.WriteFile(file, []byte(plan), 0o644); err != nil {
		t.Fatal(err)
	}
	code, out, errOut := e2e.Rift(t, "run", "--bin", program, "--workload", "durability", "--cluster", "local", "--nodes", "1",
		"--time", "8s", "--rate", "100", "--plan", file, "--store", dir)
	return code, out + errOut, history.LoadRecords(filepath.Join(dir, "latest"))
}

func TestTriggersFireInEveryStageAndAgainInAReplay(t *testing.T) {
	need.Full(t)
	need.Root(t, "a cluster of real nodes")
	need.FUSE(t)
	node := built.Program(t, "node")
	plan := "after rename during start power one for 100ms\n" +
		"lane a at 1s after create during recovery kill one for 100ms\n" +
		"lane b at 3s before sync:*.wal during serving power one for 100ms\n"
	var first []history.CrashPoint
	for range 2 {
		code, out, run := runTriggers(t, node, plan)
		e2e.CheckKept(t, code, out, "")
		var points []history.CrashPoint
		for _, e := range run.Evidence {
			if e.Event != nil && e.Proven && !e.Event.Passed {
				points = append(points, e.Event.Point)
			}
		}
		if first == nil {
			first = points
		}
		tried := slices.DeleteFunc(run.Points, func(p history.PointCount) bool { return p.Tries() == 0 })
		if len(points) != 3 || len(tried) != 3 || !slices.Equal(points, first) {
			t.Fatalf("the faults of\n%s\nfell on %v, first on %v, and tried %v\n%s", plan, points, first, tried, out)
		}
		ran, err := os.ReadFile(filepath.Join(run.Dir, history.RanFile))
		if err != nil {
			t.Fatal(err)
		}
		plan = string(ran)
	}
}

func TestAStoreThatNeverStartsAfterACrashInItsFirstStart(t *testing.T) {
	need.Full(t)
	need.Root(t, "a cluster of real nodes")
	need.FUSE(t)
	program := filepath.Join(t.TempDir(), "careless")
	script := fmt.Sprintf(`#!/bin/sh
for data; do :; done
if [ -e "$data/unfinished" ]; then echo "error: half initialized"; exit 1; fi
touch "$data/unfinished" && rm "$data/unfinished"
exec %q "$@"
`, built.Program(t, "node"))
	if err := os.WriteFile(program, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	code, out, _ := runTriggers(t, program, "before unlink:unfinished during start kill one for 100ms")
	if code != e2e.ExitInvalid || !strings.Contains(out, "n1 cannot restart") {
		t.Errorf("a kill before the unlink: exit %d\n%s", code, out)
	}
	code, out, _ = runTriggers(t, program, "after unlink:unfinished during start kill one for 100ms")
	e2e.CheckKept(t, code, out, "")
}

func TestAStoreThatNeverStartsAnywayIsNoViolation(t *testing.T) {
	need.Full(t)
	need.Root(t, "a cluster of real nodes")
	need.FUSE(t)
	program := filepath.Join(t.TempDir(), "misconfigured")
	script := "#!/bin/sh\nfor data; do :; done\ntouch \"$data/lock\"\necho 'error: unknown option'\nexit 1\n"
	if err := os.WriteFile(program, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	code, out, _ := runTriggers(t, program, "after create during start kill one for 100ms")
	if code == e2e.ExitInvalid || !strings.Contains(out, "does not form without faults either") {
		t.Errorf("exit %d\n%s", code, out)
	}
}
