package siblings

import (
	"context"
	"fmt"
	"maps"
	"time"

	"rift/internal/history/difference"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// Another value of an option changes a run's timing, so one run that passes proves little. Each
// value gets the same few seeds.
const (
	maxSeeds  = 6
	maxChance = 0.05
)

// NeededOptions returns those of the options that a soak varies without which a failure goes away.
// It begins no further run once they have cost a budget; see [trial.Cost].
func NeededOptions(ctx context.Context, pool *trial.Pool, f Failure, budget time.Duration) (needed []finding.Option, _ error) {
	own := trial.Trial{Test: f.Run.Test, Build: f.Build}
	spec, err := own.Spec()
	if err != nil {
		return nil, err
	}
	t := optionTest{search: search{Failure: f, pool: pool, left: budget}, ownFailed: []bool{true}}
	for _, o := range runspec.VariedOptions(spec.System) {
		value, set := own.Test.Options[o.Name]
		if !set || value == o.Usual {
			continue
		}
		pool.Showf("checking whether it needs --set %s=%s", o.Name, value)
		reset := own
		reset.Test.Options = maps.Clone(own.Test.Options)
		delete(reset.Test.Options, o.Name)
		if _, err := reset.Spec(); err != nil { // the other options do not allow that
			continue
		}
		switch passed, err := t.passes(ctx, own, reset); {
		case err != nil:
			return nil, fmt.Errorf("run %s without --set %s: %w", f.Run.Dir, o.Name, err)
		case passed > 0:
			needed = append(needed, finding.Option{Name: o.Name, Value: value, Default: o.Usual, Passed: passed})
		}
	}
	return needed, nil
}

// An optionTest compares a failure's options with others.
type optionTest struct {
	search
	ownFailed []bool // with its own options, by seed
}

// passes returns how many seeds have passed with other options, if none has failed, and so many
// have failed with the failure's own that chance does not explain it. Otherwise it returns 0.
func (t *optionTest) passes(ctx context.Context, own, other trial.Trial) (int, error) {
	failed := 0
	for n := 0; n < maxSeeds && !t.exhausted(); n++ {
		if result, err := t.result(ctx, other, n); err != nil || result != tally.Passed {
			return 0, err
		}
		if n == len(t.ownFailed) {
			result, err := t.result(ctx, own, n)
			if err != nil {
				return 0, err
			}
			t.ownFailed = append(t.ownFailed, result == tally.Failed)
		}
		if t.ownFailed[n] {
			failed++
		}
		if difference.Chance(failed, n+1, 0, n+1) <= maxChance {
			return n + 1, nil
		}
	}
	return 0, nil
}

// result runs a trial with its nth seed. If it passes with other options only because the event of
// a fault has not occurred, it runs again with faults that do not wait.
func (t *optionTest) result(ctx context.Context, one trial.Trial, n int) (tally.Result, error) {
	made, err := t.pool.Run(ctx, one.WithLaterSeed(n))
	if err != nil {
		return tally.Inconclusive, err
	}
	t.spend(made.Run, n == 0)
	result, timed := t.judge(made), one
	timed.Test.Plan = runspec.TimedPlan(t.Run)
	_, lacksFault := missed(t.Run, made.Run)
	if result != tally.Passed || !lacksFault || one.Test.Plan == timed.Test.Plan || maps.Equal(one.Test.Options, t.Run.Test.Options) {
		return result, nil
	}
	if _, invalid := timed.Spec(); invalid != nil {
		return tally.Inconclusive, nil
	}
	return t.result(ctx, timed, n)
}
