package fix

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
)

// An Experiment asks whether a build has a failure. It runs the failure's test with other timing on
// that build and on a control, which is known to have the failure. Tests of fixes, regression
// cases, rechecks, bisection and the comparison with a base build all use it.
type Experiment struct {
	Subject
	Pool *trial.Pool
	// Build is nil if only the control is measured. Control is nil if there is none to run.
	Build, Control *trial.Build
	// Earlier has the counts to continue from. The control's may be those of a measurement.
	Earlier Counts
	// OtherCause, if not nil, reports whether another bug has made the build fail a test.
	OtherCause func(context.Context, history.Test) bool

	strict bool // any violation counts against the build, and its runs are kept
	enough int  // if not 0, the control stops running after this many failures
	// recorded is the run that a try on real nodes repeats, with its faults as given by as. Each
	// such try has other timing by itself.
	recorded *history.Run
	as       string

	tries    []try  // of the build, in order
	failed   []bool // whether each try of the control has failed
	examples map[tally.Result]example
}

// A try is what a run of the build has shown.
type try struct {
	result tally.Result
	why    string          // see [finding.Judge]
	missed func() []string // see [Subject]
}

// An example is the build's first run with some result.
type example struct {
	trial.Outcome
	test history.Test
}

// Counts sum up an experiment.
type Counts struct {
	// Control counts only the tries in which Build passed or failed, if both run.
	Build, Control tally.Tally

	hidden, unreadable int // tries with those results
	// untested counts the tries that lacked something which the failure needs. missed is the need
	// that the most tries lacked, and misses is how many did.
	untested, misses int
	missed           string
	why              string // about the last try that was no evidence for another reason
}

// Counts sums up the tries so far. What the failure needs may shrink with each failure of the
// control, so they are counted anew each time.
func (e *Experiment) Counts() Counts {
	c, misses := e.Earlier, make(map[string]int)
	for i, one := range e.tries {
		switch unmet := one.missed(); {
		case one.result == tally.Passed && len(unmet) > 0:
			one.result = tally.Untested
			for _, need := range unmet {
				if misses[need]++; misses[need] > c.misses {
					c.missed, c.misses = need, misses[need]
				}
			}
			fallthrough
		case one.result == tally.Untested:
			c.untested++
		case one.result == tally.Hidden:
			c.hidden++
		case one.result == tally.Unreadable:
			c.unreadable++
		}
		before := c.Build.Tries
		if c.Build.Add(one.result); c.Build.Tries > before && i < len(e.failed) {
			c.Control = plus(c.Control, e.failed[i])
		}
		c.why = cmp.Or(one.why, c.why)
	}
	if e.Build == nil {
		c.Control = plus(c.Control, e.failed...)
	}
	return c
}

// plus returns a tally with further tries, given whether each has failed.
func plus(t tally.Tally, failed ...bool) tally.Tally {
	t.Failed += lists.Count(failed, func(f bool) bool { return f })
	t.Tries += len(failed)
	return t
}

// Unreadable reports whether the build has left data unreadable in any try. No number of passes
// then shows that it has not lost that data.
func (c Counts) Unreadable() bool { return c.unreadable > 0 }

// WhySkipped says why some tries of a build with a name were no evidence.
func (c Counts) WhySkipped(build string) string {
	if 2*c.misses > c.Build.Skipped {
		return fmt.Sprintf("In %d of %s, %s never %s, which the failure needs.", c.misses, tries(c.Build.All()), build, c.missed)
	}
	return fmt.Sprintf("In %d of %s, %s was not put to the test. %s", c.Build.Skipped, tries(c.Build.All()), build, c.why)
}

// Example returns the first test in which the build had a result, or nil.
func (e *Experiment) Example(r tally.Result) *history.Test {
	if x, ok := e.examples[r]; ok {
		return &x.test
	}
	return nil
}

// Run runs tries until done reports true, or there are limit of them. It calls done after each.
// The counts do not depend on how many tries run at once. It may be called again after an error.
func (e *Experiment) Run(ctx context.Context, limit int, done func(Counts) bool) error {
	ran := func() int {
		if e.Build == nil {
			return len(e.failed)
		}
		return len(e.tries)
	}
	for over := done(e.Counts()); !over && ran() < limit; {
		first, last := ran(), min(ran()+e.Pool.Jobs, limit)
		own, err := e.runTries(ctx, e.Build, first, last)
		if err != nil {
			return err
		}
		var control []example
		measured := len(e.failed) // an earlier measurement may be ahead
		if e.enough == 0 || e.Counts().Control.Failed < e.enough {
			if control, err = e.runTries(ctx, e.Control, measured, last); err != nil {
				return fmt.Errorf("run the build that has failed: %w", err)
			}
		}
		for n := first; n < last && !over; n++ {
			var paired *trial.Outcome
			for len(e.failed) <= n && len(e.failed)-measured < len(control) {
				paired = e.countControl(control[len(e.failed)-measured].Outcome)
			}
			if e.Build != nil {
				if err := e.count(ctx, own[n-first], paired); err != nil {
					return err
				}
			}
			over = done(e.Counts())
		}
	}
	return nil
}

