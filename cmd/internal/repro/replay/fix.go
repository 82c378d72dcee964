package replay

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"sync"

	"rift/checker"
	"rift/cmd/internal/check/judge"
	"rift/cmd/internal/run/runner"
	"rift/cmd/internal/run/runspec"
	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/cli/plural"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/reports"
)

// How many tries a fix gets by default. In the simulation they are cheap, so it gets more than a
// proof takes.
const (
	maxTries       = 60
	simulatedTries = 20
	simulatedProof = 10
)

// A Fix finds out whether a new build still has the violations of a run.
type Fix struct {
	Runner runner.Runner // on the run's kind of cluster
	Run    *history.Run
	New    Build
	Old    *Build // nil if the build that the run tested is gone
	Tries  int    // 0: as many as it takes
	As     string // on real nodes, AsPlanned or AsRan

	wanted     []reports.Symptom
	neighbours Neighbours
	tally      tally
	examples   map[Result]string // the directory of the new build's first try with each failure
}

// Test runs the new build with the run's seed, and then both builds with other timing. It prints
// what that shows. The verdict is valid if the violations are gone.
func (f *Fix) Test(ctx context.Context, s runspec.Spec) (_ checker.Verdict, err error) {
	run, out := f.Run, f.Runner.Out
	f.wanted, f.tally.needed = reports.Symptoms(judge.Run(ctx, run, s.Workload)), hits(run)
	f.neighbours, f.examples = Neighbours{Runner: f.Runner}, make(map[Result]string)
	if f.neighbours.Test, err = Pattern(run); err != nil {
		return checker.Unknown, err
	}
	for _, b := range []*Build{&f.New, f.Old} {
		if b == nil {
			continue
		}
		if err := b.Load(ctx, run.Test); err != nil {
			return checker.Unknown, err
		}
		defer b.Close(ctx)
	}
	fmt.Fprintf(out, "new build: %s\n", terminal.Escape(cmp.Or(f.New.Program, f.New.SystemFile)))
	if f.Old != nil {
		fmt.Fprintf(out, "old build: %s\n", testedText(run))
	}
	if run.Test.Cluster == history.Simulated || len(f.wanted) == 0 {
		if verdict, done, err := f.sameSeed(ctx); done || err != nil {
			return verdict, err
		}
	}
	if err := f.tryAll(ctx); err != nil && ctx.Err() == nil {
		return checker.Unknown, err
	}
	return f.conclude(), nil
}

// sameSeed runs the new build with the run's own seed, and reports whether that settles the matter.
func (f *Fix) sameSeed(ctx context.Context) (verdict checker.Verdict, done bool, err error) {
	made, err := f.once(ctx, &f.New)
	if err != nil || ctx.Err() != nil {
		return checker.Unknown, true, err
	}
	result, outcome := Classify(made.Report, f.wanted), reports.Lead(made.Report.Reason)
	if result == Passed && len(f.wanted) > 0 {
		outcome = "The violation does not occur."
	}
	fmt.Fprintf(f.Runner.Out, "with the same seed: %s\ndirectory %s\n", terminal.Escape(outcome), made.Dir)
	switch {
	case len(f.wanted) == 0: // there is nothing to fix
		return made.Report.Verdict, true, nil
	case result == Failed:
		printVerdict(f.Runner.Out, checker.Invalid, fmt.Sprintf("NOT FIXED  The new build fails with the same seed, %d.", f.Run.Test.Seed))
		return checker.Invalid, true, nil
	case result == FailedOtherwise:
		f.tally.other, f.examples[result] = 1, made.Dir
	}
	return f.tryNearby(ctx, made.Run)
}

