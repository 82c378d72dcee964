package change

import (
	"context"
	"math"

	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
)

// A change cannot fail much more often than a base that fails most tries. But it can do much more
// harm in each, such as losing every write where the base loses the last one.

// compareHarm returns the result of a comparison in which the base has had the failure too, given
// that result and the base's run with the same seed. If the change has done far more harm in that
// test, it counts the tries again, and only those with a harm like the change's fail.
func (c *comparison) compareHarm(ctx context.Context, same trial.Outcome, excused finding.Baseline) (finding.Baseline, error) {
	own, base := c.failure.Anomalies, max(1, finding.CountOf(same.Report, c.wanted.Symptom))
	if own < 2*tally.Clearly || own < tally.Clearly*base {
		return excused, nil
	}
	c.atLeast, c.save = int(math.Ceil(math.Sqrt(float64(own*base)))), func(finding.Baseline) {}
	worse, err := c.measure(ctx, finding.Baseline{})
	if err != nil || !worse.Blames() {
		return excused, ctx.Err() // an error shows nothing about the harm
	}
	worse.Origin, worse.AtLeast = finding.MoreFrequent, c.atLeast
	return worse, nil
}

// Classify implements [fix.Subject].
func (c *comparison) Classify(made trial.Outcome) (tally.Result, string) {
	result, why := c.tries.Classify(made)
	if result == tally.Failed && finding.CountOf(made.Report, c.wanted.Symptom) < c.atLeast {
		return tally.Passed, ""
	}
	return result, why
}
