package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/cli/interrupt"
	"rift/internal/cli/plural"
	"rift/internal/cli/usage"
	"rift/internal/harness/judge"
	"rift/internal/harness/runspec"
	"rift/reports/store"
)

// Simulate runs one simulated test and checks it. The run goes to completion unless early stops it.
func (r Runner) Simulate(ctx context.Context, s runspec.Spec, program *sim.Program, early sim.Early) (judge.Outcome, error) {
	fmt.Fprintf(r.Out, "seed %d\n", s.Test.Seed)
	began := time.Now()
	made, err := r.SimulateOnly(ctx, s, program, early)
	if err != nil && !errors.Is(err, harness.ErrInterrupted) {
		if made.Dir != "" {
			err = r.reportFailure(ctx, made.Dir, err)
		}
		return judge.Outcome{Dir: made.Dir}, err
	}
	if err := r.pointLatest(made.Dir); err != nil {
		return judge.Outcome{}, err
	}
	fmt.Fprintf(r.Out, "directory %s\nworkload %q on system %q: %s, %s, %s planned; simulated %s in %.1f s\n", made.Dir, s.Test.Workload, s.Test.System,
		plural.Count(s.Test.Nodes, "node"), plural.Count(s.Test.Concurrency, "client"), plural.Count(made.Faults, "fault"),
		time.Duration(s.Test.Time), time.Since(began).Seconds())
	interrupted := err != nil
	outcome, err := checkSimulated(ctx, made.Dir, interrupted)
	if err == nil && outcome.Report.Verdict == checker.Invalid {
		err = made.saveFiles()
	}
	if err == nil && !interrupted && r.repeats(s, outcome.Report) {
		outcome, err = r.confirm(ctx, s, outcome)
	}
	if err != nil {
		return judge.Outcome{Dir: made.Dir}, err
	}
	return outcome, outcome.PrintBriefly(r.Out)
}

// checkSimulated checks the run in a directory, even after Ctrl-C.
func checkSimulated(ctx context.Context, dir string, interrupted bool) (judge.Outcome, error) {
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	return judge.Folder(context.WithoutCancel(ctx), dir, interrupted)
}

// repeats reports whether a run is repeated before its verdict is printed.
func (r Runner) repeats(s runspec.Spec, report checker.Report) bool {
	isNew := report.Verdict == checker.Invalid && (r.Seen == nil || !r.Seen(report))
	return s.Test.Engine == history.Native && !s.Replayed && (isNew || r.AlwaysRepeat)
}

// confirm repeats a run of unmodified programs, and adds the result to its reports.
func (r Runner) confirm(ctx context.Context, s runspec.Spec, first judge.Outcome) (judge.Outcome, error) {
	fmt.Fprintln(r.Out, "running the seed again, to check that the violation repeats")
	difference, err := r.Repeat(ctx, s, first.Run, first.Report)
	if err != nil {
		return first, err
	}
	if difference != "" {
		fmt.Fprintf(r.Err, "rift: the violation is real, but this seed does not repeat exactly: the runs first differ at %s.\n", difference)
	}
	return checkSimulated(ctx, first.Dir, false)
}

// Simulated is a simulated run that has not been checked yet.
type Simulated struct {
	Dir     string
	Command string // reruns it
	Faults  int    // planned

	files   native.Files // of this machine, which it has used
	secrets []string
}

// SimulateOnly runs one simulated test without checking it.
func (r Runner) SimulateOnly(ctx context.Context, s runspec.Spec, program *sim.Program, early sim.Early) (made Simulated, err error) {
	if err := r.prepareSimulation(ctx, s); err != nil {
		return made, err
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
	shown, _, err := takeSecrets(&s)
	if err != nil {
		return made, err
	}
	p := prepared{s, shown}
	if err := keepInputs(made.Dir, &p); err != nil {
		return made, err
	}
	made.Command, made.Faults = p.Test.Command, len(s.Plan().Faults)
	made.secrets = secretsOf(p.Spec)
	made.files, err = r.simulateIn(ctx, p.Spec, sim.Spec{Program: program, Dir: made.Dir, Early: early})
	if _, missing := os.Stat(filepath.Join(made.Dir, history.HistoryFile)); missing != nil && errors.Is(err, harness.ErrInterrupted) {
		err = errors.New("interrupted before the simulation could save its history")
	}
	return made, err
}

// prepareSimulation returns an error if a test cannot be simulated, and obtains its images.
func (r Runner) prepareSimulation(ctx context.Context, s runspec.Spec) error {
	if s.Test.Engine == history.Native {
		return r.provideImages(ctx, s.System)
	}
	if _, ok := s.System.(harness.Simulated); !ok {
		return usage.Errorf("%s cannot be simulated: it has no WebAssembly build", s.System.Name())
	}
	return nil
}

// TrySimulated runs and checks a simulated test in a temporary directory. A branch ends at its
// first violation.
func (r Runner) TrySimulated(ctx context.Context, s runspec.Spec, program *sim.Program) (*history.Run, checker.Report, error) {
	r = r.Quiet()
	if err := r.prepareSimulation(ctx, s); err != nil {
		return nil, checker.Report{}, err
	}
	dir, err := trialDir()
	if err != nil {
		return nil, checker.Report{}, err
	}
	defer os.RemoveAll(dir)
	s.Test.Cluster = history.Simulated
	world := sim.Spec{Program: program, Dir: dir}
	if s.Test.Branch != nil {
		world.Early = EarlyEnd(s)
	}
	if _, err := r.simulateIn(ctx, s, world); err != nil {
		return nil, checker.Report{}, err
	}
	run, err := history.Load(dir)
	if err != nil {
		return nil, checker.Report{}, err
	}
	return run, judge.Run(ctx, run, s.Workload), nil
}

// trialDir creates a temporary run directory, which the caller must remove.
func trialDir() (string, error) {
	dir, err := os.MkdirTemp("", "rift-trial-")
	if err != nil {
		return "", fmt.Errorf("create a temporary run directory: %w", err)
	}
	return dir, os.Mkdir(filepath.Join(dir, history.NodesDir), 0o755)
}

// simulateIn runs a simulated test with the program and directory in world. It returns the files of
// this machine that unmodified programs have used.
func (r Runner) simulateIn(ctx context.Context, s runspec.Spec, world sim.Spec) (native.Files, error) {
	if s.Test.Engine == history.Native {
		out, err := r.simulateNative(ctx, s, world.Dir, nil)
		return out.Files, err
	}
	plan := s.Plan()
	if err := runspec.Write(world.Dir, s.Test, plan); err != nil {
		return nil, err
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	defer interrupt.AbortIfFrozen()()
	world.Test, world.Plan, world.Main, world.Final, world.System = s.Test, plan, s.Main(), s.Final(), s.System.(harness.Simulated)
	return nil, sim.Run(ctx, world)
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
