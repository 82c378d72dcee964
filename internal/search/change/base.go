package change

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/harness/sim"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/fix"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
)

// Builds are those that a soak of a store runs.
type Builds struct {
	Own  trial.Build
	Base *trial.Build // nil unless the soak tests a change
	// Added lists the system's options that the base lacks, and Varied those for which the soak
	// picks a value.
	Added, Varied []string
	// Races lists the functions in which holds have made the base fail.
	Races []string
}

// ForBase returns a test as the base build can run it.
func (b Builds) ForBase(t history.Test) history.Test {
	t.Options = without(t.Options, b.Added)
	return t
}

func without(options map[string]string, names []string) map[string]string {
	fewer := maps.Collect(maps.All(options)) // never nil
	maps.DeleteFunc(fewer, func(name, _ string) bool { return slices.Contains(names, name) })
	return fewer
}

// The limits of a comparison. A first one gives up if failures are expensive, since a shrunk run
// costs less. But that run may also fail less often, so each failure of the change buys more time.
const (
	firstCost, finalCost = 8 * time.Second, 90 * time.Second
	finalTries           = 200
	triesPerFailure      = 3 // a first one gets as many tries, and twice as many for each failure
)

// origins has the origin of a failure for each answer to whether the base has it.
var origins = map[tally.Answer]finding.Origin{
	tally.Undecided: finding.OriginUnknown, tally.Present: finding.AlreadyPresent, tally.Rarer: finding.MoreFrequent, tally.Absent: finding.Introduced,
}

// A comparison is the [fix.Subject] that asks whether the base has a failure of the change.
type comparison struct {
	*tries
	Builds
	pool     *trial.Pool
	original history.Test
	wanted   finding.Want
	save     func(finding.Baseline)

	diverged history.Duration // when the run's replicas did, or 0
	// suspects lists the functions in which a rare failure may need holds. The tries use them from
	// number firstProbe on, unless that is 0.
	suspects   []string
	firstProbe int
	own        tally.Tally // the change's tries so far
	chosenAt   int         // how many had passed when one failed with a suspect's holds
	atLeast    int         // a try fails only with so many anomalies; see compareHarm
}

// Compare tries a run's failure on the base build: with the same seed, and if that passes, with
// other timing on both builds. If the failure has a Baseline already, this comparison continues
// from it, is the final one, and gets more tries. It calls save with the counts after each.
//
// If the base has the failure too, milder lists tests that may show a new bug behind the old one.
// The error is that of the context.
func (b Builds) Compare(ctx context.Context, p *trial.Pool, run *history.Run, f finding.Failure, save func(finding.Baseline)) (result finding.Baseline, milder []history.Test, err error) {
	c := comparison{Builds: b, pool: p, original: run.Test, save: save, diverged: history.Duration(replay.Diverged(run))}
	c.original.Brief.Known, c.wanted = nil, f.Want()
	// An old bug that takes a crash does not excuse a failure that came before any.
	c.wanted.Without = (faultclass.OfFiles | faultclass.SetOf(faultclass.Crashes)) &^ finding.Violations(f)[0].Faults.Widened()
	wanted := []finding.Want{c.wanted}
	if own := f.Baseline.Own; own.Tries > 0 && own.Failed == 0 { // clients may seldom notice its cause
		wanted = append(wanted, f.Divergence()...)
	}
	for i := range wanted {
		wanted[i].Without = c.wanted.Without
	}
	pattern, err := replay.Pattern(run)
	if err == nil {
		c.tries, err = newTries(p, pattern, f, wanted...)
	}
	if err == nil {
		result, err = c.compare(ctx, run)
	}
	if err != nil {
		result = finding.Baseline{Origin: finding.OriginUnknown, Obstacle: fmt.Sprintf("It could not be tried on both builds: %v.", err)}
	} else if result.Excuses() {
		milder = b.milder(pattern, len(run.Holds) > 0)
	}
	result.Final = f.Baseline.Origin != "" || result.Origin != finding.OriginUnknown
	result.Cost = f.Baseline.Cost + history.Duration(p.Spent())
	return result, milder, ctx.Err()
}

