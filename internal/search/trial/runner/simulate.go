package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/harness/sim/native"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/usage"
	"rift/internal/base/scratch"
	"rift/internal/history/tape"
	"rift/internal/search/trial/judge"
	"rift/internal/search/trial/runspec"
	"rift/reports/store"
)

// Simulate runs one simulated test and checks it. The run goes to completion unless early stops it.
func (r Runner) Simulate(ctx context.Context, s runspec.Spec, program *sim.Program, early sim.Early) (judge.Outcome, error) {
	fmt.Fprintf(r.Out, "seed %d\n", s.Test.Seed)
	began := time.Now()
	made, err := r.simulateOnly(ctx, s, program, early)
	if made.tapeFile != nil {
		defer made.tapeFile.Close()
	}
	if err != nil && !errors.Is(err, harness.ErrInterrupted) {
		if made.dir != "" {
			err = r.reportFailure(ctx, made.dir, err)
		}
		return judge.Outcome{Dir: made.dir}, err
	}
	if err := r.pointLatest(made.dir); err != nil {
		return judge.Outcome{}, err
	}
	if e := s.Test.Exec; e != nil {
		fmt.Fprintf(r.Out, "directory %s\nsimulated %q in %.1f s\n", made.dir, e.Name, time.Since(began).Seconds())
	} else {
		fmt.Fprintf(r.Out, "directory %s\nworkload %q on system %q: %s, %s, %s planned; simulated %s in %.1f s\n", made.dir, s.Test.Workload, s.Test.System,
			plural.Count(s.Test.Nodes, "node"), plural.Count(s.Test.Concurrency, "client"), plural.Count(made.faults, "fault"),
			time.Duration(s.Test.Time), time.Since(began).Seconds())
	}
	interrupted := err != nil
	outcome, err := checkSimulated(ctx, made.dir, interrupted)
	if err == nil && outcome.Report.Verdict == checker.Invalid {
		err = errors.Join(made.saveFiles(), made.saveExcerpt(outcome))
	}
	outcome.Restored = made.restored
	doubtful := made.restored && outcome.Report.Verdict == checker.Invalid
	if err == nil && !interrupted && !r.ConfirmsLater && (doubtful || r.repeats(s, outcome.Report)) {
		if outcome, err = r.Confirm(ctx, s, outcome); outcome.Dir != made.dir {
			return outcome, err // it has been printed
		}
	}
	if err != nil {
		return judge.Outcome{Dir: made.dir}, err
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
	if s.Test.Engine != history.Native {
		return false
	}
	return r.Repeats == nil && report.Verdict == checker.Invalid || r.Repeats != nil && r.Repeats(report)
}

// Confirm repeats a kept run of unmodified programs from boot, and adds the result to its reports.
// If the run has begun at a snapshot and does not repeat, one from boot takes its place.
func (r Runner) Confirm(ctx context.Context, s runspec.Spec, first judge.Outcome) (_ judge.Outcome, err error) {
	fmt.Fprintln(r.Out, "running the seed again, to check that the violation repeats")
	if first.Run == nil {
		if first.Run, err = history.Load(first.Dir); err != nil {
			return first, err
		}
	}
	difference, err := r.Repeat(ctx, s, first.Run)
	if err != nil {
		return first, err
	}
	if difference != "" && first.Restored {
		reason := "a run from one differs at " + difference
		fmt.Fprintf(r.Err, "rift: warning: seed %d failed from a snapshot, but %s; only a run from boot counts\n", s.Test.Seed, reason)
		r.Snapshots.Distrust(reason, r.Err)
		if err := os.RemoveAll(first.Dir); err != nil {
			return judge.Outcome{}, err
		}
		r.Snapshots = nil
		return r.Simulate(ctx, s, nil, sim.Early{})
	}
	if difference != "" {
		fmt.Fprintf(r.Err, "rift: the violation is real, but this seed does not repeat exactly: the runs first differ at %s.\n", difference)
	}
	checked, err := checkSimulated(ctx, first.Dir, false)
	checked.Dir = first.Dir // even with an error
	return checked, err
}

// An unchecked run has been simulated, but not checked yet.
type unchecked struct {
	dir      string
	faults   int          // planned
	files    native.Files // of this machine, which it has used
	secrets  secrets
	tape     *tape.Tape
	tapeFile *os.File // has the content of that; may be nil
	restored bool     // it has begun at a snapshot
}

// simulateOnly runs one simulated test without checking it.
func (r Runner) simulateOnly(ctx context.Context, s runspec.Spec, program *sim.Program, early sim.Early) (made unchecked, err error) {
	if err := r.prepareSimulation(ctx, s); err != nil {
		return made, err
	}
	if err := harness.CheckStore(r.Store); err != nil {
		return made, err
	}
	s.Test.Cluster = history.Simulated
	if made.dir, err = createDir(r.Store, &s.Test); err != nil {
		return made, err
	}
	release, err := store.Hold(made.dir)
	if err != nil {
		return made, err
	}
	defer release()
	shown, err := takeSecrets(&s)
	if err != nil {
		return made, err
	}
	p := prepared{Spec: s, options: shown, world: sim.Spec{Program: program, Early: early}}
	if err := r.keepInputs(made.dir, &p); err != nil {
		return made, err
	}
	made.faults, made.tape = len(s.Plan().Faults), new(tape.Tape)
	out, err := r.simulateIn(ctx, p.Spec, sim.Spec{Program: program, Dir: made.dir, Early: early, Tape: made.tape}, made.openTape)
	made.files, made.restored, made.secrets = out.Files, out.Restored, secretsOf(p.Spec, out.Files)
	if _, missing := os.Stat(filepath.Join(made.dir, history.HistoryFile)); missing != nil && errors.Is(err, harness.ErrInterrupted) {
		err = errors.New("interrupted before the simulation could save its history")
	}
	if err == nil && s.Test.Engine == history.Native {
		err = r.noteReads(made.dir, &p, out.Depends)
	}
	return made, err
}

// createDir sets the start of a test, and creates a run directory that no other run has. Replays
// share their seed, and may start in the same millisecond.
func createDir(store string, t *history.Test) (string, error) {
	for t.Started = time.Now(); ; t.Started = t.Started.Add(time.Millisecond) {
		dir, err := history.Create(store, *t)
		if err != nil {
			return "", err
		}
		claim, err := os.OpenFile(filepath.Join(dir, history.PlanTextFile), os.O_CREATE|os.O_EXCL, 0o644)
		if !errors.Is(err, fs.ErrExist) {
			return dir, errors.Join(err, claim.Close())
		}
	}
}

// prepareSimulation returns an error if a test cannot be simulated, and obtains its images.
func (r Runner) prepareSimulation(ctx context.Context, s runspec.Spec) error {
	if s.Test.Engine == history.Native {
		return r.ProvideImages(ctx, s.System)
	}
	if _, ok := s.System.(harness.Simulated); !ok {
		return usage.Errorf("%s cannot be simulated: it has no WebAssembly build", s.System.Name())
	}
	return nil
}

// Try runs and checks a simulated test without keeping it. The directory of world must come from
// [ScratchDir]. A run that ends at a known crash state gets an empty report.
func (r Runner) Try(ctx context.Context, s runspec.Spec, world sim.Spec) (checker.Report, error) {
	if err := r.prepareSimulation(ctx, s); err != nil {
		return checker.Report{}, err
	}
	s.Test.Cluster, s.Unkept = history.Simulated, true
	out, err := r.simulateIn(ctx, s, world, nil)
	if err != nil || out.KnownState {
		return checker.Report{}, err
	}
	run, err := history.Load(world.Dir)
	if err != nil {
		return checker.Report{}, err
	}
	report := judge.Run(ctx, run, s.Workload)
	if r.Confirms && out.Restored && report.Verdict == checker.Invalid {
		r.Snapshots = nil
		if err := errors.Join(os.RemoveAll(world.Dir), os.MkdirAll(filepath.Join(world.Dir, history.NodesDir), 0o700)); err != nil {
			return checker.Report{}, err
		}
		return r.Try(ctx, s, world)
	}
	return report, nil
}

// ScratchDir creates a temporary run directory, which the caller must remove.
func ScratchDir() (string, error) {
	dir, err := scratch.Dir()
	if err != nil {
		return "", fmt.Errorf("create a temporary run directory: %w", err)
	}
	return dir, os.Mkdir(filepath.Join(dir, history.NodesDir), 0o755)
}

// simulateIn runs a simulated test with the program and directory in world. The outcome is zero for
// WebAssembly nodes, and adjust is only for the others; see simulateNative.
func (r Runner) simulateIn(ctx context.Context, s runspec.Spec, world sim.Spec, adjust func(*native.Job)) (out native.Outcome, err error) {
	if s.Test.Engine == history.Native {
		return r.simulateNative(ctx, s, world.Dir, adjust)
	}
	plan := s.Plan()
	if err := runspec.Write(world.Dir, s.Test, plan); err != nil {
		return out, err
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	defer interrupt.AbortIfFrozen()()
	world.Test, world.Plan, world.Main, world.Final, world.System = s.Test, plan, s.Main(), s.Final(), s.System.(harness.Simulated)
	return out, sim.Run(ctx, world)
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
