// Package fix finds out whether a new build still has a bug that an old one had.
//
// A build that passes the failing run proves little: any change moves the timing, and a change may
// avoid the work in which the bug lay. So a fix is confirmed only if the new build was put to the
// same test:
//
//  1. It runs with the seed of the failing run.
//  2. It runs with the faults around those of that run: at its own crash points nearby, with other
//     kinds of loss, for longer, or with threads held elsewhere.
//  3. It runs with other timing. Such a try counts only if it has met each condition that every
//     failure of the old build has met, or its counterpart.
//
// A [Subject] proposes those trials. [Confirm] compares the new build with the old one. [Measure]
// describes the old build's bug, with which [Guard.Check] does the same for later builds.
package fix

import (
	"context"
	"fmt"

	"rift/harness/history"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
)

// A test puts a new build to the test that an old one failed.
type test struct {
	Subject
	pool     *trial.Pool
	original history.Test // that the old build has failed
	new      *trial.Build
	old      *trial.Build // nil if there is none to compare with
	tries    int          // how many were asked for; 0: as many as it takes
	// recorded is the run that a try on real nodes repeats, with its faults as given by as. Each
	// such try has other timing by itself.
	recorded *history.Run
	as       string

	tally        tally
	failedAtOnce bool                           // the new build had the bug's violation with the same seed
	examples     map[trial.Result]trial.Outcome // the new build's first run with each result but a pass
}

// newTest returns a test without builds.
func newTest(p *trial.Pool, s Subject, original history.Test) *test {
	return &test{Subject: s, pool: p, original: original, examples: make(map[trial.Result]trial.Outcome)}
}

func (t *test) simulated() bool { return t.original.Cluster == history.Simulated }

func (t *test) count() counts { return t.tally.count() }

// trialOf returns the trial of a test on a build. Only the new build's violations are reported.
func (t *test) trialOf(one history.Test, b *trial.Build) trial.Trial {
	tried := replay.Of(one, *b)
	tried.Confirm, tried.Screen = b == t.new, b == t.new
	return tried
}

// tryAll runs some tests on a build, and returns their outcomes in order.
func (t *test) tryAll(ctx context.Context, b *trial.Build, tests []history.Test) (outcomes []trial.Outcome, _ error) {
	for made, err := range t.pool.All(ctx, len(tests), func(i int) trial.Trial { return t.trialOf(tests[i], b) }) {
		if err != nil {
			return nil, fmt.Errorf("seed %d: %w", tests[len(outcomes)].Seed, err)
		}
		outcomes = append(outcomes, made)
	}
	return outcomes, nil
}

// repeat replays the recorded run on a build, and keeps its directory.
func (t *test) repeat(ctx context.Context, b *trial.Build) (trial.Outcome, error) {
	again, err := replay.Repetition(t.recorded, *b, t.as)
	if err != nil {
		return trial.Outcome{}, err
	}
	if again.HasSiblings = true; b == t.new {
		again.Test = t.Renew(again.Test)
	}
	return t.pool.Keep(ctx, again)
}

// tryTiming runs some tries with other timing on a build. first is the number of the first, from 1.
func (t *test) tryTiming(ctx context.Context, b *trial.Build, first, count int) (tests []history.Test, _ []trial.Outcome, err error) {
	tests = make([]history.Test, count)
	if !t.simulated() {
		made, err := t.repeat(ctx, b)
		return tests, []trial.Outcome{made}, err
	}
	for i := range tests {
		if tests[i], err = t.Timing(first+i, b == t.new); err != nil {
			return nil, nil, err
		}
	}
	outcomes, err := t.tryAll(ctx, b, tests)
	return tests, outcomes, err
}

// tryOld runs the old build until it has had a number of tries.
func (t *test) tryOld(ctx context.Context, upTo int) error {
	for done := len(t.tally.old); done < upTo; done = len(t.tally.old) {
		_, outcomes, err := t.tryTiming(ctx, t.old, done+1, min(t.pool.Jobs, upTo-done))
		if err != nil {
			return fmt.Errorf("run the old build: %w", err)
		}
		for _, made := range outcomes {
			failed := t.Classify(made) == trial.Failed
			if t.tally.old = append(t.tally.old, failed); failed {
				t.Narrow(made.Run)
			}
		}
	}
	return nil
}

// A goal says how long a test tries other timing.
type goal struct {
	limit int // of tries
	// compares reports whether the old build should run the next tries too.
	compares func(counts) bool
	// reached reports whether further tries are needless.
	reached func(counts) bool
}

// run tests the new build after its run with the same seed, which did not have the bug's violation.
func (t *test) run(ctx context.Context, own trial.Outcome, g goal) error {
	t.pool.Showf("looking at the new build's file calls")
	around, err := t.Around(ctx, t.new, own.Run)
	if err != nil {
		return fmt.Errorf("run the new build: %w", err)
	}
	if err := t.tryAround(ctx, around); err != nil {
		return err
	}
	for first := 1; first <= g.limit && t.Limits().Tries > 0 && !g.reached(t.count()); first = len(t.tally.new) + 1 {
		t.pool.Showf("other timing: try %d of at most %d; so far, %s", first, g.limit, t.count())
		if err := t.tryNext(ctx, min(t.pool.Jobs, g.limit-first+1), g); err != nil {
			return err
		}
	}
	return nil
}

// tryNext runs the next tries with other timing, and counts them until the goal is reached.
func (t *test) tryNext(ctx context.Context, count int, g goal) error {
	done := len(t.tally.new)
	tests, outcomes, err := t.tryTiming(ctx, t.new, done+1, count)
	if err != nil {
		return fmt.Errorf("run the new build: %w", err)
	}
	if g.compares(t.count()) {
		if err := t.tryOld(ctx, done+count); err != nil {
			return err
		}
	}
	for i, made := range outcomes {
		result := t.Classify(made)
		t.tally.new = append(t.tally.new, try{result, t.Missed(made.Run)})
		if err := t.keep(ctx, result, made, tests[i]); err != nil || g.reached(t.count()) {
			return err
		}
	}
	return nil
}

// keep saves a run of the new build, if it is the first with its result, and that is not a pass.
func (t *test) keep(ctx context.Context, result trial.Result, made trial.Outcome, tried history.Test) error {
	if _, kept := t.examples[result]; kept || result == trial.Passed {
		return nil
	}
	if made.Dir == "" {
		saved, err := t.pool.Keep(ctx, replay.Of(tried, *t.new))
		if err != nil && ctx.Err() == nil { // the result stands all the same
			fmt.Fprintf(t.pool.Err, "rift: warning: cannot keep the run: %v\n", err)
		}
		made.Dir = saved.Dir
	}
	t.examples[result] = made
	return ctx.Err()
}
