package soak

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
)

// The soak of a change tries each failure on the base build, which usually takes one run. If that
// decides nothing, it shrinks the failure, and compares the builds on the result.

// While the search lasts, failures that seldom recur or look like an old bug are compared only
// within this share of the cost.
const oldShare = 1.0 / 3

// blamed reports whether the change has been shown to cause a failure, or to break a feature. The
// soak then ends.
func (s *Soak) blamed() bool {
	return slices.ContainsFunc(s.Record.Failures, ledger.Blames) || ledger.Broken(s.Record) != ""
}

// nextComparison returns the next job that helps to decide where a failure comes from.
func (s *Soak) nextComparison() (job, bool) {
	if ledger.Base(s.Record) == "" || s.blamed() || s.Record.Build.Mixed != "" || s.grace.Err() != nil {
		return job{}, false
	}
	open := lists.Filter(ledger.Uncompared(s.Record, !s.wanted()), func(p ledger.Place) bool { return s.shrinkingOf(p.Run) < 0 && s.urgency(p) > 0 })
	if len(open) == 0 {
		return job{}, false
	}
	p := slices.MaxFunc(open, func(a, b ledger.Place) int {
		return cmp.Or(cmp.Compare(s.urgency(a), s.urgency(b)), cmp.Compare(s.run(b.Run).Cost, s.run(a.Run).Cost))
	})
	// In a cluster, a smaller run has other timing, so it cannot show a failure that never recurs.
	f := s.failureAt(p)
	mayShrink := f.Baseline.Origin != "" && (f.Nodes <= 1 || f.Baseline.Own.Failed > 0 || f.Baseline.Own.Tries == 0)
	if run := s.run(p.Run); mayShrink && len(run.Failures) > 0 && !slices.Contains(run.Tried, p.Index) && !run.Failures[p.Index].Minimal {
		return s.shrinkJob(shrinking{Place: p, budget: budgetFor(run, 0), decides: true, compares: true}), true
	}
	return s.compareJob(p), true
}

func (s *Soak) failureAt(p ledger.Place) finding.Failure {
	return ledger.Troubles(*s.run(p.Run))[p.Index]
}

// looksOld reports whether the base has been shown to have a failure like one of the soak's.
func (s *Soak) looksOld(p ledger.Place) bool {
	f := s.failureAt(p)
	return slices.ContainsFunc(s.Record.Runs, func(r ledger.Run) bool {
		old := lists.Filter(ledger.Troubles(r), func(other finding.Failure) bool { return other.Baseline.Excuses() })
		return finding.JudgeRecorded(old, false, f) == tally.Failed
	})
}

// urgency says how soon a failure should be compared, or is 0 if it should wait. One that the
// change clearly has more often comes first. One that is rare or looks like an old bug waits for
// the end of the search, which may yet find a clearer case.
func (s *Soak) urgency(p ledger.Place) float64 {
	all, _ := s.Record.AllFailures()
	undecided := lists.Count(all, func(f finding.Failure) bool { return f.Baseline.Final && f.Baseline.Origin == finding.OriginUnknown })
	b := s.failureAt(p).Baseline
	lead := float64(b.Own.Failed-b.Base.Failed) / float64(b.Own.Tries+1)
	switch {
	case b.Origin != "" && undecided >= maxAttempts: // the verdict is unknown anyway
		return 0
	case b.Own.Failed > b.Base.Failed+1:
		return 3 + lead
	case b.Origin == "" && (!s.wanted() || !s.looksOld(p) || ledger.ComparedShare(s.Record) < oldShare):
		return 3
	case !s.wanted() || lead > 0 && !s.looksOld(p) && ledger.ComparedShare(s.Record) < oldShare:
		return 1 + lead
	}
	return 0
}

// compareJob returns the job that tries a failure on the base build.
func (s *Soak) compareJob(p ledger.Place) job {
	run, f := *s.run(p.Run), s.failureAt(p)
	s.shrinking = append(s.shrinking, shrinking{Place: p, repeats: true, compares: true})
	builds := *s.plan.Builds
	all, _ := s.Record.AllFailures()
	builds.Races = lists.AddOnce(nil, lists.Map(all, func(f finding.Failure) string { return f.Baseline.Race })...)
	record := func(b finding.Baseline) error {
		run := *s.run(p.Run)
		run.Failures, run.Misbehaviour = slices.Clone(run.Failures), slices.Clone(run.Misbehaviour)
		ledger.Troubles(run)[p.Index].Baseline = b
		return s.ledger.Append(ledger.Entry{Run: &run})
	}
	return job{purpose: "comparison", of: run, ends: afterGrace, do: func(ctx context.Context, pool *trial.Pool) func() error {
		made := salvage(ctx, filepath.Join(s.folder(&run), f.Shrunk))
		result, milder, interrupted := builds.Compare(ctx, pool, made.Run, f, func(b finding.Baseline) {
			s.events <- func() error { return record(b) }
		})
		return func() error {
			s.release(p.Run)
			if s.unreviewed++; interrupted != nil { // a resumed soak continues from its counts
				return nil
			}
			if result.Final {
				s.Pool.Print(func() {
					fmt.Fprintf(s.Pool.Out, "run %-4d %s: %s\n", p.Run, result.Origin, terminal.Escape(result.String()))
				})
			}
			if !run.Milder() && (!s.looksOld(p) || s.wanted() && ledger.ComparedShare(s.Record) < oldShare) {
				for _, t := range milder {
					s.queue(t, fmt.Sprint("milder form of run ", p.Run), Recheck{})
				}
			}
			return record(result)
		}
	}}
}

// release notes that no job works on a run any longer.
func (s *Soak) release(run int) {
	s.shrinking = slices.DeleteFunc(s.shrinking, func(one shrinking) bool { return one.Run == run })
}
