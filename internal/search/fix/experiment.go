package fix

import (
	"cmp"
	"context"
	"fmt"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/prose"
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
	// OtherCause, if not nil, reports whether another bug has made the build fail a test.
	OtherCause func(context.Context, history.Test) bool
	AnyPass    bool // a pass counts even if the build has missed what the failure needs
	// Earlier has the counts to continue from, or a measurement of the control.
	Earlier Counts
	Counts  // so far, including those

	strict bool // any violation counts against the build
	enough int  // if not 0, the control stops running after this many failures
	// recorded is the run that a try on real nodes repeats, with its faults as given by as. Each
	// such try has other timing by itself.
	recorded *history.Run
	as       string

	tries    []try
	examples map[tally.Result]try // the build's first run with each result
}

// A try is a test, and what the builds have shown in it.
type try struct {
	trial.Outcome // of the build; only examples keep it
	test          history.Test
	how           string // how it differs from the failing run, unless that is only in timing

	result  tally.Result
	why     string       // see [Subject.Classify]
	control tally.Result // Passed, Failed, or Inconclusive if the control did not run
	missed  func() []string
}

// Counts sum up an experiment.
type Counts struct {
	// OfControl leaves out the tries that were no evidence about the build.
	OfBuild, OfControl tally.Tally

	results  [tally.Hidden + 1]int // of the build
	controls int                   // all failures of the control
	// missed is the need of the failure that the most tries lacked, and misses is how many did.
	missed, why string
	misses      int
}

// Run runs tries until done reports true, or there are limit of them. It calls done after each. The
// counts do not depend on how many tries run at once. It may be called again after an error.
func (e *Experiment) Run(ctx context.Context, limit int, done func() bool) error {
	e.recount()
	for over := done(); !over && len(e.tries) < limit; {
		n, control := min(e.Pool.Jobs, limit-len(e.tries)), e.Control
		if !e.needsControl() {
			control = nil
		}
		own, err := e.runTries(ctx, e.Build, n)
		if err != nil {
			return err
		}
		theirs, err := e.runTries(ctx, control, n)
		if err != nil {
			return fmt.Errorf("run the build that has failed: %w", err)
		}
		for i := 0; i < n && !over; i, over = i+1, done() {
			one := try{result: tally.Passed, missed: func() []string { return nil }}
			if e.Build != nil {
				one = e.judge(ctx, own[i])
				one.Outcome, one.missed = trial.Outcome{}, e.Missed(one.Run)
			}
			if control != nil && e.needsControl() {
				if one.control, _ = e.Classify(theirs[i].Outcome); one.control == tally.Failed {
					e.Narrow(theirs[i].Run)
				} else {
					one.control = tally.Passed
				}
			}
			e.tries = append(e.tries, one)
			e.recount()
		}
	}
	return ctx.Err()
}

func (e *Experiment) needsControl() bool { return e.enough == 0 || e.OfControl.Failed < e.enough }

// runTries runs the next n tries on a build, which may be nil.
func (e *Experiment) runTries(ctx context.Context, b *trial.Build, n int) (_ []try, err error) {
	if b == nil {
		return nil, nil
	}
	tries := make([]try, n)
	if e.recorded != nil && e.recorded.Test.Cluster != history.Simulated {
		tries[0].Outcome, err = e.repeat(ctx, b)
		return tries, err
	}
	for i := range tries {
		if tries[i].test, err = e.Timing(e.Earlier.OfBuild.All()+len(e.tries)+i+1, b == e.Build); err != nil {
			return nil, err
		}
	}
	return tries, e.runAll(ctx, b, tries)
}

// runAll runs the tests of some tries on a build, and sets their outcomes.
func (e *Experiment) runAll(ctx context.Context, b *trial.Build, tries []try) error {
	nth, i := func(i int) trial.Trial {
		t := replay.Of(tries[i].test, *b)
		t.Confirm = e.strict && b == e.Build // its violations are reported
		t.Screen = t.Confirm
		return t
	}, 0
	for made, err := range e.Pool.All(ctx, len(tries), nth) {
		if err != nil {
			return fmt.Errorf("seed %d: %w", tries[i].test.Seed, err)
		}
		tries[i].Outcome, i = made, i+1
	}
	return nil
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

// TrySeed runs the failure's own test on the build. It does not count that as a try.
func (e *Experiment) TrySeed(ctx context.Context, t history.Test) (trial.Outcome, tally.Result, error) {
	own := []try{{test: t, how: fmt.Sprint("with the same seed, ", t.Seed)}}
	if err := e.runAll(ctx, e.Build, own); err != nil {
		return trial.Outcome{}, tally.Inconclusive, err
	}
	return own[0].Outcome, e.judge(ctx, own[0]).result, nil
}

// judge returns a try with the result of the build's run, and keeps the first with each result.
func (e *Experiment) judge(ctx context.Context, one try) try {
	switch one.result, one.why = e.Classify(one.Outcome); {
	case one.result == tally.Failed && e.OtherCause != nil && e.OtherCause(ctx, one.test):
		one.result, one.why = tally.Hidden, "Another bug has the same symptom."
	case one.result != tally.Failed && e.strict && one.Report.Verdict == checker.Invalid:
		one.result = tally.Hidden
	}
	if e.examples == nil {
		e.examples = make(map[tally.Result]try)
	}
	if e.Example(one.result) == nil {
		e.examples[one.result] = one
	}
	return one
}

// Example returns the first test in which the build had a result, or nil.
func (e *Experiment) Example(r tally.Result) *history.Test {
	if one, ok := e.examples[r]; ok {
		return &one.test
	}
	return nil
}

// Failing returns the first test in which the build had the failure, or else another violation. It
// returns nil if there is none.
func (e *Experiment) Failing() *history.Test {
	return cmp.Or(e.Example(tally.Failed), e.Example(tally.Hidden))
}

// recount sums up all tries anew, since each failure of the control may show that it needs less.
func (e *Experiment) recount() {
	c, misses := e.Earlier, make(map[string]int)
	for _, one := range e.tries {
		if unmet := one.missed(); one.result == tally.Passed && len(unmet) > 0 && !e.AnyPass {
			one.result = tally.Untested
			for _, need := range unmet {
				if misses[need]++; misses[need] > c.misses {
					c.missed, c.misses = need, misses[need]
				}
			}
		}
		c.OfBuild.Add(one.result)
		c.results[one.result]++
		if c.why = cmp.Or(one.why, c.why); one.control == tally.Failed {
			c.controls++
		}
		if one.control != tally.Inconclusive && (one.result == tally.Passed || one.result == tally.Failed) {
			c.OfControl.Add(one.control)
		}
	}
	e.Counts = c
}

// WhySkipped says why some tries of a build with a name were no evidence.
func (c Counts) WhySkipped(build string) string {
	if 2*c.misses > c.OfBuild.Skipped {
		return fmt.Sprintf("In %d of %s, %s never %s, which the failure needs.", c.misses, tries(c.OfBuild.All()), build, c.missed)
	}
	text := fmt.Sprintf("%s has no verdict in %d of %s", prose.Capitalize(build), c.OfBuild.Skipped, tries(c.OfBuild.All()))
	if 2*c.results[tally.Hidden] > c.OfBuild.Skipped {
		text += ", so it may have this failure, and another bug may hide it"
	}
	return text + ". " + c.why
}
