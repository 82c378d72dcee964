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
	"rift/internal/search/trial"
)

// The soak of a change tries each failure on the base build at once, which usually takes one run.
// If that decides nothing, it shrinks the failure, and compares the builds on the result.

// blamed reports whether the change has been shown to cause a failure. The soak then ends.
func (s *Soak) blamed() bool { return slices.ContainsFunc(s.Record.Failures, ledger.Blames) }

// nextComparison returns the next job that helps to decide where a failure comes from.
func (s *Soak) nextComparison() (job, bool) {
	if ledger.Base(s.Record) == "" || s.blamed() || s.Record.Build.Mixed != "" {
		return job{}, false
	}
	open := lists.Filter(ledger.Uncompared(s.Record, !s.wanted()), func(p ledger.Place) bool { return s.shrinkingOf(p.Run) < 0 })
	if p, ok := lists.Find(open, func(p ledger.Place) bool { return s.failureAt(p).Baseline.Origin == "" }); ok {
		return s.compareJob(p), true
	}
	slices.SortStableFunc(open, func(a, b ledger.Place) int { return cmp.Compare(s.run(a.Run).Cost, s.run(b.Run).Cost) })
	p, ok := lists.Find(open, s.isWorthDeciding)
	if !ok {
		return job{}, false
	}
	if run := s.run(p.Run); len(run.Failures) > 0 && !slices.Contains(run.Tried, p.Index) && !run.Failures[p.Index].Minimal {
		return s.shrinkJob(shrinking{Place: p, budget: budgetFor(run, 0), decides: true, compares: true}), true
	}
	return s.compareJob(p), true
}

func (s *Soak) failureAt(p ledger.Place) finding.Failure {
	return ledger.Troubles(*s.run(p.Run))[p.Index]
}

// isWorthDeciding reports whether it is time for the final comparison of a failure. One that is
// rare or looks like an old bug waits for the end of the search, which may yet find a clearer case.
// After a few comparisons without a result, the verdict is unknown anyway.
func (s *Soak) isWorthDeciding(p ledger.Place) bool {
	all, _ := s.Record.AllFailures()
	if lists.Count(all, func(f finding.Failure) bool { return f.Baseline.Final && f.Baseline.Origin == finding.OriginUnknown }) >= maxAttempts {
		return false
	}
	rate := s.failureAt(p).Baseline.Own
	looksOld := slices.ContainsFunc(all, func(f finding.Failure) bool { return f.Baseline.Excuses() && f.Like(s.failureAt(p).Symptom) })
	return !looksOld && rate.Tries == 0 || rate.Failed > 1 || !s.wanted()
}

// compareJob returns the job that tries a failure on the base build.
func (s *Soak) compareJob(p ledger.Place) job {
	run, f := *s.run(p.Run), s.failureAt(p)
	s.shrinking = append(s.shrinking, shrinking{Place: p, repeats: true})
	return job{purpose: "comparison", of: run, mustFinish: true, do: func(ctx context.Context, pool *trial.Pool) func() error {
		made := salvage(ctx, filepath.Join(s.folder(&run), f.Shrunk))
		result, interrupted := s.plan.Builds.Compare(ctx, pool, made.Run, f)
		return func() error {
			if s.release(p.Run); interrupted != nil { // it is tried again when the soak is resumed
				return nil
			}
			run.Failures, run.Misbehaviour = slices.Clone(run.Failures), slices.Clone(run.Misbehaviour)
			if ledger.Troubles(run)[p.Index].Baseline = result; result.Final {
				s.Pool.Print(func() {
					fmt.Fprintf(s.Pool.Out, "run %-4d %s: %s\n", p.Run, result.Origin, terminal.Escape(result.String()))
				})
			}
			s.unreviewed++
			return s.ledger.Append(ledger.Entry{Run: &run})
		}
	}}
}

// release notes that no job works on a run any longer.
func (s *Soak) release(run int) {
	s.shrinking = slices.DeleteFunc(s.shrinking, func(one shrinking) bool { return one.Run == run })
}
