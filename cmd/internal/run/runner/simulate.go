package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rift/checker"
	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/run/runspec"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/cli/plural"
	"rift/internal/cli/usage"
	"rift/reports/store"
)

// Simulate runs one simulated test and checks it. The run goes to completion unless early stops it.
func (r Runner) Simulate(ctx context.Context, s runspec.Spec, program *sim.Program, early sim.Early) (judge.Outcome, error) {
	fmt.Fprintf(r.Out, "seed %d\n", s.Test.Seed)
	began := time.Now()
	made, err := r.SimulateOnly(ctx, s, program, early)
	if err != nil && !errors.Is(err, harness.ErrInterrupted) {
		return judge.Outcome{}, err
	}
	if err := history.PointLatest(r.Store, made.Dir); err != nil {
		return judge.Outcome{}, err
	}
	fmt.Fprintf(r.Out, "directory %s\nworkload %q on system %q: %s, %s, %s planned; simulated %s in %.1f s\n", made.Dir, s.Test.Workload, s.Test.System,
		plural.Count(s.Test.Nodes, "node"), plural.Count(s.Test.Concurrency, "client"), plural.Count(made.Faults, "fault"),
		time.Duration(s.Test.Time), time.Since(began).Seconds())
	return r.judge(context.WithoutCancel(ctx), made.Dir, err != nil)
}

// Simulated is a simulated run that has not been checked yet.
type Simulated struct {
	Dir     string
	Command string // reruns it
	Faults  int    // planned
}

// SimulateOnly runs one simulated test without checking it.
func (r Runner) SimulateOnly(ctx context.Context, s runspec.Spec, program *sim.Program, early sim.Early) (made Simulated, err error) {
	if _, ok := s.System.(harness.Simulated); !ok {
		return made, usage.Errorf("%s cannot be simulated: it has no WebAssembly build", s.System.Name())
	}
	if err := harness.CheckStore(r.Store); err != nil {
		return made, err
	}
	s.Test.Started, s.Test.Cluster = time.Now(), history.Simulated
	if made.Dir, err = history.Create(r.Store, s.Test); err != nil {
		return made, err
	}
	release, err := store.Hold(made.Dir)
	if err != nil {
		return made, err
	}
	defer release()
	s.Test.Command = runspec.Command(s.Test, s.Program, filepath.Join(made.Dir, history.PlanTextFile))
	if err := runspec.KeepProgram(made.Dir, s.Program, &s.Test); err != nil {
		return made, err
	}
	made.Command = s.Test.Command
	made.Faults, err = simulateIn(ctx, s, sim.Spec{Program: program, Dir: made.Dir, Early: early})
	return made, err
}

// TrySimulated runs and checks a simulated test in a temporary directory.
func TrySimulated(ctx context.Context, s runspec.Spec, program *sim.Program) (*history.Run, checker.Report, error) {
	if _, ok := s.System.(harness.Simulated); !ok {
		return nil, checker.Report{}, usage.Errorf("%s cannot be simulated: it has no WebAssembly build", s.System.Name())
	}
	dir, err := os.MkdirTemp("", "rift-trial-")
	if err != nil {
		return nil, checker.Report{}, fmt.Errorf("create a temporary run directory: %w", err)
	}
	defer os.RemoveAll(dir)
	if err := os.Mkdir(filepath.Join(dir, history.NodesDir), 0o755); err != nil {
		return nil, checker.Report{}, err
	}
	s.Test.Cluster = history.Simulated
	if _, err := simulateIn(ctx, s, sim.Spec{Program: program, Dir: dir}); err != nil {
		return nil, checker.Report{}, err
	}
	run, err := history.Load(dir)
	if err != nil {
		return nil, checker.Report{}, err
	}
	return run, judge.Run(ctx, run, s.Workload), nil
}

// simulateIn runs a simulated test with the program and directory in world. It returns the number
// of planned faults.
func simulateIn(ctx context.Context, s runspec.Spec, world sim.Spec) (faults int, err error) {
	plan := s.Plan()
	if err := runspec.Write(world.Dir, s.Test, plan); err != nil {
		return len(plan.Faults), err
	}
	world.Test, world.Plan, world.Main, world.Final, world.System = s.Test, plan, s.Main(), s.Final(), s.System.(harness.Simulated)
	return len(plan.Faults), sim.Run(ctx, world)
}

// EarlyEnd stops a run at its first violation: immediately if a node's log shows a broken
// invariant, and soon after if the workload has an incremental checker.
func EarlyEnd(s runspec.Spec) sim.Early {
	early := sim.Early{Line: checker.NewGroupWatch(s.Test).Line}
	if check := judge.EarlyFor(s.Workload, s.Test); check != nil {
		early.History = func(h history.History) bool { return check(context.Background(), h).Verdict == checker.Invalid }
	}
	return early
}
