package nodes

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
)

// templateFile returns a system file whose test template has commands with some names and scripts.
func templateFile(t *testing.T, commands ...string) string {
	t.Helper()
	var files []string
	for pair := range slices.Chunk(commands, 2) {
		files = append(files, "suite/bank/"+pair[0], "#!/bin/sh\n"+pair[1]+"\n")
	}
	return bankFile(t, oneBank+"templates: suite\n", files...)
}

// commandsOf returns the commands of a run.
func commandsOf(t *testing.T, dir string) []history.Operation {
	t.Helper()
	h, _, err := history.ReadFile(filepath.Join(dir, history.HistoryFile))
	if err != nil {
		t.Fatal(err)
	}
	all, err := h.Operations()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestCommandsRunAsTheirPrefixesSay(t *testing.T) {
	need.Full(t)
	t.Parallel()
	const work = "sleep 0.2"
	file := templateFile(t, "first_a", work, "parallel_driver_b", work, "serial_driver_c", work, "anytime_d", work, "finally_e", work, "helper_f", "exit 1")
	all := commandsOf(t, runOwn(t, "sim", file, e2e.ExitValid, "exited with 0", "--time", "20s"))
	met := make(map[[2]string]bool) // pairs that ran at the same time
	for i, a := range all {
		for _, b := range all[:i] {
			if a.Invoked < b.Completed && b.Invoked < a.Completed {
				met[[2]string{min(a.F, b.F), max(a.F, b.F)}] = true
			}
		}
	}
	allowed := [][2]string{{"parallel_driver_b", "parallel_driver_b"}, {"anytime_d", "parallel_driver_b"}, {"anytime_d", "serial_driver_c"}}
	if len(met) != len(allowed) || slices.ContainsFunc(allowed, func(pair [2]string) bool { return !met[pair] }) {
		t.Errorf("these commands overlapped: %v; want %v", met, allowed)
	}
	if first, last := all[0].F, all[len(all)-1].F; first != "first_a" || last != "finally_e" {
		t.Errorf("the run began with %s, and ended with %s", first, last)
	}
}

func TestAnEventuallyCommandStopsTheOthers(t *testing.T) {
	need.Full(t)
	t.Parallel()
	all := commandsOf(t, runOwn(t, "sim", templateFile(t, "singleton_driver_a", "sleep 1000", "eventually_b", "true"), e2e.ExitValid, "exited with 0"))
	if len(all) != 2 || all[0].Type != history.Info || all[1].F != "eventually_b" || all[1].Completed > time.Minute {
		t.Errorf("got %+v", all)
	}
}

func TestCommandsDecideTheVerdict(t *testing.T) {
	need.Full(t)
	t.Parallel()
	const assertion = `echo '{"antithesis_assert":{"assert_type":"always","condition":false,"hit":true,"message":"money is conserved"}}' >`
	for name, c := range map[string]struct {
		script string
		code   int
		says   string
	}{
		"an exit code":   {"echo the sum is wrong; exit 1", e2e.ExitInvalid, "the sum is wrong"},
		"an SDK":         {assertion + `"$ANTITHESIS_SDK_LOCAL_OUTPUT"`, e2e.ExitInvalid, "money is conserved"},
		"no SDK":         {assertion + `>"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"`, e2e.ExitInvalid, "money is conserved"},
		"a crash":        {`python3 -c 'raise ImportError("advice\n" * 30 + "no such module")'`, e2e.ExitUnknown, "no such module"},
		"a missing tool": {"no-such-tool", e2e.ExitUnknown, "error of the test"},
	} {
		for _, command := range []string{"sim", "run"} {
			t.Run(name+" in "+command, func(t *testing.T) {
				t.Parallel()
				runOwn(t, command, templateFile(t, "singleton_driver_a", c.script), c.code, c.says)
			})
		}
	}
	runOwn(t, "sim", templateFile(t, "singleton_driver_a", "sleep 1000"), e2e.ExitFailed, "still running")
	runOwn(t, "sim", templateFile(t, "first_a", "echo no schema; exit 1", "anytime_b", "true"), e2e.ExitFailed, "no schema")
	runOwn(t, "sim", templateFile(t, "finally_a", "true"), e2e.ExitFailed, "no test commands")
}

func TestACommandPausesTheFaults(t *testing.T) {
	need.Full(t)
	t.Parallel()
	suite := templateFile(t, "singleton_driver_a", `sleep 2; "$ANTITHESIS_STOP_FAULTS" 5; sleep 10`)
	plan := e2e.File(t, "p.plan", "at 1s pause n1 for 3s\nat 5s pause n1 for 1s\nat 9s pause n1 for 1s\n")
	var got []string
	for _, e := range history.LoadRecords(runOwn(t, "sim", suite, e2e.ExitValid, "exited with 0", "--plan", plan, "--time", "12s")).Evidence {
		if e.Proven {
			got = append(got, string(e.Step)+" "+e.Time.Truncate(time.Second).String())
		}
	}
	if want := "inject 1s, heal 2s, inject 9s, heal 10s"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}
