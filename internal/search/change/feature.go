package change

import (
	"context"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
	"rift/internal/search/trial/runspec"
)

// TryFeature repeats a test in which a feature was tried and never worked, with other timing and
// with the store's default settings. If there is a base build, it runs each try on that too. It
// stops as soon as the feature works on the own build, and then returns that try's test.
func (b Builds) TryFeature(ctx context.Context, p *trial.Pool, t history.Test, f verdict.Feature) (c ledger.FeatureCheck, working *history.Test, _ error) {
	const maxTries, calmTime = 2 * tally.Proof, history.Duration(10 * time.Second)
	c.Feature, t.Brief, t.Branch, t.Options = f, history.Brief{}, nil, without(t.Options, b.Varied)
	if f.Kind == verdict.Function { // a healthy store has no excuse
		t.Plan, t.Nemesis, t.Swarm, t.Holds, t.Time = "", nil, false, []string{history.NoHolds}, min(t.Time, calmTime)
	}
	try := func(t history.Test, build trial.Build, counts *tally.Tally) error {
		made, err := p.Run(ctx, replay.Of(t, build))
		switch tries := made.Report.Exercised()[f]; {
		case tries.Worked > 0:
			counts.Add(tally.Passed)
		case tries.Tried > 0 && err == nil:
			counts.Add(tally.Failed)
		default:
			counts.Add(tally.Inconclusive)
		}
		return err
	}
	for n := 1; n <= maxTries; n++ {
		comparing := b.Base != nil && tally.OfBase(c.Base, c.Own, false) == tally.Undecided && c.Own.Skipped+c.Base.Skipped < 2*ledger.FeatureTries
		if n > ledger.FeatureTries && !comparing {
			break
		}
		p.Showf("the %s: try %d", f, n)
		next := t
		next.Seed = runspec.BootSeed(t.Seed + int64(n))
		if err := try(next, b.Own, &c.Own); err != nil {
			return c, nil, err
		} else if c.Own.Passed() > 0 {
			return c, &next, nil
		}
		if comparing {
			if err := try(b.ForBase(next), *b.Base, &c.Base); err != nil {
				return c, nil, err
			}
		}
	}
	return c, nil, nil
}
