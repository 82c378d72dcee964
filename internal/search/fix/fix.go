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
	"rift/internal/search/ledger/tally"
	"rift/internal/search/trial"
)

// A test puts a new build through those three stages. The old build is its control.
type test struct {
	Experiment
	original history.Test // that the old build has failed
	stages
}

// stages holds the results of the first two stages.
type stages struct {
	with     map[tally.Result]string // how the first run with each result differed from the original
	sameSeed bool                    // the new build has failed with the original seed

	around    int    // variations that the new build passed
	untried   int    // variations beyond the limit
	spared    string // why the variations have not put the new build to the test
	exhausted bool   // they cover all that can happen, and none is left
}

func newTest(p *trial.Pool, s Subject, original history.Test, build, control *trial.Build) *test {
	e := Experiment{Subject: s, Pool: p, Build: build, Control: control, strict: true}
	return &test{e, original, stages{with: make(map[tally.Result]string)}}
}

func (t *test) simulated() bool { return t.original.Cluster == history.Simulated }

func (t *test) standing() standing { return standing{t.Counts(), t.stages} }

// note records a run of the first two stages, given how it differs from the original.
func (t *test) note(ctx context.Context, x example, how string) (tally.Result, error) {
	result, _ := t.judge(ctx, x)
	if result == tally.Inconclusive || result == tally.Untested { // the last stage has the evidence
		return result, nil
	}
	if t.with[result] == "" {
		t.with[result] = how
	}
	return result, t.keep(ctx, result, x)
}

// noteSeed records the new build's run with the original seed.
func (t *test) noteSeed(ctx context.Context, x example) error {
	result, err := t.note(ctx, x, fmt.Sprint("with the same seed, ", t.original.Seed))
	t.sameSeed = result == tally.Failed
	return err
}

// run runs the last two stages, given the new build's run with the original seed.
func (t *test) run(ctx context.Context, own *history.Run, limit int, done func(standing) bool) error {
	t.Pool.Showf("looking at the new build's file calls")
	around, err := t.Around(ctx, t.Build, own)
	if err != nil {
		return fmt.Errorf("run the new build: %w", err)
	}
	if err := t.tryAround(ctx, around, limit); err != nil || t.Limits().Tries == 0 {
		return err
	}
	return t.Run(ctx, limit, func(c Counts) bool {
		s := standing{c, t.stages}
		t.Pool.Showf("other timing: try %d of at most %d; so far, %s", c.Build.All()+1, limit, s)
		return done(s)
	})
}
