package commands

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/cli/shell"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
)

// runsOfNight returns the runs of the soak with that name, and how many have a directory.
func runsOfNight(t *testing.T, store string) (runs []ledger.Run, kept int) {
	t.Helper()
	record, err := ledger.Read(filepath.Join(store, "night"))
	if err != nil {
		t.Fatal(err)
	}
	dirs, _ := filepath.Glob(filepath.Join(store, "night", "*", history.TestFile))
	return record.Runs, len(dirs)
}

func TestAPassingRunIsOnlyInTheLedger(t *testing.T) {
	need.Full(t)
	store, whole, kept := e2e.InProject(t, map[string]string{"f": "old"}), t.TempDir(), t.TempDir()
	night := func(store string, flags ...string) []string {
		return soakOf(store, append(flags, "--resume", "--name", "night", "--check", "echo x >t; rm t; test -s f", "--", "sh", "-ec", "echo new >t; sync t; mv t f")...)
	}
	e2e.Match(t, e2e.ExitValid, night(whole))
	e2e.Match(t, e2e.ExitUnknown, night(store, "--runs", "3"))
	e2e.Match(t, e2e.ExitValid, night(store, "--runs", "99"), " of the check")
	all, _ := runsOfNight(t, whole)
	runs, dirs := runsOfNight(t, store)
	if len(runs) != len(all) || dirs != 2 {
		t.Errorf("a resumed soak has %d of %d runs, and %d directories", len(runs), len(all), dirs)
	}
	command := strings.Replace(runs[len(runs)-1].Command, "rift sim", shell.Line([]string{built.Program(t, "rift"), "sim", "--store", store}), 1)
	out, err := exec.Command("sh", "-c", command).CombinedOutput()
	if faults := history.LoadRecords(filepath.Join(store, "latest")).Evidence; err != nil || len(faults) != 2 {
		t.Errorf("%s has %d faults (%v):\n%s", command, len(faults), err, out)
	}
	e2e.Match(t, e2e.ExitUnknown, night(kept, "--runs", "3", "--keep", "20"))
	if _, dirs := runsOfNight(t, kept); dirs != 3 {
		t.Errorf("--keep leaves %d of 3 directories", dirs)
	}
}

func TestTheRunsOfASlowStarterShareBoots(t *testing.T) {
	need.Full(t)
	python, store := need.Program(t, "/usr/bin/python3"), e2e.InProject(t, nil)
	out := e2e.Match(t, e2e.ExitValid, soakOf(store, "--name", "night", "--runs", "10", "--", python, "-c", "import json, threading; threading.Thread().start()"))
	runs, _ := runsOfNight(t, store)
	seeds := lists.Map(runs, func(r ledger.Run) int64 { return r.Seed })
	boots := lists.Map(seeds, func(seed int64) uint32 { return uint32(seed) }) // the low bits decide the boot
	if len(slices.Compact(boots)) != 2 || len(slices.Compact(seeds)) != 10 || strings.Contains(out, "from boot") {
		t.Errorf("the seeds are %x\n%s", seeds, out)
	}
}
