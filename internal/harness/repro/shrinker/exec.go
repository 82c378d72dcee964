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
	"rift/internal/harness/judge"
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
	result.To, result.Report, result.Minimal = made.Run, made.Report, x.err == nil && (!s.symptom.IsTest() || made.Run.Test.Exec.Delays != nil)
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

// findDelay finds the fewest delays that make a test fail, and shortens the last of them.
func (x *execSearch) findDelay() {
	x.isolateTest()
	if x.cutLater(); len(x.best.Holds) > 1 && !x.best.Test.NamesHolds() && x.holdOnlyLast() {
		x.cutLater()
	}
	if x.cutEarlier() {
		x.cutLater()
	}
	for n := len(x.best.Holds); n > 0 && x.best.Test.Exec.Delays != nil && x.best.Holds[n-1].For > finding.ShortDelay; {
		d := *x.best.Test.Exec.Delays
		if d.Last = history.Duration(x.best.Holds[n-1].For / 2); !x.accept(x.limited(&d)) {
			break
		}
	}
}

// acceptAnySeed is like accept, but also tries later seeds: at least a few, and more while that has
// cost less than a few runs like the best.
func (x *execSearch) acceptAnySeed(t history.Test) bool {
	const few = 6
	limit := x.Pool.Spent() + few*trial.Cost(x.best)
	for i := 0; x.err == nil && (i < few || x.Pool.Spent() < limit); i, t.Seed = i+1, t.Seed+1 {
		if x.accept(t) {
			return true
		}
	}
	return false
}

// isolateTest leaves out the other tests of a suite, which makes all further runs cheaper.
func (x *execSearch) isolateTest() {
	report := judge.Run(x.ctx, x.run, x.spec.Workload)
	_, notPytest := os.Stat(filepath.Join(x.run.Dir, history.TestsFile))
	t := x.limited(nil)
	if t.Exec.Only == "" && report.Results[0].Counts[judge.CountTests] > 1 && (t.Exec.Runner != "" || notPytest == nil) {
		if t.Exec.Only = finding.Anomalies(report, x.symptom)[0].Key; t.Exec.Only != "" {
			x.acceptAnySeed(t)
		}
	}
}

// holdOnlyLast holds threads only at the place of the last hold, if that is in the code.
func (x *execSearch) holdOnlyLast() bool {
	t := x.limited(nil)
	t.Holds = []string{x.best.Holds[len(x.best.Holds)-1].Place}
	return t.Holds[0] != history.WakeUps && !strings.HasPrefix(t.Holds[0], history.SlowCall) && x.acceptAnySeed(t)
}

// cutLater bisects the number of holds that take effect. Up to the first that does not, a run is
// the same as with all of them. So the last one that is left decides whether the run fails.
func (x *execSearch) cutLater() {
	skip := cmp.Or(x.best.Test.Exec.Delays, new(history.Delays)).Skip
	passes, fails := -1, len(x.best.Holds)
	for n := 0; fails-passes > 1; n = (passes + fails) / 2 {
		if x.accept(x.limited(&history.Delays{Skip: skip, Count: skip + n})) {
			fails = n
		} else {
			passes = n
		}
	}
	if d := x.best.Test.Exec.Delays; d == nil || d.Count != skip+fails { // the limit makes the run describe its last hold
		x.accept(x.limited(&history.Delays{Skip: skip, Count: skip + fails}))
	}
}

// cutEarlier leaves out as many of the first holds as it can, and reports whether that is any. The
// run then takes another course, so this is only a guess.
func (x *execSearch) cutEarlier() bool {
	if x.best.Test.Exec.Delays == nil {
		return false
	}
	d := *x.best.Test.Exec.Delays
	before := d.Skip
	for fails, passes, n := d.Skip, d.Count, d.Count-1; passes-fails > 1; n = (fails + passes) / 2 {
		if d.Skip = n; x.accept(x.limited(new(d))) {
			fails = n
		} else {
			passes = n
		}
	}
	return x.best.Test.Exec.Delays.Skip > before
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
