package change

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
)

// Builds are those that a soak of a store runs.
type Builds struct {
	Own  trial.Build
	Base *trial.Build // nil unless the soak tests a change
	// Added lists the system's options that the base lacks, and Varied those with a range from
	// which the soak picks.
	Added, Varied []string
}

// ForBase returns a test as the base build can run it.
func (b Builds) ForBase(t history.Test) history.Test {
	t.Options = without(t.Options, b.Added)
	return t
}

func without(options map[string]string, names []string) map[string]string {
	fewer := maps.Clone(options)
	maps.DeleteFunc(fewer, func(name, _ string) bool { return slices.Contains(names, name) })
	return fewer
}

// The limits of a comparison. A first one gives up on a failure that is rare or costly, since a
// shrunk run fails more often and costs less.
const (
	finalTries = 100
	finalCost  = 90 * time.Second
	costlyRun  = 4 * time.Second
)

// A comparison runs the same tries on both builds.
type comparison struct {
	*tries
	Builds
	original  history.Test
	adapted   bool // the tries know how the base uses its files
	identical bool // the base has the very same anomaly with the same seed
}

// Compare tries a run's failure on the base build: with the same seed, and if that passes, with
// other timing on both builds. If the failure has a Baseline already, this comparison is the final
// one, and gets more tries. The error is that of the context.
func (b Builds) Compare(ctx context.Context, p *trial.Pool, run *history.Run, f finding.Failure) (finding.Baseline, error) {
	result, err := b.compare(ctx, p, run, f)
	if err != nil {
		result = finding.Baseline{Origin: finding.OriginUnknown, Obstacle: fmt.Sprintf("It could not be tried on both builds: %v.", err)}
	}
	result.Final = f.Baseline.Origin != "" || result.Origin != finding.OriginUnknown
	return result, ctx.Err()
}

func (b Builds) compare(ctx context.Context, p *trial.Pool, run *history.Run, f finding.Failure) (result finding.Baseline, err error) {
	c := comparison{Builds: b, original: run.Test}
	pattern, err := replay.Pattern(run)
	if err == nil {
		c.tries, err = newTries(p, pattern, f)
	}
	if err != nil {
		return result, err
	}
	c.original.Brief.Known = nil
	same, shown, err := c.run(ctx, b.ForBase(c.original), *b.Base)
	switch {
	case shown == trial.Failed:
		c.identical = slices.ContainsFunc(finding.Anomalies(same.Report, f.Symptom), func(a checker.Anomaly) bool { return slices.Contains(f.Story, a.Summary) })
		return c.behindOldBug(ctx, run, pattern, finding.Baseline{Origin: finding.AlreadyPresent})
	case f.Baseline.Origin == "" && trial.Cost(run) > costlyRun && run.Test.Cluster == history.Simulated:
		return finding.Baseline{Origin: finding.OriginUnknown, Obstacle: "The base build passes with the same seed, and nothing more was tried."}, nil
	case err != nil && run.Test.NamesHolds(): // the base may lack the function
		c.anywhere, err = true, nil
	case err == nil && usesOtherFiles(run, same.Run):
		if c.adapted, err = true, c.Study(ctx, run, &b.Own); err == nil && len(b.Added) == 0 {
			_, err = c.Around(ctx, b.Base, same.Run)
		}
	}
	if err == nil {
		result, err = c.measure(ctx, f.Baseline.Origin != "")
	}
	if result.Excuses() && !c.adapted {
		return c.behindOldBug(ctx, run, pattern, result)
	}
	if err != nil || !result.Blames() || c.held() == nil {
		return result, err
	}
	c.anywhere = true // the change may only have moved an old race into another function
	elsewhere, err := c.measure(ctx, false)
	if elsewhere.Excuses() {
		result.Origin, result.Obstacle = finding.OriginUnknown, "The base build has a race with the same symptom, but in another function."
	}
	return result, err
}

// BaseHas reports whether the base build fails a test with a symptom.
func (b Builds) BaseHas(ctx context.Context, p *trial.Pool, t history.Test, s finding.Symptom) bool {
	made, err := p.Run(ctx, replay.Of(b.ForBase(t), *b.Base))
	return err == nil && resultOf(made, s) == trial.Failed
}

// usesOtherFiles reports whether a fault of a run waited for a file that another run never used.
func usesOtherFiles(run, other *history.Run) bool {
	paths := lists.Map(other.Points, func(p history.PointCount) string { return p.Path })
	return slices.ContainsFunc(run.Evidence, func(e history.Evidence) bool {
		return e.Event != nil && e.Event.Point.Path != "" && !slices.Contains(paths, e.Event.Point.Path)
	})
}

// measure runs tries on both builds until they decide, or are unlikely to.
func (c *comparison) measure(ctx context.Context, final bool) (finding.Baseline, error) {
	const triesPerFailure = 3
	b := finding.Baseline{Origin: finding.OriginUnknown}
	skipped := 0
	if final { // the first tries still count, so they must not be repeated
		b.Own, b.Base, skipped = c.failure.Baseline.Own, c.failure.Baseline.Base, finalTries
	}
	promising := func(n int) bool {
		return n <= finalTries && (n <= triesPerFailure*(1+b.Own.Failed) || final && c.pool.Spent() < finalCost)
	}
	all := c.variants()
	for n := 1; b.Origin == finding.OriginUnknown && promising(n); n++ {
		v := all.next(b)
		own, base, err := c.pair(ctx, skipped+n, *v)
		if err != nil {
			return b, err
		}
		v.learn(own, base)
		count(&b.Own, own)
		count(&b.Base, base)
		b.Origin = originOf(b.Own, b.Base)
	}
	return b, nil
}

// pair runs the nth try on both builds.
func (c *comparison) pair(ctx context.Context, n int, v variant) (own, base trial.Result, err error) {
	ownTest, ownErr := c.nth(n, false)
	baseTest, baseErr := c.nth(n, c.adapted)
	if err := cmp.Or(ownErr, baseErr); err != nil {
		return own, base, err
	}
	if generated := c.original; v.generates {
		generated.Seed, generated.Branch = ownTest.Seed, nil
		ownTest, baseTest = generated, generated
	}
	if v.plain {
		ownTest, baseTest = c.plain(ownTest), c.plain(baseTest)
	}
	ownRun, own, ownErr := c.run(ctx, ownTest, c.Own)
	baseRun, base, baseErr := c.run(ctx, c.ForBase(baseTest), *c.Base)
	// A violation that both builds have has not hidden the failure from the one that shows it.
	onlyOfBase := func(s finding.Symptom) bool { return !finding.Shows(ownRun.Report, s) }
	if base == trial.FailedOtherwise && !slices.ContainsFunc(finding.Symptoms(baseRun.Report), onlyOfBase) {
		base = trial.Passed
	}
	if own == trial.FailedOtherwise {
		own = trial.Passed
	}
	return own, base, cmp.Or(ownErr, baseErr)
}
