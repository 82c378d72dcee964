package main

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/reports"
)

func TestASoakEndsAtItsFirstFailureOrItsLimit(t *testing.T) {
	dir := t.TempDir()
	nodes := filepath.Join(dir, "run", "nodes")
	if err := errors.Join(os.MkdirAll(nodes, 0o755), os.WriteFile(filepath.Join(nodes, "n2.log"), []byte("mutant b is infected\n"), 0o644)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name    string
		outcome reports.SoakOutcome
		cpu     time.Duration
		over    bool
		blamed  []string
	}{
		{"valid", reports.OutcomeValid, 50 * time.Second, false, nil},
		{"invalid", reports.OutcomeInvalid, 59 * time.Second, true, []string{"b"}},
		{"invalid too late", reports.OutcomeInvalid, 61 * time.Second, true, nil},
		{"running", "", stallTime, false, nil},
		{"stalled", "", stallTime + time.Second, true, []string{"a", "b"}},
	} {
		w := watcher{search: search{On: []string{"a", "b"}, Limit: time.Minute}, dir: dir, seen: make(map[int]bool)}
		w.Infected = make(map[string]int)
		over := w.enough([]reports.SoakRun{{Number: 1, Dir: "run", Outcome: c.outcome}}, c.cpu)
		var blamed []string
		if w.Failure != nil {
			blamed = w.Failure.Infected
		}
		if over != c.over || !slices.Equal(blamed, c.blamed) {
			t.Errorf("%s: over is %t with the suspects %v, want %t and %v", c.name, over, blamed, c.over, c.blamed)
		}
	}
}

func TestASuspicionCatchesAMutant(t *testing.T) {
	w := watcher{search: search{On: []string{"a"}, Limit: time.Minute}, dir: t.TempDir(), seen: make(map[int]bool)}
	if !w.enough([]reports.SoakRun{{Number: 1, Dir: "run", Outcome: reports.OutcomeValid, Suspicions: []verdict.Suspicion{{}}}}, time.Second) || w.Failure == nil {
		t.Error("the soak continues after a suspicion")
	}
	for results, want := range map[string]bool{`{"verdict":"valid"}`: false, `{"verdict":"valid","suspicions":[{}]}`: true} {
		if err := os.WriteFile(filepath.Join(w.dir, "results.json"), []byte(results), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := hasSuspicion(w.dir); got != want {
			t.Errorf("%s: got %t", results, got)
		}
	}
}
