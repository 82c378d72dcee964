package replay

import (
	"context"
	"fmt"

	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/harness/judge"
	"rift/internal/harness/runner"
	"rift/internal/harness/runspec"
)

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

// Spec returns the run of a test on the build.
func (b *Build) Spec(t history.Test) (runspec.Spec, error) {
	t.Name, t.SystemFile = Name, b.SystemFile
	s, err := runspec.FromTest(t, b.Program)
	s.Origin, s.Replayed = b.Origin, true
	return s, err
}

// Try runs a test on the build. In the simulation, the outcome has no directory, and several tries
// may run at once.
func (b *Build) Try(ctx context.Context, r runner.Runner, t history.Test) (made judge.Outcome, err error) {
	if t.Cluster != history.Simulated {
		return b.Save(ctx, r, t)
	}
	s, err := b.Spec(t)
	if err == nil {
		made.Run, made.Report, err = r.TrySimulated(ctx, s, b.wasm)
	}
	if err != nil {
		return made, fmt.Errorf("seed %d: %w", t.Seed, err)
	}
	return made, nil
}

// Save runs a test on the build, and keeps its directory.
func (b *Build) Save(ctx context.Context, r runner.Runner, t history.Test) (judge.Outcome, error) {
	s, err := b.Spec(t)
	if err != nil {
		return judge.Outcome{}, err
	}
	if t.Cluster == history.Simulated {
		return quiet(r).Simulate(ctx, s, b.wasm, sim.Early{})
	}
	return quiet(r).Make(ctx, s)
}

// Repeat replays a run on the build, and keeps its directory. On real nodes, as is [AsPlanned] or
// [AsRan].
func (b *Build) Repeat(ctx context.Context, r runner.Runner, run *history.Run, as string) (judge.Outcome, error) {
	if run.Test.Cluster == history.Simulated {
		return b.Save(ctx, r, run.Test)
	}
	s, err := b.Spec(run.Test)
	if err != nil {
		return judge.Outcome{}, err
	}
	recorded := *run
	recorded.Test.Name, recorded.Test.SystemFile = Name, b.SystemFile
	if s, err = withFaults(s, &recorded, as); err != nil {
		return judge.Outcome{}, err
	}
	return quiet(r).Make(ctx, s)
}
