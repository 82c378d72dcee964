package search

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/cli/interrupt"
)

// SeedRuns is the worker's side of a search: it simulates each seed that it receives.
type SeedRuns struct {
	Options runspec.Options // of all runs
	// Workloads, unless it is empty, lists those that the seeds pick from.
	Workloads []string
	Schedule  string // order in which goroutines run
	KeepAll   bool   // keep all run directories, not only those of failures
	Runner    runner.Runner
	// Given reports whether the user set a flag, which then does not vary.
	Given func(flag string) bool
}

// Work reads seeds from in, one per line, runs them, and writes the results to out.
func (s SeedRuns) Work(ctx context.Context, in io.Reader, out io.Writer) error {
	program, err := runner.LoadProgram(ctx, s.Options.Engine, s.Options.Program)
	if err != nil {
		return err
	}
	defer program.Close(context.WithoutCancel(ctx))
	results := json.NewEncoder(out)
	for lines := bufio.NewScanner(in); ctx.Err() == nil && lines.Scan(); {
		seed, err := strconv.ParseInt(lines.Text(), 10, 64)
		if err != nil {
			return fmt.Errorf("read a seed: %w", err)
		}
		if err := results.Encode(s.run(ctx, program, seed)); err != nil {
			return fmt.Errorf("write a seed's result: %w", err)
		}
	}
	return nil
}

// run simulates one seed and checks its history.
func (s SeedRuns) run(ctx context.Context, program *sim.Program, seed int64) Result {
	began := time.Now()
	r := Result{Seed: seed, Instant: -1}
	err := s.fill(ctx, &r, program)
	if err != nil {
		r.Broke, r.Reason = []string{NotMade}, err.Error()
	}
	r.Wall = time.Since(began)
	return r
}

// repeatEvery says which valid seeds of unmodified programs run twice, to check that they repeat.
const repeatEvery = 20

// fill simulates r's seed and fills in r. It keeps the run directory, with a report, if the run
// fails or is interrupted.
func (s SeedRuns) fill(ctx context.Context, r *Result, program *sim.Program) error {
	spec, err := s.spec(r.Seed)
	if err != nil {
		return err
	}
	made, err := s.Runner.Quiet().SimulateOnly(ctx, spec, program, runner.EarlyEnd(spec))
	r.Dir, r.Command = made.Dir, made.Command
	if r.Interrupted = errors.Is(err, harness.ErrInterrupted); err != nil && !r.Interrupted {
		return err
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	run, err := history.Load(made.Dir)
	if err != nil {
		return err
	}
	report := judge.Run(context.WithoutCancel(ctx), run, spec.Workload)
	r.Take(run, report)
	if spec.Test.Engine == history.Native && !r.Interrupted && (r.Failed() || r.Seed%repeatEvery == 1) {
		if r.Difference, err = s.Runner.Quiet().Repeat(ctx, spec, run, report); err != nil {
			return err
		}
		r.Repeated = ctx.Err() == nil
	}
	ctx = context.WithoutCancel(ctx)
	if !r.Failed() && !r.Interrupted && r.Difference == "" && !s.KeepAll {
		r.Dir = ""
		return os.RemoveAll(made.Dir)
	}
	_, err = judge.Write(ctx, run, spec.Workload, r.Interrupted)
	return errors.Join(err, history.PointLatest(s.Runner.Store, made.Dir))
}

// spec is the run of a seed.
func (s SeedRuns) spec(seed int64) (runspec.Spec, error) {
	o := s.Options
	if o.Seed = seed; len(s.Workloads) > 0 {
		o.Workload = runspec.WorkloadOf(0, seed, s.Workloads)
	}
	if o.Engine == history.Native {
		o = o.DrawLoad(s.Given).Vary(func(flag string) bool {
			return s.Given(flag) || slices.Contains([]string{"concurrency", "rate", "spares"}, flag)
		}, true)
		return runspec.New(o.WithoutUnfit(s.Options.Set, history.Simulated))
	}
	spec, err := runspec.New(o.VaryWasm(seed, s.Given))
	spec.Test.Schedule = s.Schedule
	return spec, err
}
