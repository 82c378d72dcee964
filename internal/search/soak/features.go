package soak

import (
	"context"
	"fmt"
	"slices"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger"
	"rift/internal/search/trial"
)

// A feature that was tried and never worked keeps a soak from passing. It gets a few more tries,
// since it may only have met an outage, and since the change is to blame if the base has it.

// maxFeatureChecks limits the features that get further tries. A dead store lacks them all.
const maxFeatureChecks = 3

// nextFeatureCheck returns the job that tries the next feature that has never worked.
func (s *Soak) nextFeatureCheck() (job, bool) {
	r := s.Record
	if s.plan.Builds == nil || s.halted() || s.checkingFeature || len(s.plan.First) > 0 || len(r.FeatureChecks) >= maxFeatureChecks {
		return job{}, false
	}
	f, ok := lists.Find(r.Exercised.NeverWorked(), s.needsCheck)
	if !ok {
		return job{}, false
	}
	run, builds := ledger.FirstToTry(r, f), *s.plan.Builds
	done := s.announce(fmt.Sprintf("trying the %s again", f))
	s.checkingFeature = true
	return job{purpose: "feature", of: run, ends: whenDone, do: func(ctx context.Context, pool *trial.Pool) func() error {
		check, working, err := builds.TryFeature(ctx, pool, history.LoadRecords(s.folder(&run)).Test, f)
		return func() error {
			done()
			if s.checkingFeature = false; ctx.Err() != nil { // a resumed soak tries again
				return nil
			}
			if err != nil {
				s.Log.Info("could not try a feature", "feature", f, "error", err)
			} else if working != nil { // only a run is evidence
				s.queue(*working, fmt.Sprint("another try of the ", f), Recheck{})
			}
			r.FeatureChecks = append(r.FeatureChecks, check)
			s.unreviewed++
			return nil
		}
	}}, true
}

// needsCheck reports whether further tries of a feature that has never worked are due, and may
// change the verdict. Without a base, a later run may yet show the feature, so the tries come last.
func (s *Soak) needsCheck(f verdict.Feature) bool {
	r := s.Record
	checked := slices.ContainsFunc(r.FeatureChecks, func(c ledger.FeatureCheck) bool { return c.Feature == f })
	switch {
	case checked, ledger.FirstToTry(r, f).Dir == "", slices.Contains(r.Exercised.Lost(), f), r.Gate() == checker.Invalid:
		return false
	case s.plan.Builds.Base != nil:
		return true
	case s.wanted() || s.running > 0:
		return false
	}
	return ledger.UsedToWork(r, f) || f.Kind == verdict.Function && r.Counts.Valid+r.Counts.Invalid > 0
}
