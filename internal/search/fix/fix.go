// Package fix finds out whether a build has a failure that another one had. An [Experiment] runs
// and counts the tries for every such question, and a [Subject] proposes them.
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
// [Confirm] compares the new build with the old one. [Measure] describes the old build's bug, with
// which [Guard.Check] does the same for later builds.
package fix

import (
	"context"
	"fmt"

	"rift/harness/history"
)

// A test puts a new build through those three stages. The old build is its control.
type test struct {
	Experiment
	around    int    // variations that the new build passed
	untried   int    // variations beyond the limit
	spared    string // why the variations have not put the new build to the test
	exhausted bool   // they cover all that can happen, and none is left
}

// run runs the last two stages, given the new build's run with the original seed.
func (t *test) run(ctx context.Context, own *history.Run, limit int, done func() bool) error {
	t.Pool.Showf("looking at the new build's file calls")
	around, err := t.Around(ctx, t.Build, own)
	if err == nil {
		err = t.tryAround(ctx, around, limit)
	}
	if err != nil {
		return fmt.Errorf("run the new build: %w", err)
	}
	return t.Run(ctx, limit, func() bool {
		t.Pool.Showf("other timing: try %d of at most %d; so far, %s", len(t.tries)+1, limit, t.rates())
		return t.Limits().Tries == 0 || done()
	})
}
