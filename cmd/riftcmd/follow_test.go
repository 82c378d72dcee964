package riftcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// runPath matches the path of a run directory or a regression case in a command.
var runPath = regexp.MustCompile(`\S*(store|regressions)/\S+`)

// follow runs some commands to their ends, and likewise all that those print. It returns them
// without their paths, and runs each of those forms once.
func (d desk) follow(commands ...string) (forms []string) {
	d.t.Helper()
	for i := 0; i < len(commands); i++ {
		form := strings.TrimPrefix(runPath.ReplaceAllString(commands[i], "DIR"), "bin/")
		if slices.Contains(forms, form) || !strings.Contains(form, " DIR") && !strings.HasSuffix(form, " .") {
			continue // a sentence may mention a command without its arguments
		}
		forms = append(forms, form)
		exit, out, _ := d.paste(commands[i], false)
		if exit != e2e.ExitValid && exit != e2e.ExitInvalid {
			d.t.Errorf("%s ends with exit code %d:\n%s", commands[i], exit, out)
		}
		commands = append(commands, commandsIn(inText, out)...)
	}
	return forms
}

// TestTheNextStepsLeadFromACrashToARegressionTest does whatever Rift suggests after a failure of an
// unmodified program, after its fix, and after the bug has come back.
func TestTheNextStepsLeadFromACrashToARegressionTest(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	need.Program(t, "gdb")
	d, source := newDesk(t), e2e.Read(t, e2e.Testdata("overflow.c"))
	compile := func(source string) {
		cc := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-g", "-pthread", "-o", filepath.Join(d.dir, "kv"), "-x", "c", "-")
		cc.Stdin = strings.NewReader(source)
		if out, err := cc.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	expectForms := func(got []string, want ...string) {
		t.Helper()
		for _, form := range want {
			if !slices.ContainsFunc(got, func(command string) bool { return strings.HasPrefix(command, "rift "+form) }) {
				t.Errorf("no command is rift %s, among %q", form, got)
			}
		}
	}
	compile(source)
	const system = "program: ./kv\nport: 8080\nnodes: 1\noperations: {look: {get: /, ok: [404]}}\n"
	if err := os.WriteFile(filepath.Join(d.dir, "kv.yaml"), []byte(system), 0o644); err != nil {
		t.Fatal(err)
	}
	_, out, _ := d.paste("bin/rift sim kv.yaml --time 1s --rate 40 --seed 1 --holds none", false)
	dir := runDir(t, out)
	page := e2e.Read(t, filepath.Join(d.dir, dir, history.ReportFile))
	expectForms(d.follow(commandsIn(inText, out)...), "replay", "shrink", "report", "adopt", "regress")
	expectForms(desk{t, filepath.Join(d.dir, dir)}.follow(commandsIn(inPage, page)...), "replay --stop-at", "replay --debug", "replay --branches", "check")

	compile(strings.Replace(source, "request <= 4", "request < 4", 1))
	if err := os.RemoveAll(filepath.Join(d.dir, "regressions")); err != nil {
		t.Fatal(err)
	}
	expectForms(d.follow("bin/rift replay "+dir), "replay DIR --bin", "adopt", "regress")
}
