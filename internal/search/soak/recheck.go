package soak

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/terminal"
	"rift/internal/base/lists"
	"rift/internal/prose"
	"rift/internal/search/change"
	"rift/internal/search/fix"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
)

// A soak begins with the regression cases and the findings of earlier soaks. It leaves a reproducer
// of each of its own findings for the next one.

// A Recheck tests whether the build has a bug that an earlier one had.
type Recheck struct {
	ledger.Recheck
	Do      func(context.Context, *trial.Pool) (fix.Result, error)
	Failure finding.Failure // of an earlier finding, which a run that fails again inherits
}

// openRechecks records the plan's rechecks, and drops those that were settled before a resume.
func (s *Soak) openRechecks() {
	r := s.Record
	r.Rechecks = lists.Filter(r.Rechecks, func(c ledger.Recheck) bool { return ledger.Settled(r, c) })
	s.plan.Rechecks = lists.Filter(s.plan.Rechecks, func(c Recheck) bool { return ledger.RecheckOf(r, c.Name).Name == "" })
	for _, c := range s.plan.Rechecks {
		c.Reason = "The soak did not get to it."
		r.Rechecks = append(r.Rechecks, c.Recheck)
	}
}

// nextRecheck returns the job for the next one. The verdict needs all regression cases, but earlier
// findings are rechecked only in the first third of the soak's time.
func (s *Soak) nextRecheck() (job, bool) {
	r := s.Record
	s.plan.Rechecks = lists.Filter(s.plan.Rechecks, func(c Recheck) bool { return c.IsCase || r.Time == 0 || r.Worked < r.Time/3 })
	if len(s.plan.Rechecks) == 0 || len(s.plan.First) > 0 || s.halted() {
		return job{}, false
	}
	c := s.plan.Rechecks[0]
	s.plan.Rechecks = s.plan.Rechecks[1:]
	done := s.announce("rechecking " + c.Name)
	return job{purpose: "recheck", of: ledger.Run{Simulated: true, Build: r.Build.Digest}, ends: endIf(c.IsCase), do: func(ctx context.Context, pool *trial.Pool) func() error {
		result, err := c.Do(ctx, pool)
		if c.Verdict, c.Reason = result.Outcome.Verdict(), result.Reason; err != nil {
			c.Verdict, c.Reason = checker.Unknown, fmt.Sprintf("Its test could not run: %v.", err)
		}
		return func() error {
			done()
			r.Rechecks[slices.IndexFunc(r.Rechecks, func(other ledger.Recheck) bool { return other.Name == c.Name })] = c.Recheck
			if result.Failing != nil {
				s.queue(*result.Failing, "recheck of "+c.Name, c)
			}
			s.Pool.Print(func() {
				fmt.Fprintf(s.Pool.Out, "recheck  %s %s\n", prose.Mark(c.Verdict), terminal.Escape(c.Name+": "+c.Reason))
			})
			return nil
		}
	}}, true
}

// queue makes a test one of the next runs, if it is valid. It may be that of a recheck. What a soak
// learns from a run changes the runs after it. So if the user has given the seed, the run of an
// earlier soak's finding comes last.
func (s *Soak) queue(t history.Test, style string, c Recheck) {
	run, err := s.plan.RunOf(t)
	if run.Source, run.Recheck, run.Style = ledger.RecheckSource, c.Name, style; c.Verdict == checker.Invalid {
		run.Inherits = c.Failure
	}
	switch {
	case err != nil:
	case s.Record.SeedGiven && c.Name != "" && !c.IsCase:
		s.last = append(s.last, run)
	default:
		s.plan.First = append(s.plan.First, run)
	}
}

// addReproducers gives each finding of the simulated soak in dir the reproducer of its example.
func addReproducers(dir string, r *ledger.Soak) {
	all := make(map[string]ledger.Reproducer)
	for _, g := range r.Failures {
		if known, ok := r.Reproducers[ledger.Key(g)]; ok && (known.Failure.Minimal || known.Failure.Shrunk == g.Example.Shrunk) {
			all[ledger.Key(g)] = known
		} else if filepath.IsLocal(g.Dir) && r.Command == nil && g.Status != ledger.NotPromised {
			run := history.LoadRecords(filepath.Join(dir, g.Dir))
			if one, err := change.ReproducerOf(run, g.Example); err == nil && run.Test.Cluster == history.Simulated {
				all[ledger.Key(g)] = one
			}
		}
	}
	r.Reproducers = all
}

// nextMeasurement returns the job that measures how often a shrunk finding shows, without which no
// later soak could call it fixed. A young soak does that only towards its end, or after it.
func (s *Soak) nextMeasurement() (job, bool) {
	const lastShare, leastBudget, mostBudget = 5, 3 * time.Second, time.Minute
	r := s.Record
	left, limited := s.timeLeft()
	due := !s.wanted() || !ledger.IsYoung(r) || limited && left < time.Duration(r.Time)/lastShare
	if s.plan.Builds == nil || s.plan.Builds.Base != nil || !due || s.grace.Err() != nil || s.halted() {
		return job{}, false
	}
	g, ok := lists.Find(r.Failures, func(g ledger.Group) bool {
		run := ledger.Example(r, g)
		return g.Example.Minimal && run.Simulated && run.Build == r.Build.Digest && g.Status != ledger.NotPromised &&
			r.Reproducers[ledger.Key(g)].Rate.Tries == 0 && !slices.Contains(s.measured, g.Dir)
	})
	if !ok {
		return job{}, false
	}
	s.measured = append(s.measured, g.Dir)
	budget := leastBudget + ledger.Searched(r)/knownShare
	done := s.announce("measuring how often " + g.ID + " shows")
	return job{purpose: "measurement", of: ledger.Example(r, g), ends: afterGrace, do: func(ctx context.Context, pool *trial.Pool) func() error {
		one, err := change.Measure(ctx, pool, salvage(ctx, filepath.Join(s.Dir, g.Dir)).Run, g.Example, s.plan.Builds.Own, min(budget, mostBudget))
		return func() error {
			done()
			if addReproducers(s.Dir, r); err == nil {
				r.Reproducers[ledger.Key(g)] = one
			} else {
				s.Log.Info("could not measure a finding", "finding", g.Name(), "error", err)
			}
			return nil
		}
	}}, true
}
