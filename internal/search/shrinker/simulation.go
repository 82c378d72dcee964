package shrinker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/shell"
	"rift/internal/base/cli/usage"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/reports/store"
)

// inSimulation shrinks a simulated run, down to individual operations. It returns the verdict of
// the smallest run.
func (s *Shrinker) inSimulation(ctx context.Context) (checker.Verdict, error) {
	later := func(seed int64, n int) int64 {
		return runspec.LaterSeed(history.Test{Engine: s.run.Test.Engine, Seed: seed}, n)
	}
	result, err := s.search(ctx, shrink.Search{Seeds: s.Trials, LaterSeed: later}, s.simulate, s.simulatedStarts)
	if err != nil {
		return checker.Unknown, err
	}
	race, holds := "", result.Holds
	if p := (&prober{Shrinker: s, ctx: ctx, try: s.simulate}); s.settled && s.failure.Shrunk != finding.Itself {
		race, result.Case = p.race(p.withoutDiskErrors(result.Case))
	}
	defer interrupt.Allow(ctx, interrupt.SaveTime)()
	smallest, _ := s.trialOf(result.Case) // it has run
	smallest.Repeat.IfNew = true
	keeping := ctx
	if s.Soak == "" { // a soak must keep to its time, and can shrink the run again
		keeping = context.WithoutCancel(ctx)
	}
	made, err := s.Pool.Keep(keeping, smallest)
	if err != nil {
		return checker.Unknown, errors.Join(err, os.RemoveAll(made.Dir))
	}
	if !s.shows(made) {
		return checker.Unknown, fmt.Errorf("the simulation is not deterministic: %s has %v, but the same test had %s",
			made.Dir, store.Violations(made.Report), s.symptom)
	}
	found := s.findCause(ctx, s.Pool.Run, result.Case, made)
	if race != "" {
		found.Race, found.Holds = race, holds
	}
	if err := s.record(context.WithoutCancel(ctx), found); err != nil {
		return checker.Unknown, err
	}
	s.warnUnexplained(ctx, s.explain(ctx, made))
	s.print(result, made, shell.Rift("adopt", made.Dir))
	return made.Report.Verdict, nil
}

// simulate runs a candidate. Its report is empty if it has failed with an old bug.
func (s *Shrinker) simulate(ctx context.Context, t trial.Trial) (trial.Outcome, error) {
	made, err := s.Pool.Run(ctx, t)
	if err == nil && s.IsOld != nil && s.shows(made) && s.IsOld(ctx, s.Pool, t.Test, s.wanted) {
		made.Report = checker.Report{}
	}
	return made, err
}

// simulatedStarts returns the forms of a simulated run from which a search may begin. They list the
// operations, unless the faults of unmodified programs are shrunk first. A list changes the timing
// of such programs, so their last form is the run as it was, which always fails again.
func (s *Shrinker) simulatedStarts(run *history.Run) ([]shrink.Case, error) {
	planned, ran, err := s.starts(run)
	if err != nil {
		return nil, err
	}
	const few = 2
	t := s.run.Test
	generated := t.Engine == history.Native && t.Ops == nil
	original := planned
	original.Faults, original.Time = runspec.PlannedFaults(run), time.Duration(t.Time)
	if generated && (s.Soak != "" || len(planned.Faults) > few || runspec.WaitsForFailover(planned.Faults)) {
		if t.Plan == "" || nemesis.IsAdaptive(original.Faults) { // generated faults pick their events as they go
			return []shrink.Case{planned, ran, original}, nil
		}
		injected := original
		injected.Faults = slices.DeleteFunc(slices.Clone(original.Faults), func(f history.PlannedFault) bool {
			return !slices.ContainsFunc(s.run.Evidence, func(e history.Evidence) bool { return e.Fault == f.ID && !e.Skipped })
		})
		return []shrink.Case{s.brief(injected), s.brief(original), original}, nil
	}
	if planned.Ops, err = s.run.Invoked(); err != nil {
		return nil, usage.Wrap(err)
	}
	if ran.Ops = planned.Ops; t.Engine == history.Native {
		return []shrink.Case{planned, ran, original}, nil
	}
	return []shrink.Case{planned, ran}, nil
}

// brief returns a case that is not much longer than the run. A plan with optional faults has far
// more time than it uses.
func (s *Shrinker) brief(c shrink.Case) shrink.Case {
	const spare = 5 * time.Second
	start, end := store.MainPhase(s.run)
	c.Time = min(c.Time, (2*(end-start) + spare).Truncate(time.Second))
	return c
}