// tryNearby runs the new build with a fault at the crash points around its own, and reports whether
// that settles the matter. changed is its run with the same seed.
func (f *Fix) tryNearby(ctx context.Context, changed *history.Run) (verdict checker.Verdict, done bool, err error) {
	tests, number := nearby(f.neighbours.Test, changed), 0
	live := terminal.NewLive(f.Runner.Progress, terminal.PlainEvery, func() string { return fmt.Sprintf("crash point %d of %d", number, len(tests)) })
	end := sync.OnceFunc(live.End)
	defer end()
	for _, t := range tests {
		live.Change(func() { number++ })
		s, err := f.New.spec(t)
		if err != nil {
			continue // the fault does not apply to this call
		}
		_, report, err := f.Runner.TrySimulated(ctx, s, nil)
		if err != nil {
			return checker.Unknown, true, fmt.Errorf("run the new build: %w", err)
		}
		if Classify(report, f.wanted) != Failed {
			continue
		}
		made, err := quiet(f.Runner).Simulate(ctx, s, nil, sim.Early{})
		if end(); err != nil {
			return checker.Unknown, true, err
		}
		f.suggest("the failing run: ", "report", made.Dir, "--format", "summary")
		printVerdict(f.Runner.Out, checker.Invalid, "NOT FIXED  The new build passes with the same fault, but fails if that comes at a crash point nearby.")
		return checker.Invalid, true, nil
	}
	if end(); len(tests) > 0 {
		fmt.Fprintf(f.Runner.Out, "with the fault at %s nearby: The violation does not occur.\n", plural.Count(len(tests), "crash point"))
	}
	return checker.Unknown, false, nil
}

func (f *Fix) suggest(label string, args ...string) {
	_ = terminal.PrintCommand(f.Runner.Out, label, shell.Rift(args...)) // like the other lines
}

// once repeats the run itself on a build.
func (f *Fix) once(ctx context.Context, b *Build) (judge.Outcome, error) {
	s, err := b.spec(f.Run.Test)
	if err != nil {
		return judge.Outcome{}, err
	}
	if f.Run.Test.Cluster == history.Simulated {
		return quiet(f.Runner).Simulate(ctx, s, b.wasm, sim.Early{})
	}
	recorded := *f.Run
	recorded.Test.Name, recorded.Test.SystemFile = Name, b.SystemFile
	if s, err = withFaults(s, &recorded, f.As); err != nil {
		return judge.Outcome{}, err
	}
	return quiet(f.Runner).Make(ctx, s)
}

// try runs some tries on a build. On real nodes, each has other timing by itself.
func (f *Fix) try(ctx context.Context, b *Build, first, count int) ([]judge.Outcome, error) {
	if f.Run.Test.Cluster == history.Simulated {
		return f.neighbours.Try(ctx, b, first, count)
	}
	made, err := f.once(ctx, b)
	return []judge.Outcome{made}, cmp.Or(err, ctx.Err())
}

// tryAll tries both builds until the new one fails, or the tally is enough, or the tries are used
// up.
func (f *Fix) tryAll(ctx context.Context) error {
	t, shown := &f.tally, ""
	live := terminal.NewLive(f.Runner.Progress, terminal.PlainEvery, func() string { return shown })
	defer live.End()
	batch, minPassed, enough := 1, proof, proof
	if f.Run.Test.Cluster == history.Simulated {
		batch, minPassed, enough = runtime.GOMAXPROCS(0), simulatedTries, simulatedProof
	}
	limit := cmp.Or(f.Tries, maxTries)
	controls := func() bool { return f.Old != nil && (f.Tries > 0 || t.oldFailed < enough) }
	for first := 1; first <= limit && t.failed == 0 && (f.Tries > 0 || t.passed < minPassed || controls()); first += batch {
		count := min(batch, limit-first+1)
		live.Change(func() { shown = fmt.Sprintf("try %d of at most %d; so far, %s", first, limit, t) })
		changed, err := f.try(ctx, &f.New, first, count)
		if err != nil {
			return fmt.Errorf("run the new build: %w", err)
		}
		var old []judge.Outcome
		if controls() {
			if old, err = f.try(ctx, f.Old, first, count); err != nil {
				return fmt.Errorf("run the old build: %w", err)
			}
		}
		for i, made := range changed {
			result := Classify(made.Report, f.wanted)
			if (t.addNew(result, made.Run) || result == Failed) && old != nil {
				t.addOld(Classify(old[i].Report, f.wanted), old[i].Run)
			}
			if err := f.keepExample(ctx, result, made, first+i); err != nil {
				return err
			}
		}
	}
	return nil
}

