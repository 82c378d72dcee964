package shrinker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/plural"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/terminal"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
	"rift/reports"
	"rift/reports/store"
)

// A Search holds the smallest run so far that has a failure. A subject proposes smaller ones.
type Search struct {
	*prober
	// Shrinking will be the x. Until then, its Report is that of the original run.
	finding.Shrinking
	Best *history.Run
	// Same, if not nil, reports whether a run with the symptom has failed in the same way.
	Same func(checker.Report) bool
}

// byProposals shrinks a run with [Options.Smaller].
func (s *Shrinker) byProposals(ctx context.Context) (checker.Verdict, error) {
	limited, cancel := context.WithTimeout(ctx, s.Budget)
	defer cancel()
	s.began = time.Now()
	fmt.Fprintf(s.Pool.Out, "shrinking %s, looking for %s\n", s.run.Dir, terminal.Escape(s.symptom.String()))
	x := &Search{Best: s.run, prober: &prober{Shrinker: s, ctx: limited, try: s.Pool.Run}}
	x.Shrinking = finding.Shrinking{Symptom: s.symptom, From: s.run, Report: judge.Run(ctx, s.run, s.spec.Workload), Minimal: true}
	if s.Smaller(x); x.err != nil && x.err != errCost && limited.Err() == nil || ctx.Err() != nil {
		return checker.Unknown, cmp.Or(x.err, ctx.Err())
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	made, err := s.Pool.Keep(ctx, x.trial(x.Best.Test))
	if err == nil && !s.shows(made) {
		err = fmt.Errorf("the simulation is not deterministic: the same test no longer shows %s", s.symptom)
	}
	if err != nil {
		return checker.Unknown, errors.Join(err, os.RemoveAll(made.Dir))
	}
	x.To, x.Report, x.Minimal = made.Run, made.Report, x.err == nil && x.Minimal
	if err := s.record(context.WithoutCancel(ctx), x.Shrinking); err != nil {
		return checker.Unknown, err
	}
	s.printBest(made, x.Minimal)
	return made.Report.Verdict, nil
}

func (x *Search) trial(t history.Test) trial.Trial {
	t.Name = cmp.Or(x.Soak, store.ShrunkName)
	return trial.Trial{Test: t, Build: trial.BuildOf(x.spec), Unshrunk: x.run.Test.Command}
}

// First runs some tests on all workers. The first of them that has the failure becomes the best.
// First returns its index, or -1.
func (x *Search) First(tests ...history.Test) int {
	if x.Stopped() {
		return -1
	}
	x.Pool.Showf("shrinking: run %d", x.runs+1)
	i := 0
	for made, err := range x.Pool.All(x.ctx, len(tests), func(i int) trial.Trial { return x.trial(tests[i]) }) {
		if x.runs, x.err = x.runs+1, err; err != nil {
			break
		}
		if x.shows(made) && (x.Same == nil || x.Same(made.Report)) {
			x.Best = made.Run
			return i
		}
		i++
	}
	return -1
}

// errCost ends a search that has reached [Options.Cost].
var errCost = errors.New("the search has cost too much")

// Stopped reports whether the search runs no further tests.
func (x *Search) Stopped() bool {
	if x.Cost > 0 && x.Pool.Spent() >= x.Cost {
		x.err = cmp.Or(x.err, errCost)
	}
	return x.err != nil
}

// Narrow finds the files that the best run must lose, given its faults. It returns false if the
// failure needs neither a loss nor a disk error.
func (x *Search) Narrow(faults []history.PlannedFault) (onDisk bool) {
	t := x.Best.Test
	x.Narrowed, onDisk = x.narrowOnDisk(shrink.Case{Faults: faults, Time: time.Duration(t.Time), Seed: t.Seed, Holds: t.Holds}, x.Best)
	return onDisk
}

// printBest prints the result of a [Search].
func (s *Shrinker) printBest(made trial.Outcome, minimal bool) {
	out, how := s.Pool.Out, ""
	if !minimal {
		how = "; stopped early, so it may shrink further"
	}
	s.Pool.Print(func() {
		fmt.Fprintf(out, "shrunk in %s and %.1f s%s\n", plural.Count(s.runs, "run"), time.Since(s.began).Seconds(), how)
		_ = reports.WriteFinding(out, made.Run, made.Report, s.symptom) // like the other lines
		_ = terminal.PrintCommand(out, "\nreproduce  ", shell.Rift("replay", made.Dir))
		_ = terminal.PrintCommand(out, "anywhere   ", shell.Typed(made.Run.Test.Command))
		fmt.Fprintln(out, "report", filepath.Join(made.Dir, history.ReportFile))
	})
}