// runTries runs the tries after first and up to last on a build, which may be nil.
func (e *Experiment) runTries(ctx context.Context, b *trial.Build, first, last int) ([]example, error) {
	if b == nil || first >= last {
		return nil, nil
	}
	if e.recorded != nil && e.recorded.Test.Cluster != history.Simulated {
		made, err := e.repeat(ctx, b)
		return []example{{Outcome: made}}, err
	}
	var tests []history.Test
	for n := first; n < last; n++ {
		test, err := e.Timing(e.Earlier.Build.All()+n+1, b == e.Build)
		if err != nil {
			return nil, err
		}
		tests = append(tests, test)
	}
	return e.runAll(ctx, b, tests)
}

// runAll runs some tests on a build, and returns their outcomes in order.
func (e *Experiment) runAll(ctx context.Context, b *trial.Build, tests []history.Test) (all []example, _ error) {
	nth := func(i int) trial.Trial {
		t := replay.Of(tests[i], *b)
		t.Confirm = e.strict && b == e.Build // its violations are reported
		t.Screen = t.Confirm
		return t
	}
	for made, err := range e.Pool.All(ctx, len(tests), nth) {
		if err != nil {
			return nil, fmt.Errorf("seed %d: %w", tests[len(all)].Seed, err)
		}
		all = append(all, example{made, tests[len(all)]})
	}
	return all, nil
}

// repeat replays the recorded run on a build, and keeps its directory.
func (e *Experiment) repeat(ctx context.Context, b *trial.Build) (trial.Outcome, error) {
	again, err := replay.Repetition(e.recorded, *b, e.as)
	if err != nil {
		return trial.Outcome{}, err
	}
	if again.HasSiblings = true; b == e.Build {
		again.Test = e.Renew(again.Test)
	}
	return e.Pool.Keep(ctx, again)
}

// countControl counts a try of the control, and returns it if it has failed.
func (e *Experiment) countControl(made trial.Outcome) *trial.Outcome {
	failed := e.fails(made)
	if e.failed = append(e.failed, failed); !failed {
		return nil
	}
	e.Narrow(made.Run)
	return &made
}

// fails reports whether there is a run, and it has the failure.
func (e *Experiment) fails(made trial.Outcome) bool {
	if made.Run == nil {
		return false
	}
	result, _ := e.Classify(made)
	return result == tally.Failed
}

// count counts a try of the build. control is the same try of the control, if that has failed.
func (e *Experiment) count(ctx context.Context, x example, control *trial.Outcome) error {
	result, why := e.judge(ctx, x)
	if result == tally.Hidden && !e.strict && control != nil && hidesNothing(x.Outcome, *control) {
		result, why = tally.Passed, ""
	}
	e.tries = append(e.tries, try{result, why, e.Missed(x.Run)})
	return e.keep(ctx, result, x)
}

// hidesNothing reports whether a failed try of the control had all the violations of the build's.
// Those have then not kept the failure from being noticed.
func hidesNothing(build, control trial.Outcome) bool {
	others := finding.Wants(build.Run, build.Report)
	evidence, _ := finding.Judge(build.Run, build.Report)
	return evidence == tally.Passed && !slices.ContainsFunc(others, func(w finding.Want) bool {
		result, _ := finding.Judge(control.Run, control.Report, w)
		return result != tally.Failed
	})
}

// TrySeed runs the failure's own test on the build. It counts only a failure, since any change may
// have spoilt the seed.
func (e *Experiment) TrySeed(ctx context.Context, t history.Test) (trial.Outcome, tally.Result, error) {
	all, err := e.runAll(ctx, e.Build, []history.Test{t})
	if err != nil {
		return trial.Outcome{}, tally.Inconclusive, err
	}
	result, _ := e.judge(ctx, all[0])
	if result == tally.Failed {
		e.Earlier.Build.Add(result)
	} else if result == tally.Unreadable {
		e.Earlier.unreadable++
	}
	return all[0].Outcome, result, e.keep(ctx, result, all[0])
}

// judge returns what a run of the build shows.
func (e *Experiment) judge(ctx context.Context, x example) (tally.Result, string) {
	result, why := e.Classify(x.Outcome)
	switch {
	case result == tally.Failed && e.OtherCause != nil && e.OtherCause(ctx, x.test):
		return tally.Hidden, "Another bug has the same symptom."
	case result != tally.Failed && e.strict && x.Report.Verdict == checker.Invalid:
		return tally.Hidden, why
	}
	return result, why
}

// keep remembers a run of the build, if it is the first with its result. A strict experiment also
// saves its directory, unless it has passed.
func (e *Experiment) keep(ctx context.Context, result tally.Result, x example) error {
	if _, kept := e.examples[result]; kept || result == tally.Passed {
		return ctx.Err()
	}
	if e.strict && x.Dir == "" && result != tally.Untested {
		saved, err := e.Pool.Keep(ctx, replay.Of(x.test, *e.Build))
		if err != nil && ctx.Err() == nil { // the result stands all the same
			fmt.Fprintf(e.Pool.Err, "rift: warning: cannot keep the run: %v\n", err)
		}
		x.Dir = saved.Dir
	}
	if e.examples == nil {
		e.examples = make(map[tally.Result]example)
	}
	e.examples[result] = x
	return ctx.Err()
}