// keepExample saves a try of the new build, if it is the first that has failed in its way.
func (f *Fix) keepExample(ctx context.Context, result Result, made judge.Outcome, number int) (err error) {
	if result == Passed || f.examples[result] != "" {
		return nil
	}
	if made.Dir == "" {
		made, err = f.neighbours.Save(ctx, &f.New, number)
	}
	f.examples[result] = made.Dir
	return err
}

// conclude prints what the tries show, and returns their verdict.
func (f *Fix) conclude() checker.Verdict {
	out, t := f.Runner.Out, &f.tally
	verdict, line := t.verdict()
	switch failed := cmp.Or(f.examples[Failed], f.examples[FailedOtherwise]); {
	case failed != "":
		f.suggest("a failing try: ", "report", failed, "--format", "summary")
	case t.passed == 0 && f.examples[Inconclusive] != "":
		f.suggest("the first try: ", "report", f.examples[Inconclusive])
	case verdict == checker.Valid && f.Run.Test.Cluster == history.Simulated && f.Run.Test.SystemFile != "":
		f.suggest("once the system file runs this build, keep the test: ", "adopt", f.Run.Dir)
	case t.oldFailed > 0 && t.oldFailed < proof:
		fmt.Fprintf(out, "at this rate, --times %d should settle it; a shrunk run may need fewer\n", 2*proof*t.old/t.oldFailed)
	case t.old > 0 && t.oldFailed == 0:
		f.suggest("a shrunk run may fail more often: ", f.Run.Test.OnHosts("shrink", f.Run.Dir)...)
	}
	printVerdict(out, verdict, line)
	return verdict
}

func printVerdict(out io.Writer, v checker.Verdict, line string) {
	fmt.Fprintln(out, map[checker.Verdict]string{checker.Valid: "✓", checker.Invalid: "✗", checker.Unknown: "?"}[v], terminal.Escape(line))
}

// testedText names the node program that a run tested.
func testedText(run *history.Run) string {
	p := runspec.NodeProgram(run)
	if p == nil {
		return "that of " + terminal.Escape(run.Test.System)
	}
	return fmt.Sprintf("%s as it was in the run (SHA-256 %.12s)", terminal.Escape(p.Path), p.SHA256)
}

// announceProgram prints which program the replays of a run execute. The function that it returns
// prints how to test the user's copy, if that has changed.
func (r Replay) announceProgram(run *history.Run) (remind func()) {
	if runspec.NodeProgram(run) != nil {
		fmt.Fprintln(r.Runner.Out, "program", testedText(run))
	}
	return func() {
		program, edited := runspec.NodeProgram(run), runspec.EditedProgram(run)
		if edited != "" {
			fmt.Fprintf(r.Runner.Err, "rift: note: %s has changed since the run, and this replay ran the old version. To test the new one:\n", terminal.Escape(edited))
		} else if files := runspec.EditedFiles(run); len(files) > 0 && program != nil && runspec.IsTested(run, program.Path) {
			fmt.Fprintf(r.Runner.Err, "rift: note: %s that the run read changed since, such as %s, and this replay used the saved copies. To test the new ones:\n",
				plural.Count(len(files), "file"), terminal.Escape(files[0]))
		} else {
			return
		}
		_ = terminal.PrintCommand(r.Runner.Err, "  ", shell.Rift(run.Test.OnHosts("replay", run.Dir, "--bin", program.Path)...))
	}
}
