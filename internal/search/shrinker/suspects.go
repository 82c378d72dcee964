package shrinker

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/search/ledger/finding"
)

// errExplained ends the search for a failure that has the symptom of one of the soak's findings,
// and goes away without its cause.
var errExplained = errors.New("the failure is that of a known finding")

// A startsFunc returns the forms of a run from which a search may begin. The last is the most like
// the run itself.
type startsFunc func(run *history.Run) ([]shrink.Case, error)

// ruleOutSuspects repeats the run without the causes of the soak's findings. If it still fails, it
// shows another bug, and the search must not slip to a known one. ruleOutSuspects returns the forms
// of the run from which the search begins.
func (s *Shrinker) ruleOutSuspects(ctx context.Context, try func(context.Context, shrink.Case) (shrink.Found, error), startsOf startsFunc) ([]shrink.Case, error) {
	if len(s.suspects.Faults) == 0 {
		return startsOf(s.run)
	}
	starts, err := startsOf(s.withoutSuspects())
	if err != nil {
		return nil, err
	}
	found, err := try(ctx, starts[len(starts)-1])
	switch {
	case err != nil:
		return nil, err
	case found.Fails:
		found.Use()
		s.found = found
		return starts, nil
	case !s.suspects.SameSymptom:
		return startsOf(s.run)
	}
	if err := finding.RecordGone(s.run, s.failure, s.suspects.Findings); err != nil {
		return nil, fmt.Errorf("note the result in %s: %w", s.run.Dir, err)
	}
	return nil, errExplained
}

// withoutSuspects returns the run with a plan in which the suspects are harmless, or are left out
// with the faults that follow them.
func (s *Shrinker) withoutSuspects() *history.Run {
	run := *s.run
	dropped := make(map[string]bool) // whether the last fault of each lane was
	run.Plan.Faults = slices.DeleteFunc(slices.Clone(run.Plan.Faults), func(f history.PlannedFault) bool {
		args, suspect := s.suspects.Faults[f.ID]
		dropped[f.Lane] = suspect && args == nil || f.Trigger.Follows() && dropped[f.Lane]
		return dropped[f.Lane]
	})
	for i, f := range run.Plan.Faults {
		if args := s.suspects.Faults[f.ID]; args != nil {
			run.Plan.Faults[i].Args = args
		}
	}
	return &run
}
