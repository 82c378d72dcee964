package fix

import (
	"context"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/ledger/tally"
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
	// Classify returns what a trial shows about the bug; see [finding.Judge].
	Classify(trial.Outcome) (_ tally.Result, why string)
	// Missed returns a function that lists what the bug needs, and a run of the new build did not
	// do. Each item completes "The build never ...". The list may get shorter with each Narrow.
	Missed(*history.Run) func() []string
	// Limits says how many trials a fix gets, and what they cannot show.
	Limits() Limits
}

// Limits are the most variations and tries with other timing that a fix gets. If it gets no tries,
// the variations cover all that can happen, and it must pass each.
type Limits struct {
	Variations, Tries int
	Caveat            string // whole sentences, or ""
}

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
	What  string                            // how it differs: `with the kill fault before renaming "a"`
	Learn func(trial.Outcome, tally.Result) // may be nil
}

// refuted reports whether the new build has the failure, or another violation that counts against
// it.
func (t *test) refuted() bool {
	return t.Example(tally.Failed) != nil || t.strict && t.Failing() != nil
}

// tryAround runs the new build with the faults around those of the bug, until that refutes the fix.
// tries is the limit of the last stage.
func (t *test) tryAround(ctx context.Context, all Variations, tries int) error {
	limit, exhaustive := t.Limits().Variations, t.Limits().Tries == 0
	if t.Control != nil && tries < tally.Proof && !exhaustive { // so few cannot confirm a fix anyway
		limit = tries
	}
	for tried := 0; t.around > 0 || tried < alike; {
		var some []Variation
		for len(some) < min(t.Pool.Jobs, limit-tried) && !t.refuted() {
			v, ok := all.Next()
			if !ok {
				break
			}
			some = append(some, v)
		}
		if len(some) == 0 {
			break
		}
		t.Pool.Showf("other faults: try %d", tried+1)
		made := lists.Map(some, func(v Variation) try { return try{test: v.Test, how: v.What} })
		if err := t.runAll(ctx, t.Build, made); err != nil {
			return err
		}
		for i := 0; i < len(made) && !t.refuted(); i, tried = i+1, tried+1 {
			result := t.judge(ctx, made[i]).result
			if result == tally.Passed || result == tally.Untested { // the fix may be to refuse what the fault hits
				result, t.around = tally.Passed, t.around+1
			}
			if some[i].Learn != nil {
				some[i].Learn(made[i].Outcome, result)
			}
		}
	}
	t.untried, t.spared = all.Left()
	t.exhausted = exhaustive && t.untried == 0 && t.around > 0
	return nil
}