func (c *comparison) compare(ctx context.Context, run *history.Run) (result finding.Baseline, err error) {
	f := c.failure
	same, fails, err := c.onBase(ctx, c.pool, c.original, c.wanted)
	if err == nil && !fails && usesOtherFiles(run, same.Run) {
		fails, err = c.withItsFiles(ctx, run, same.Run)
	} else if err != nil && run.Test.NamesHolds() { // the base may lack the function
		c.anywhere, err = true, nil
	}
	if fails {
		return c.compareHarm(ctx, same, finding.Baseline{Origin: finding.AlreadyPresent})
	}
	if err == nil {
		c.suspects = suspectsOf(run, cmp.Or(same.Run, new(history.Run)), c.Races)
		result, err = c.measure(ctx, f.Baseline)
	}
	if err == nil && result.Excuses() {
		return c.compareHarm(ctx, same, result)
	}
	if err != nil || !result.Blames() || c.held() == nil {
		return result, err
	}
	// The change may only have moved an old race into another function.
	c.anywhere, c.save = true, func(finding.Baseline) {}
	elsewhere, err := c.measure(ctx, finding.Baseline{})
	if elsewhere.Excuses() {
		result.Origin, result.Obstacle = finding.OriginUnknown, "The base build has a race with the same symptom, but in another function."
	}
	return result, err
}

// withItsFiles aims the faults of a run at the files that the base has instead, given the base's
// run of the same test. It reports whether the base then fails with the same seed.
func (c *comparison) withItsFiles(ctx context.Context, run, ofBase *history.Run) (fails bool, err error) {
	if err = c.Study(ctx, run, &c.Own); err != nil || len(c.Added) > 0 {
		return false, err
	}
	if _, err = c.Around(ctx, c.Base, ofBase); err != nil || run.Test.Plan == "" {
		return false, err
	}
	renamed := c.original
	renamed.Plan = c.NewPlan(0)
	return c.BaseHas(ctx, c.pool, renamed, c.wanted), nil
}

// onBase runs a test on the base build, and reports whether that has a failure. The run ends at its
// first violation if that can be enough; only final reads show that a write is lost.
func (b Builds) onBase(ctx context.Context, p *trial.Pool, test history.Test, w finding.Want) (made trial.Outcome, fails bool, err error) {
	t := replay.Of(b.ForBase(test), *b.Base)
	for t.EndEarly = w.Breaks != guarantee.Durability; ; t.EndEarly = false {
		if made, err = p.Run(ctx, t); err != nil {
			return made, false, err
		}
		if result, _ := finding.Judge(made.Run, made.Report, w); result == tally.Failed || !sim.EndedEarly(made.Run.Phases) {
			return made, result == tally.Failed, nil
		}
	}
}

// BaseHas reports whether the base build fails a test with a failure.
func (b Builds) BaseHas(ctx context.Context, p *trial.Pool, t history.Test, w finding.Want) bool {
	_, fails, _ := b.onBase(ctx, p, t, w) // an error shows nothing
	return fails
}

// usesOtherFiles reports whether a fault of a run waited for a file that another run never used.
func usesOtherFiles(run, other *history.Run) bool {
	paths := lists.Map(other.Points, func(p history.PointCount) string { return p.Path })
	return slices.ContainsFunc(run.Evidence, func(e history.Evidence) bool {
		return e.Event != nil && e.Event.Point.Path != "" && !slices.Contains(paths, e.Event.Point.Path)
	})
}

// measure continues with tries on both builds until they decide, or are unlikely to.
func (c *comparison) measure(ctx context.Context, before finding.Baseline) (b finding.Baseline, err error) {
	e := fix.Experiment{Subject: c, Pool: c.pool, Build: c.Base, Control: &c.Own, AnyPass: true, Earlier: fix.Counts{OfBuild: before.Base, OfControl: before.Own}}
	began := c.pool.Spent()
	err = e.Run(ctx, finalTries, func() bool {
		b = finding.Baseline{Origin: origins[tally.OfBase(e.OfBuild, e.OfControl, false)], Own: e.OfControl, Base: e.OfBuild, Cost: before.Cost + history.Duration(c.pool.Spent())}
		ran, counted := b.Base.All()-before.Base.All(), b.Base.Tries-before.Base.Tries
		if failing := e.Example(tally.Failed); failing != nil && c.firstProbe > 0 && failing.NamesHolds() {
			b.Race = failing.Holds[0]
		}
		if b.Origin != finding.OriginUnknown {
			return true
		} else if ran > 2*counted {
			b.Obstacle = e.WhySkipped("the base build")
		}
		c.steer(b.Own, b.Base.All())
		lead := time.Duration(1 + max(0, b.Own.Failed-2*b.Base.Failed)) // the larger it is, the nearer is the answer
		if c.save(b); before.Origin == "" {
			return c.pool.Spent()-began >= lead*firstCost || ran >= triesPerFailure*(1+2*b.Own.Failed)
		}
		return time.Duration(b.Cost) >= finalCost+lead*firstCost || ran >= triesPerFailure*(2+counted)
	})
	if err == nil && before.Origin != "" && b.Obstacle == "" {
		b.Origin = origins[tally.OfBase(b.Base, b.Own, true)]
	}
	return b, err
}
