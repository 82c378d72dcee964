package riftcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/base/lists"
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
	file := crashStore(t, "log", "sync-first")
	store := filepath.Dir(file)
	night := func(name string, want int) (string, *reports.Soak) {
		out, exit, record := soaked(t, []string{
			"soak", file, "--store", filepath.Join(store, name), "--name", "night", "--seed", "1", "--jobs", "1", "--runs", "1",
			"-w", "durability", "--nemesis", "power:one", "--run-time", "4s", "--rate", "60", "-c", "2",
		})
		c := guarantee.Find(record.Guarantees, guarantee.Durability, faultclass.Power)
		if exit != want || c.Result != guarantee.Violated || c.Unpromised != (want == exitValid) {
			t.Fatalf("exit %d\n%s", exit, out)
		}
		return out, record
	}
	out, _ := night("first", exitInvalid)
	pastePromise(t, out, file)
	out, record := night("second", exitValid)
	if retry := record.Runs[1]; !retry.Retry.Promised || !slices.Equal(retry.Faults, []string{"kill"}) {
		t.Errorf("the run was not repeated with kills:\n%s", out)
	}
	exit, out := builtRift(t, "report", filepath.Join(store, "first", "night"), filepath.Join(store, "second", "night"))
	if exit != exitValid || !strings.Contains(out, "Findings in both") {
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
	night(exitValid, "held held untested untested", "--nemesis", "kill")
	pastePromise(t, night(exitInvalid, "held held violated held"), file)
	night(exitValid, "held held untested held")
}
