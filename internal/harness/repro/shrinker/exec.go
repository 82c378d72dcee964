package shrinker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/cli/interrupt"
	"rift/internal/cli/plural"
	"rift/internal/cli/shell"
	"rift/internal/cli/terminal"
	"rift/internal/harness/finding"
	"rift/internal/harness/runspec"
	"rift/internal/harness/trial"
	"rift/nemesis"
	"rift/reports"
	"rift/reports/store"
)

// A command has no operations to remove. What is left to find is the delay that makes a test fail,
// or the mildest fault that makes a check fail.

// An execSearch holds the smallest run of a command so far that has the failure.
type execSearch struct {
	*prober
	best *history.Run
}

// ofExec shrinks the run of a command.
func (s *Shrinker) ofExec(ctx context.Context) (checker.Verdict, error) {
	limited, cancel := context.WithTimeout(ctx, s.Budget)
	defer cancel()
	s.began = time.Now()
	fmt.Fprintf(s.Pool.Out, "shrinking %s, looking for %s\n", s.run.Dir, terminal.Escape(s.symptom.String()))
	x := execSearch{best: s.run, prober: &prober{Shrinker: s, ctx: limited, try: func(ctx context.Context, t trial.Trial) (trial.Outcome, error) {
		if s.runs++; s.Cost > 0 && s.Pool.Spent() >= s.Cost {
			cancel()
		}
		s.Pool.Showf("shrinking: run %d", s.runs)
		return s.Pool.Run(ctx, t)
	}}}
	result := finding.Shrinking{Symptom: s.symptom, From: s.run}
	if s.symptom.IsTest() {
		x.findDelay()
	} else {
		x.findFault(&result)
	}
	if x.err != nil && limited.Err() == nil || ctx.Err() != nil {
		return checker.Unknown, cmp.Or(x.err, ctx.Err())
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	made, err := s.Pool.Keep(ctx, x.trial(x.best.Test))
	if err == nil && !s.shows(made) {
		err = fmt.Errorf("the simulation is not deterministic: the same trial no longer shows %s", s.symptom)
	}
	if err != nil {
		return checker.Unknown, errors.Join(err, os.RemoveAll(made.Dir))
	}
	result.To, result.Report, result.Minimal = made.Run, made.Report, x.err == nil
	if err := s.record(context.WithoutCancel(ctx), result); err != nil {
		return checker.Unknown, err
	}
	s.printExec(made, result.Minimal)
	return made.Report.Verdict, nil
}

func (x *execSearch) trial(t history.Test) trial.Trial {
	t.Name = cmp.Or(x.Soak, store.ShrunkName)
	return trial.Trial{Test: t, Build: trial.BuildOf(x.spec)}
}

// accept runs a test, which becomes the best if it has the failure.
func (x *execSearch) accept(t history.Test) bool {
	if x.err != nil {
		return false
	}
	made, err := x.try(x.ctx, x.trial(t))
	if x.err = cmp.Or(err, x.ctx.Err()); x.err != nil || !x.shows(made) {
		return false
	}
	x.best = made.Run
	return true
}

// limited returns the best test with a limit on its holds, which may be nil.
func (x *execSearch) limited(d *history.Delays) history.Test {
	t, e := x.best.Test, *x.best.Test.Exec
	t.Exec, e.Delays = &e, d
	return t
}

// findDelay finds a delay without which the run passes, and then shortens it. If holding only its
// place in the code fails too, it prefers that run.
func (x *execSearch) findDelay() {
	const seeds = 6
	if x.cutDelays(); len(x.best.Holds) > 1 && !x.best.Test.NamesHolds() {
		t := x.limited(nil)
		if t.Holds = x.suspectPlaces(); len(t.Holds) > 0 {
			for i := 0; i < seeds && !x.accept(t); i++ {
				t.Seed++
			}
		}
		if x.best.Test.NamesHolds() {
			x.cutDelays()
		}
	}
	for n := len(x.best.Holds); n > 0 && x.best.Holds[n-1].For > finding.ShortDelay; {
		if !x.accept(x.limited(&history.Delays{Count: n, Last: history.Duration(x.best.Holds[n-1].For / 2)})) {
			break
		}
	}
}

// suspectPlaces returns the place of the best run's last hold, if that is in the code.
func (x *execSearch) suspectPlaces() []string {
	if last := x.best.Holds[len(x.best.Holds)-1].Place; last != history.WakeUps && !strings.HasPrefix(last, history.SlowCall) {
		return []string{last}
	}
	return nil
}

// cutDelays bisects the number of holds that take effect. Up to the first that does not, a run is
// the same as with all of them. So the last one that is left decides whether the run fails.
func (x *execSearch) cutDelays() {
	passes, fails := -1, len(x.best.Holds)
	for n := 0; fails-passes > 1; n = (passes + fails) / 2 {
		if x.accept(x.limited(&history.Delays{Count: n})) {
			fails = n
		} else {
			passes = n
		}
	}
	if x.best.Test.Exec.Delays == nil { // the limit also makes the run describe its last hold
		x.accept(x.limited(&history.Delays{Count: fails}))
	}
}

// findFault makes the faults of a run milder, and adds to the result where the failure begins.
func (x *execSearch) findFault(result *finding.Shrinking) {
	faults := runspec.PlannedFaults(x.best)
	try := func(other []history.PlannedFault) bool {
		t := x.best.Test
		t.Plan = nemesis.Text(other)
		ok := x.accept(t)
		if ok {
			faults = other
		}
		return ok
	}
	replace := func(i int, change func(f *history.PlannedFault)) bool {
		other := slices.Clone(faults)
		change(&other[i])
		return try(other)
	}
	for i := len(faults) - 1; i >= 0 && len(faults) > 1; i-- {
		try(slices.Delete(slices.Clone(faults), i, i+1))
	}
	for i, f := range faults {
		switch {
		case f.Kind == power && f.Trigger != nil && replace(i, func(f *history.PlannedFault) { f.Kind, f.Args = kill, nil }):
		case f.Kind == power && cmp.Or(f.Args[loss], "all") != "all":
			replace(i, func(f *history.PlannedFault) { f.Args = withArg(f.Args, loss, "all") })
		case f.Kind == diskError && cmp.Or(f.Args[errorArg], "eio") != "eio":
			replace(i, func(f *history.PlannedFault) { f.Args = withArg(f.Args, errorArg, "eio") })
		}
	}
	t := x.best.Test
	switch files, names := losses(x.best); {
	case slices.ContainsFunc(faults, func(f history.PlannedFault) bool { return f.Kind == diskError }):
	case len(files)+len(names) > 0:
		result.Narrowed = x.narrow(shrink.Case{Faults: faults, Time: time.Duration(t.Time), Seed: t.Seed, Holds: t.Holds}, x.best)
	case len(faults) > 0 && faults[len(faults)-1].Trigger != nil:
		last := len(faults) - 1
		for back := 1; back > 0; { // to a call at which it fails, although it passes at the one before
			on := *faults[last].Trigger
			if on.Nth -= back; on.Nth > 0 && replace(last, func(f *history.PlannedFault) { f.Trigger = &on }) {
				back *= 2
			} else {
				back /= 2
			}
		}
		if e := x.best.Evidence[len(x.best.Evidence)-1].Event; e != nil {
			result.Window = []history.CrashPoint{e.Point}
		}
	}
}

// printExec prints the smallest run of a command.
func (s *Shrinker) printExec(made trial.Outcome, minimal bool) {
	out, how := s.Pool.Out, ""
	if !minimal {
		how = "; stopped early, so it may shrink further"
	}
	s.Pool.Print(func() {
		fmt.Fprintf(out, "shrunk in %s and %.1f s%s\n", plural.Count(s.runs, "run"), time.Since(s.began).Seconds(), how)
		_ = reports.WriteFinding(out, made.Run, made.Report, s.symptom) // like the other lines
		_ = terminal.PrintCommand(out, "\nreproduce  ", shell.Rift("replay", made.Dir))
		fmt.Fprintln(out, "report", filepath.Join(made.Dir, history.ReportFile))
	})
}
