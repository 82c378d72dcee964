package fix

import (
	"cmp"
	"context"
	"fmt"

	"rift/harness/history"
	"rift/internal/search/trial"
)

// A Subject proposes the trials near a failure of a store or a command, and says what they show.
type Subject interface {
	// Bug returns a pointer to what the subject knows about the bug. It is saved as JSON.
	Bug() any
	// Study fills that in from the failing run. old is the build that it tested, or nil.
	Study(ctx context.Context, run *history.Run, old *trial.Build) error
	// Narrow learns from another failure of the old build.
	Narrow(*history.Run)
	// Renew returns a test of the old build as the new one runs it.
	Renew(history.Test) history.Test
	// Timing returns the nth try with other timing, from 1, for the old build or the new one.
	Timing(n int, isNew bool) (history.Test, error)
	// Around returns the variations for a new build, given its run with the same seed, if any.
	Around(ctx context.Context, b *trial.Build, own *history.Run) (Variations, error)
	// Classify returns what a trial shows about the bug.
	Classify(trial.Outcome) trial.Result
	// Missed returns a function that lists what the bug needs, and a run of the new build did not
	// do. Each item completes "The build never ...". The list may get shorter with each Narrow.
	Missed(*history.Run) func() []string
	// Limits says how many trials a fix gets.
	Limits() Limits
	// Caveat says in whole sentences what the trials cannot show about a fix. It may be empty.
	Caveat() string
}

// Limits are the most variations and tries with other timing that a fix gets. If it gets no tries,
// the variations cover all that can happen, and it must pass each.
type Limits struct{ Variations, Tries int }

// Variations are tests with faults around those of a bug. What one shows decides which follow.
type Variations interface {
	// Next returns the next variation, if there is one.
	Next() (Variation, bool)
	// Left returns how many are left. If they have not put the new build to the test, it says why.
	Left() (n int, untested string)
}

// A Variation is one of the [Variations].
type Variation struct {
	Test  history.Test
	What  string // how it differs: `with the kill fault before renaming "a"`
	Learn func(trial.Outcome, trial.Result)
}

// tryAround runs the new build with the faults around those of the bug, until it has a violation.
func (t *test) tryAround(ctx context.Context, all Variations) error {
	limit, exhaustive := t.Limits().Variations, t.Limits().Tries == 0
	if t.old != nil && t.tries > 0 && t.tries < proof && !exhaustive { // so few cannot confirm a fix anyway
		limit = t.tries
	}
	tried := 0
	for t.tally.around > 0 || tried < alike {
		var some []Variation
		var tests []history.Test
		for len(some) < min(t.pool.Jobs, limit-tried) && !t.tally.violated() {
			v, ok := all.Next()
			if !ok {
				break
			}
			some, tests = append(some, v), append(tests, v.Test)
		}
		if len(some) == 0 {
			break
		}
		t.pool.Showf("other faults: try %d", tried+1)
		outcomes, err := t.tryAll(ctx, t.new, tests)
		for i := 0; i < len(outcomes) && err == nil && !t.tally.violated(); i, tried = i+1, tried+1 {
			err = t.learn(ctx, some[i], outcomes[i])
		}
		if err != nil {
			return fmt.Errorf("run the new build: %w", err)
		}
	}
	t.tally.untried, t.tally.spared = all.Left()
	t.tally.exhausted = exhaustive && t.tally.untried == 0 && t.tally.around > 0
	return nil
}

// learn counts the outcome of a variation.
func (t *test) learn(ctx context.Context, v Variation, made trial.Outcome) error {
	result := t.Classify(made)
	switch v.Learn(made, result); result {
	case trial.Failed:
		t.tally.failedWith = v.What
	case trial.FailedOtherwise:
		t.tally.otherWith = v.What
	case trial.Unreadable:
		t.tally.unreadableWith = cmp.Or(t.tally.unreadableWith, v.What)
	case trial.Passed:
		t.tally.around++
	default:
		return nil
	}
	return t.keep(ctx, result, made, v.Test)
}
