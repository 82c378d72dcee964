package soaks

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/base/lists"
	"rift/internal/history/crashstate"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/guarantee"
	"rift/reports"
)

// pastePromise adds the first line that a soak has proposed to a system file.
func pastePromise(t *testing.T, out, file string) {
	t.Helper()
	_, rest, found := strings.Cut(out, "in its system file:\n")
	line, _, _ := strings.Cut(rest, "\n")
	text, err := os.ReadFile(file)
	text = regexp.MustCompile(`(?m)^durable:.*\n`).ReplaceAll(text, nil)
	if err = errors.Join(err, os.WriteFile(file, fmt.Appendln(text, line), 0o644)); err != nil || !found {
		t.Fatalf("%v\n%s", err, out)
	}
}

func TestAStoreThatPromisesLessHasAGreenNightWithTheSameTable(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "log", "sync-first")
	store := filepath.Dir(file)
	night := func(name string, want int) (string, *reports.Soak) {
		out, exit, record := soaked(t, []string{
			"soak", file, "--store", filepath.Join(store, name), "--name", "night", "--seed", "1", "--jobs", "1", "--runs", "1",
			"-w", "durability", "--nemesis", "power:one", "--run-time", "4s", "--rate", "60", "-c", "2",
		})
		c := guarantee.Find(record.Guarantees, guarantee.Durability, faultclass.Power)
		if exit != want || c.Result != guarantee.Violated || c.Unpromised != (want == e2e.ExitValid) {
			t.Fatalf("exit %d\n%s", exit, out)
		}
		return out, record
	}
	out, _ := night("first", e2e.ExitInvalid)
	pastePromise(t, e2e.Details(t, out), file)
	out, record := night("second", e2e.ExitValid)
	if retry := record.Runs[1]; !retry.Retry.Promised || !slices.Equal(retry.Faults, []string{"kill"}) {
		t.Errorf("the run was not repeated with kills:\n%s", out)
	}
	exit, out := e2e.Output(t, "report", filepath.Join(store, "first", "night"), filepath.Join(store, "second", "night"))
	if exit != e2e.ExitValid || !strings.Contains(out, "Findings in both") {
		t.Errorf("exit %d\n%s", exit, out)
	}
}

func TestACommandCanLeaveOutAClassOfFaults(t *testing.T) {
	need.Full(t)
	need.Machine(t, native.Able(t.Context()))
	t.Parallel()
	file := filepath.Join(t.TempDir(), "save.yaml")
	if err := os.WriteFile(file, []byte("command: echo blue >colour && echo saved\ncheck: grep -q blue colour || ! grep -q saved\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	night := func(wantExit int, want string, more ...string) string {
		out, exit, record := soaked(t, append([]string{"soak", file, "--store", t.TempDir(), "--name", "night", "--seed", "1"}, more...))
		if got := lists.Join(record.Guarantees, " ", func(c guarantee.Cell) string { return string(c.Result) }); exit != wantExit || got != want {
			t.Fatalf("exit %d with %s\n%s", exit, got, out)
		}
		return out
	}
	night(e2e.ExitValid, "held held untested untested", "--nemesis", "kill")
	pastePromise(t, e2e.Details(t, night(e2e.ExitInvalid, "held held violated held")), file)
	night(e2e.ExitValid, "held held untested held")
}

func TestRenamedCopiesGiveTheSameTable(t *testing.T) {
	need.Full(t)
	t.Parallel()
	file := e2e.CrashStore(t, "header", "none") // a simple engine, to keep both soaks short
	if err := os.WriteFile(file, []byte(strings.Replace(e2e.Read(t, file), ", delete: DELETE /$KEY", "", 1)), 0o644); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "rift")
	build := slices.Concat([]string{"build", "-ldflags=-s", "-o", program}, built.GoFlags(t), []string{"./testdata/copies"})
	if out, err := exec.CommandContext(t.Context(), "go", build...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	table := func(workload, kinds string) string {
		args := []string{"soak", file, "--cluster", "sim", "--store", t.TempDir(), "--name", "night", "--seed", "1", "--jobs", "1", "--runs", "12", "-w", workload, "--nemesis", kinds}
		args = append(args, "--rate", "50", "-c", "2")
		out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
		record := recordOf(t, args, string(out))
		if states := record.Enumeration.Counts(); err != nil || states.Tried() == 0 || states[crashstate.Unknown] > 0 {
			t.Fatalf("%v, with the crash states %v\n%s", err, states, out)
		}
		return lists.Join(record.Guarantees, "\n", func(c guarantee.Cell) string {
			return fmt.Sprint(c.Guarantee, " ", c.Faults, " ", c.Result)
		})
	}
	if want, got := table("durability", "kill,pause"), table("my-durability", "my-kill,my-pause"); got != want || !strings.Contains(got, "writes-survive crashes held") {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
