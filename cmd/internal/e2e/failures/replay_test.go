package failures

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/search/regression"
)

// TestFromARunToATest replays, shrinks and adopts a failing run.
func TestFromARunToATest(t *testing.T) {
	need.Full(t)
	t.Parallel()
	wasm, store := built.Program(t, "node.wasm"), staleRead(t)
	dir := latest(t, store)
	code, out, errOut := e2e.Rift(t, "replay", "--bin", wasm, "--times", "2", "--store", store, dir)
	if code != e2e.ExitInvalid || !strings.Contains(out, "2 of 2 simulated replays were byte-identical") {
		t.Errorf("replay: exit %d, %s\n%s", code, errOut, out)
	}
	if text := e2e.Read(t, filepath.Join(dir, history.ReportFile)); !strings.Contains(text, "2 of 2 simulated replays") {
		t.Error("the report says nothing of the replays")
	}
	// it ends by itself
	code, out, errOut = e2e.Rift(t, "shrink", "--bin", wasm, "--store", store, "--seeds", "1", "--budget", "1h", dir)
	if code != e2e.ExitInvalid || !strings.Contains(out, "rift adopt ") || !strings.Contains(out, "rift replay ") {
		t.Fatalf("shrink: exit %d, %s\n%s", code, errOut, out)
	}
	small, err := history.Load(filepath.Join(store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(small.Test.Ops); n == 0 || n > 10 {
		t.Errorf("%d operations are left", n)
	}
	if again, err := history.ReadOps(strings.NewReader(e2e.Read(t, filepath.Join(small.Dir, history.OpsFile)))); err != nil || len(again) != len(small.Test.Ops) {
		t.Errorf("%s has %d operations: %v", history.OpsFile, len(again), err)
	}
	cases := t.TempDir()
	args := []string{"adopt", "--bin", wasm, "--into", cases, "--as", "stale", small.Dir}
	if code, out, errOut := e2e.Rift(t, args...); code != e2e.ExitValid {
		t.Fatalf("adopt: exit %d, %s\n%s", code, errOut, out)
	}
	r, err := regression.Read(filepath.Join(cases, "stale.json"))
	if err != nil || r.Violation != (history.Violation{Checker: "linearizable", Anomaly: "stale-read"}) || len(r.Test.Ops) != len(small.Test.Ops) {
		t.Errorf("the case is %+v: %v", r, err)
	}
	if code, _, errOut := e2e.Rift(t, args...); code != e2e.ExitUsage || !strings.Contains(errOut, "already exists") {
		t.Errorf("adopting twice: exit %d, %s", code, errOut)
	}
	e2e.ExpectIn(t, t.TempDir(), e2e.ExitFailed, "expected no violation", "adopt", "--bin", wasm, "--into", cases, "--as", "mended", "--mended", small.Dir)
}

// TestReplaySaysWhereASimulationParts changes one byte of the recorded history.
func TestReplaySaysWhereASimulationParts(t *testing.T) {
	need.Full(t)
	t.Parallel()
	wasm, store := built.Program(t, "node.wasm"), staleRead(t)
	dir := latest(t, store)
	path := filepath.Join(dir, history.HistoryFile)
	lines := strings.SplitAfter(e2e.Read(t, path), "\n")
	lines[6] = strings.Replace(lines[6], `"time":`, `"time":1`, 1)
	if err := os.WriteFile(path, []byte(strings.Join(lines, "")), 0o644); err != nil {
		t.Fatal(err)
	}
	code, _, errOut := e2e.Rift(t, "replay", "--bin", wasm, "--store", store, dir)
	if code != e2e.ExitFailed || !strings.Contains(errOut, history.HistoryFile) || !strings.Contains(errOut, "first differ at line 7 of") {
		t.Errorf("exit %d, %s", code, errOut)
	}
}

// TestRunsThatCannotBeReplayed tries damaged, foreign and hostile run directories. Each command
// must name the file and the problem.
func TestRunsThatCannotBeReplayed(t *testing.T) {
	const history1 = `{"index":0,"time":1,"process":0,"type":"invoke","f":"read","key":"r0"}` + "\n"
	const test = `{"system":"node","workload":"register","cluster":"sim","nodes":3,"concurrency":3,"rate":10,"time":"1s","op_timeout":"1s","seed":1`
	for name, tc := range map[string]struct {
		files   map[string]string
		mention string
	}{
		"empty":        {nil, history.HistoryFile},
		"no test":      {map[string]string{history.HistoryFile: history1}, "test.json is missing"},
		"damaged test": {map[string]string{history.HistoryFile: history1, history.TestFile: test}, "test.json: unexpected end of JSON input"},
		"other system": {map[string]string{history.HistoryFile: history1, history.TestFile: `{"system":"nod","workload":"register"}`}, `invalid --system "nod"`},
		"no nodes":     {map[string]string{history.HistoryFile: history1, history.TestFile: strings.Replace(test, `"nodes":3`, `"nodes":-1`, 1) + "}"}, "invalid --nodes -1: must be 1 to 9"},
		"bad plan":     {map[string]string{history.HistoryFile: history1, history.TestFile: test + `,"plan":"at 1s kil for 1s"}`}, `invalid fault "kil"`},
		"bad client":   {map[string]string{history.HistoryFile: history1, history.TestFile: test + `,"ops":[{"client":7,"at":"0s","f":"read"}]}`}, "uses client 7"},
		"bad function": {map[string]string{history.HistoryFile: history1, history.TestFile: test + `,"ops":[{"client":0,"at":"0s","f":"explode"}]}`}, `"explode"`},
		"option":       {map[string]string{history.HistoryFile: history1, history.TestFile: test + `,"options":{"x":"y"}}`}, `invalid --set "x"`},
	} {
		dir := t.TempDir()
		for file, text := range tc.files {
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		for _, command := range []string{"replay", "shrink", "adopt"} {
			code, _, errOut := e2e.Rift(t, command, dir)
			if code != e2e.ExitUsage || !strings.Contains(errOut, tc.mention) {
				t.Errorf("%s, %s: exit %d, %q, want %q", command, name, code, errOut, tc.mention)
			}
		}
	}
}

func TestNothingToShrink(t *testing.T) {
	dir := t.TempDir()
	for file, text := range map[string]string{
		history.HistoryFile: `{"index":0,"time":1,"process":0,"type":"invoke","f":"read","key":"r0"}` + "\n" +
			`{"index":1,"time":2,"process":0,"type":"ok","f":"read","key":"r0","value":null}` + "\n",
		history.TestFile: `{"system":"node","workload":"register","cluster":"local","nodes":3,"concurrency":3,"rate":10,"time":"1s","op_timeout":"1s","seed":1}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for command, mention := range map[string]string{
		"shrink": "has no violation", "adopt": "this one ran on local", "shrink --seeds 0": "--seeds", "shrink --budget 0s": "--budget",
		"shrink --trials 0": "--tries", "replay --times 0": "--times", "replay --as it": "--as",
	} {
		code, _, errOut := e2e.Rift(t, append(strings.Fields(command), dir)...)
		if code != e2e.ExitUsage || !strings.Contains(errOut, mention) {
			t.Errorf("%s: exit %d, %q, want %q", command, code, errOut, mention)
		}
	}
}
