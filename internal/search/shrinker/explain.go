package shrinker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"rift/internal/search/ledger/finding"
	"rift/internal/search/shrinker/siblings"
	"rift/internal/search/trial"
	"rift/internal/search/trial/judge"
)

// What the siblings of a shrunk run may cost; see [trial.Cost]. In a soak, they get half of what
// the shrinking has cost, within these limits. The runs with other options decide the ID of a
// finding, so they get at least optionsBudget.
const minBudget, maxBudget, optionsBudget = 8 * time.Second, 2 * time.Minute, 10 * time.Second

// explain finds the options that the smallest run needs, compares it with runs that pass, and saves
// the results. A soak does that only for the first example of a finding.
func (s *Shrinker) explain(ctx context.Context, smallest trial.Outcome) error {
	if s.ForBase || !siblings.Possible(smallest.Run.Test) || ctx.Err() != nil || s.Soak != "" && !s.isNew(smallest) {
		return nil
	}
	pool, budget := s.Pool, maxBudget
	if s.Soak != "" {
		budget = min(max(pool.Spent()/2, minBudget), maxBudget)
	}
	f := siblings.Failure{Run: smallest.Run, Report: smallest.Report, Build: trial.BuildOf(s.spec), Symptoms: []finding.Symptom{s.symptom}}
	c, err := siblings.Compare(ctx, pool, f, budget)
	if err != nil {
		return err
	}
	needed, optionsErr := siblings.NeededOptions(ctx, pool, f, max(budget/2, min(s.Cost/4, maxBudget/2), optionsBudget))
	for _, o := range needed {
		c.Options = append(c.Options, o.String())
	}
	ctx = context.WithoutCancel(ctx)
	err = errors.Join(optionsErr, c.Save(smallest.Dir), finding.RecordOptions(s.symptom, needed, smallest.Dir, s.run.Dir), judge.Refresh(ctx, smallest.Run))
	if err == nil && len(needed) > 0 {
		err = judge.Refresh(ctx, s.run)
	}
	return err
}

// warnUnexplained prints an error of explain. The smallest run is of use without its results.
func (s *Shrinker) warnUnexplained(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		fmt.Fprintf(s.Pool.Err, "rift: warning: %v\n", err)
	}
}

// isNew reports whether the smallest run is minimal, and unlike those of the soak's findings.
func (s *Shrinker) isNew(smallest trial.Outcome) bool {
	var examples []finding.Failure
	for _, f := range s.Findings {
		if f.Example.Minimal {
			examples = append(examples, f.Example)
		}
	}
	return slices.ContainsFunc(finding.Of(smallest.Run, smallest.Report), func(f finding.Failure) bool {
		return f.Minimal && len(finding.Group(append(examples, f))) > len(finding.Group(examples))
	})
}
