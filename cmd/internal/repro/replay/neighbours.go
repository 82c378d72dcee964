package replay

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"rift/checker"
	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/harness/sim"
	"rift/nemesis"
	"rift/reports"
)

// Any change to a program changes its timing, so its old seed may miss a bug that is still there.
// The neighbours of a run have the same faults, but other timing.

// Pattern returns a run's test with its faults as a plan, from which [Neighbour] derives others.
func Pattern(run *history.Run) (history.Test, error) {
	t := run.Test
	if t.Plan != "" {
		return t, nil
	}
	c := shrink.Case{Faults: runspec.PlannedFaults(run), Time: time.Duration(t.Time)}
	byEvents, err := ByEvents(run)
	if byEvents != nil && !t.OnWasm() {
		c.Faults, c.Time = byEvents, Length(run)
	}
	t.Nemesis, t.Swarm, t.Plan, t.Time = nil, false, nemesis.Text(c.Faults), history.Duration(c.Time)
	return t, err
}

// Neighbour returns the nth variation of a simulated test, from 1. Each has a seed of its own.
// Every second one also has its faults up to half a second later, under the workload's own load,
// and holds threads anywhere in the named functions. So it does not rely on exact times, counts or
// addresses.
func Neighbour(t history.Test, n int) (history.Test, error) {
	const maxDelay, minClients = 500, 4 // milliseconds
	faults, err := nemesis.Expand(t.Plan, t.Seed, time.Duration(t.Time))
	if t.Seed += int64(n); n%2 == 1 || err != nil {
		return t, err
	}
	delay := history.Duration(time.Duration(1+history.Rand(t.Seed, "neighbour").IntN(maxDelay)) * time.Millisecond)
	for i, f := range faults {
		if !f.Trigger.AtStart() {
			faults[i].At += delay
		}
	}
	if t.Plan, t.Time = nemesis.Text(faults), t.Time+delay; t.Ops != nil {
		t.Ops, t.Concurrency, t.Time = nil, max(t.Concurrency, minClients), t.Time+history.Duration(time.Second)
	}
	t.Holds = slices.Clone(t.Holds)
	for i, place := range t.Holds {
		t.Holds[i], _, _ = strings.Cut(place, "+0x")
	}
	return t, nil
}

// A Build is a version of the system under test.
type Build struct {
	SystemFile string // empty for a built-in system
	Program    string // in place of the system's own; may be empty
	Origin     runspec.Origin
	wasm       *sim.Program
}

// Load prepares a build for the simulation of a test. Close must be called.
func (b *Build) Load(ctx context.Context, t history.Test) (err error) {
	if t.Cluster == history.Simulated {
		b.wasm, err = runner.LoadProgram(ctx, t.Engine, b.Program)
	}
	return err
}

// Close releases what Load has prepared.
func (b *Build) Close(ctx context.Context) { b.wasm.Close(context.WithoutCancel(ctx)) }

// spec returns the run of a test on the build.
func (b *Build) spec(t history.Test) (runspec.Spec, error) {
	t.Name, t.SystemFile = Name, b.SystemFile
	s, err := runspec.FromTest(t, b.Program)
	s.Origin, s.Replayed = b.Origin, true
	return s, err
}

// Neighbours simulates the neighbours of a test.
type Neighbours struct {
	Runner runner.Runner
	Test   history.Test
}

// Try simulates some neighbours on a build, one on each processor, and returns their outcomes in
// order. first is the number of the first. The outcomes have no directories.
func (n Neighbours) Try(ctx context.Context, b *Build, first, count int) ([]judge.Outcome, error) {
	outcomes := make([]judge.Outcome, count)
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(runtime.GOMAXPROCS(0))
	for i := range count {
		all.Go(func() error {
			s, err := n.spec(b, first+i)
			if err == nil {
				outcomes[i].Run, outcomes[i].Report, err = n.Runner.TrySimulated(ctx, s, b.wasm)
			}
			if err != nil {
				return fmt.Errorf("seed %d: %w", n.Test.Seed+int64(first+i), err)
			}
			return nil
		})
	}
	return outcomes, all.Wait()
}

// Save simulates a neighbour on a build again, and keeps its directory.
func (n Neighbours) Save(ctx context.Context, b *Build, number int) (judge.Outcome, error) {
	s, err := n.spec(b, number)
	if err != nil {
		return judge.Outcome{}, err
	}
	return quiet(n.Runner).Simulate(ctx, s, b.wasm, sim.Early{})
}

func (n Neighbours) spec(b *Build, number int) (runspec.Spec, error) {
	t, err := Neighbour(n.Test, number)
	if err != nil {
		return runspec.Spec{}, err
	}
	return b.spec(t)
}

// A Result says what a try shows about some symptoms.
type Result int

// The results of a try.
const (
	Inconclusive Result = iota // a checker that had found one of them has no verdict
	Passed
	Failed          // it has one of them
	FailedOtherwise // it has only other violations
)

// Classify returns what a report shows about some symptoms. A shrunk run has too few operations for
// a valid verdict, so only the checkers that had found the symptoms count.
func Classify(report checker.Report, wanted []reports.Symptom) Result {
	for _, s := range reports.Symptoms(report) {
		if slices.ContainsFunc(wanted, s.Like) {
			return Failed
		}
	}
	if report.Verdict == checker.Invalid {
		return FailedOtherwise
	}
	for _, s := range wanted {
		if !slices.ContainsFunc(report.Results, func(r checker.Result) bool { return r.Checker == s.Checker && r.Verdict == checker.Valid }) {
			return Inconclusive
		}
	}
	return Passed
}
