package soak

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/rerun"
)

// next returns the next run and its number, or [ErrNoRun] if none should begin now. The verdict
// depends on some runs, so those must finish even after the time is up.
func (s *Soak) next() (run Run, number int, mustFinish bool, err error) {
	r := s.Record
	if number = s.firstMissing(); s.halted() {
		return run, 0, false, ErrNoRun
	}
	for len(s.plan.First) > 0 {
		run, s.plan.First = s.plan.First[0], s.plan.First[1:]
		if run.Source == ledger.RecheckSource || slices.ContainsFunc(ledger.Unconfirmed(r), func(test string) bool { return slices.Contains(run.Confirms, test) }) {
			return run, number, true, nil
		}
	}
	for len(s.again) > 0 {
		was := s.again[0]
		wanted := ledger.Unexplained(was) || s.wanted()
		if s.again = s.again[1:]; !wanted {
			continue
		}
		if run, err = s.Subject.Again(was); !errors.Is(err, ErrNoRun) {
			s.remove([]ledger.Run{was})
			run.Source, run.Turn = was.Source, was.Turn
			return run, was.Number, ledger.Unexplained(was), err
		}
	}
	switch {
	// The regression cases may have used up the time, but the verdict needs a run.
	case s.wanted(), len(r.Rechecks) > 0 && len(r.Runs) == 0 && len(s.Subject.Sources()) > 0:
		sources, earlier := s.Subject.Sources(), r.Runs
		if len(sources) > 1 && s.Pool.Cluster != history.Simulated { // they divide only the time of real nodes
			earlier = lists.Filter(earlier, s.onRealNodes)
		}
		from := schedule(sources, earlier)
		if run, err = from.Next(number); from.Members == nil {
			run.Source = from.Name
		}
		return run, number, run.MustFinish || len(r.Turns) == 0, err
	// If all findings are listed, their runs may have used up --runs.
	case (s.hasRunsLeft() || r.IsGate() || r.Counts.Invalid+len(r.Misbehaviour) > 0) && len(r.Untried())+len(ledger.Unsettled(r)) > 0 && r.Gate() == checker.Unknown && r.Counts.Valid+r.Counts.Invalid+len(r.Misbehaviour) > 0:
		run, err = s.Subject.Owed(number)
		return run, number, true, err
	}
	return run, 0, false, ErrNoRun
}

// firstMissing returns the number of the first run that has not begun.
func (s *Soak) firstMissing() int {
	for s.passed = max(s.passed, s.Part.Share(s.Record.Omitted.Through)); ; s.passed++ {
		if _, found := ledger.IndexOf(s.Record, s.Part.Number(s.passed)); !found {
			return s.Part.Number(s.passed)
		}
	}
}

// nextRun records the next run, and returns the job that runs it. The error may be [ErrNoRun].
func (s *Soak) nextRun() (job, error) {
	run, number, mustFinish, err := s.next()
	if errors.Is(err, ErrNoRun) && len(s.last) > 0 && s.running == 0 && !s.halted() {
		run, number, mustFinish, err = s.last[0], s.firstMissing(), true, nil
		s.last = s.last[1:]
	}
	if err != nil {
		return job{}, err
	}
	search := s.Record.IsSearch()
	t := trial.Trial{Build: trial.Build{Program: run.Program}, Store: filepath.Dir(s.Dir), EndEarly: search, HasSiblings: run.HasSiblings}
	if run.Test.Cluster != history.Simulated {
		t.Known = s.Record.Points
	} else if run.PicksPoints && !search {
		run.Test.KnownPoints = rerun.KnownPoints(run.Line(), s.Record.Points)
	}
	t.Test, t.Repeat = run.Test, trial.Repeat{Always: search && run.Test.Seed%repeatEvery == 1 && (!run.Screen || number <= repeatEvery), IfNew: true, Seen: s.symptoms, Later: run.RepeatsLater}
	if t.Screen = run.Screen && !s.Limits.KeepValid; !search && s.Record.Flags["give-up"] == "" {
		t.UsualWork = usualCost(s.Record.Runs, ledger.Checked)
	}
	entry := run.Entry(number)
	entry.Command, entry.Started, entry.Build = run.Line().String(), time.Now(), s.Record.Build.Digest
	s.running++
	return job{purpose: "branch", of: entry, ends: endIf(mustFinish), do: func(ctx context.Context, pool *trial.Pool) func() error {
		var made trial.Outcome
		var err error
		if run.Do != nil {
			made, err = run.Do(ctx, pool, t)
		} else {
			made, err = s.Pool.Run(ctx, t)
		}
		if err == nil {
			err = finding.Inherit(made.Run, made.Report, run.Inherits)
		}
		return s.finish(ctx, entry, t, made, err)
	}}, s.ledger.Append(ledger.Entry{Run: &entry})
}

// repeatEvery says which seeds of a search run twice even if they are valid, to check that
// unmodified programs repeat.
const repeatEvery = 20
