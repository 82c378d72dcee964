package soak

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/internal/search/change"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/shrinker"
	"rift/internal/search/trial"
	"rift/internal/search/trial/rerun"
	"rift/nemesis"
)

// A Subject is what a soak tests: a store or a command. It proposes runs and says what they show.
// It has no say in the verdict.
type Subject interface {
	// Build returns the files that the subject is made of, and any other facts that identify it.
	Build(context.Context) (files, facts []string)
	// Begin prepares the subject to continue the record of a soak.
	Begin(*Soak) (Plan, error)
	// Sources returns those that can start a run now.
	Sources() []Source
	// Again returns the run that repeats an unfinished one, or [ErrNoRun].
	Again(ledger.Run) (Run, error)
	// Owed returns a run that may show something that the record still lacks, or [ErrNoRun]. The
	// soak is past its limits, so there must be few of those.
	Owed(number int) (Run, error)
	// Examine reads a run that has ended, and may be called concurrently. The function that it
	// returns completes the run's entry, and may use the record.
	Examine(trial.Outcome) func(*ledger.Run)
}

// ErrNoRun means that a subject has no such run to propose.
var ErrNoRun = errors.New("no such run")

// A Plan is what a subject knows before the first run.
type Plan struct {
	Required, Sighted []string // see [ledger.Soak]
	// Trials are those that the subject has run to find that out.
	Trials []ledger.Trial
	// First has runs that repeat their failures. They take place whatever the soak's limits are.
	First []Run
	// Builds is nil unless the subject is a store whose failures can be tried on other builds.
	Builds   *change.Builds
	Rechecks []Recheck
	// RunOf returns the run of a recorded test. It is nil if Builds is.
	RunOf func(history.Test) (Run, error)
	// Program describes what the nodes run. Project is the directory of its source, or "" for the
	// current one.
	Program, Project string
	// Smaller is as in [shrinker.Options].
	Smaller func(*shrinker.Search)
}

// AddKinds adds some kinds of fault to a scope, with what they declare.
func AddKinds(scope *guarantee.Scope, names []string) {
	for _, name := range names {
		if k, err := nemesis.Find(name); err == nil && !slices.Contains(scope.Kinds, name) {
			scope.Kinds = append(scope.Kinds, name)
			scope.Faults = append(scope.Faults, guarantee.Kind{Name: name, Base: k.Base, Class: nemesis.ClassOf(name), Effects: k.Effects})
		}
	}
}

// A Source is a sequence of runs. A soak divides its time among the sources of its subject.
type Source struct {
	Name string
	// Share is its part of the time, relative to the others. With 0, it runs only if they cannot.
	Share int
	// If Members is not nil, its runs name their own sources, which are listed here.
	Members []string
	// Opening means that its next run is one that the soak opens with. Shrinking waits for those.
	Opening bool
	// Urgent means that its next run comes before all others, and before shrinking.
	Urgent bool
	// Next returns its next run, which gets a number in the soak.
	Next func(number int) (Run, error)
}

// Run describes a run that has yet to start.
type Run struct {
	Test       history.Test
	Program    string          // --bin
	Source     string          // see [ledger.Run]
	Turn       int             // likewise
	Deployment string          // likewise
	Style      string          // how its faults were picked; may be empty
	Faults     []string        // kinds that are planned
	States     int             // how many crash states it is meant to try
	Retry      ledger.Retry    // zero unless it repeats another run
	Recheck    string          // see [ledger.Run]
	Inherits   finding.Failure // see [finding.Inherit]
	// Unpromised is recorded before the run begins, since the soak may be killed while it runs.
	Unpromised faultclass.Set
	// PicksPoints means that some of its faults pick a crash point while it runs.
	PicksPoints bool
	HasSiblings bool // see [trial.Trial]
	Screen      bool // likewise
	// RepeatsLater means that a new violation is recorded at once, and the run is repeated when the
	// soak has time for that.
	RepeatsLater bool
	MustFinish   bool // the verdict needs it, even after the soak's time is up
	// Confirms lists the tests that have failed in a trial like this run.
	Confirms []string
	// Do, if not nil, runs it in place of [trial.Pool.Run]. It may run other trials first.
	Do func(context.Context, *trial.Pool, trial.Trial) (trial.Outcome, error)
}

// Line returns the run's command line, as far as it is known before the run has saved its build.
func (r Run) Line() rerun.Line {
	return rerun.Line{Test: r.Test, Program: r.Program, Build: rerun.BuildOf()}
}

// Entry returns the entry for the run, with a number, in the record of its soak.
func (r Run) Entry(number int) ledger.Run {
	t := r.Test
	if t.Workload == history.CommandWorkload {
		t.Workload, t.Nodes = t.System, 0
	}
	return ledger.Run{
		Number: number, Workload: t.Workload, Seed: t.Seed, Key: Key(t), Style: r.Style, Nodes: t.Nodes, Clients: t.Concurrency,
		Disk: t.Disk, Options: t.Options, Faults: r.Faults, States: r.States, Source: r.Source, Turn: r.Turn, Retry: r.Retry, Unpromised: r.Unpromised,
		Deployment: r.Deployment, Recheck: r.Recheck, Simulated: t.Cluster == history.Simulated,
	}
}

// Key returns the [ledger.Run.Key] of a test.
func Key(t history.Test) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(t.System+"\n"+t.Plan)))
}
