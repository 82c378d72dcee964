package change

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/fix"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
)

// reproducerFile is where a run directory keeps the result of [Measure].
const reproducerFile = "reproducer.json"

// ReproducerOf returns the test for a run's failure. It has a rate only if that has been measured.
func ReproducerOf(run *history.Run, f finding.Failure) (r ledger.Reproducer, err error) {
	saved, _ := os.ReadFile(filepath.Join(run.Dir, reproducerFile)) // most runs have none
	if json.Unmarshal(saved, &r) == nil && r.Failure.Like(f.Symptom) {
		return r, nil
	}
	t, err := replay.Pattern(run)
	t.Command, t.Replay, t.Program, t.Subject, t.Launches, t.Brief = "", "", nil, nil, nil, history.Brief{}
	f.Story, f.Output, f.Baseline = nil, nil, finding.Baseline{}
	return ledger.Reproducer{Test: t, Failure: f}, err
}

// Measure is like [ReproducerOf], but finds out how often the run's own build fails that test. If
// budget is not 0, no try begins once [trial.Pool.Spent] has reached it.
func Measure(ctx context.Context, p *trial.Pool, run *history.Run, f finding.Failure, own trial.Build, budget time.Duration) (ledger.Reproducer, error) {
	const enough, limit = 6, 120
	r, err := ReproducerOf(run, f)
	if err != nil || r.Rate.Failed >= enough || r.Rate.Tries >= limit {
		return r, err
	}
	t, err := newTries(p, r.Test, f)
	if err == nil {
		err = t.Study(ctx, run, &own)
	}
	if err == nil {
		err = (&fix.Experiment{Subject: t, Pool: p, Control: &own}).Run(ctx, limit, func(c fix.Counts) bool {
			p.Showf("the build that has failed: try %d of at most %d", c.Control.Tries+1, limit)
			r.Rate = c.Control
			return r.Rate.Failed >= enough || budget > 0 && p.Spent() >= budget
		})
	}
	if err == nil {
		r.Bug, _ = json.Marshal(t.Bug())                                 // it has only plain values
		_ = history.WriteJSON(filepath.Join(run.Dir, reproducerFile), r) // it only saves time
	}
	return r, err
}

// A Standard says how sure [Check] must be.
type Standard struct {
	rule      tally.Rule
	tries     int  // at most
	needsWork bool // see tries
}

// The standards for an open finding, for one that was fixed, and for a commit of a bisection. A
// single failure keeps a finding open, but may be too little to blame a commit.
var (
	Open      = Standard{rule: tally.ByOdds(0, 1000), tries: 100, needsWork: true}
	Closed    = Standard{rule: tally.ByOdds(0, 10), tries: 6}
	Bisecting = Standard{rule: tally.ByOdds(500, 1000), tries: 1200} // enough for one failure in 120
)

// A Result says whether a build has a failure.
type Result struct {
	Verdict checker.Verdict // invalid if it has, and valid if it has not
	Reason  string
	// Failing is a test in which the build has that failure, or else another violation. It may be
	// nil.
	Failing *history.Test
}

// Check runs a reproducer on a build, with its own seed and then with other timing.
func Check(ctx context.Context, p *trial.Pool, r ledger.Reproducer, b trial.Build, need Standard) (Result, error) {
	const rarerAnywhere, few = 4, 6
	t, err := newTries(p, r.Test, r.Failure)
	if err != nil {
		return Result{}, err
	}
	if t.needsWork = need.needsWork; r.Rate.Failed == 0 { // no number of passes would prove anything
		need.tries = few / 2
	}
	e := fix.Experiment{Subject: t, Pool: p, Build: &b, Earlier: fix.Counts{Control: r.Rate}}
	e.OtherCause = func(ctx context.Context, test history.Test) bool { return t.hasOtherCause(ctx, p, test, b) }
	done := func(c fix.Counts) bool {
		p.Showf("try %d; so far, %d have failed", c.Build.All()+1, c.Build.Failed)
		return need.rule(c.Build, c.Control) != tally.Undecided || c.Build.Skipped >= few+2*c.Build.Tries
	}
	if _, _, err = e.TrySeed(ctx, r.Test); err != nil && ctx.Err() == nil && r.Test.NamesHolds() {
		err = nil // the build may lack that place
	}
	if err == nil && r.Bug != nil && !done(e.Counts()) {
		if err = json.Unmarshal(r.Bug, t.Bug()); err == nil {
			_, err = t.Around(ctx, &b, nil) // it looks at how the build uses its files
		}
	}
	if err != nil {
		return Result{}, err
	}
	if err = e.Run(ctx, need.tries, done); err != nil && ctx.Err() == nil && t.held() != nil { // the build may lack the function
		t.anywhere, e.Earlier.Control.Tries = true, rarerAnywhere*(r.Rate.Tries+2)
		err = e.Run(ctx, need.tries, done)
	}
	c := e.Counts()
	result := resultOf(c, r.Rate, need.rule(c.Build, c.Control))
	if result.Failing = e.Example(tally.Failed); result.Failing == nil {
		result.Failing = e.Example(tally.Hidden)
	}
	return result, err
}

// resultOf words the answer of a check. before is the rate of the build that had the failure.
func resultOf(c fix.Counts, before tally.Tally, answer tally.Answer) Result {
	rates := fmt.Sprintf("This build fails %d of %d tries; the one with the bug failed %d of %d.", c.Build.Failed, c.Build.Tries, before.Failed, before.Tries)
	if before.Tries == 0 {
		rates = fmt.Sprintf("This build fails %d of %d tries, but it is not known how often the earlier one failed.", c.Build.Failed, c.Build.Tries)
	}
	switch {
	case answer == tally.Present:
		return Result{Verdict: checker.Invalid, Reason: rates}
	case c.Unreadable():
		return Result{Reason: "This build's final reads fail, so it may have lost that data."}
	case answer == tally.Absent:
		return Result{Verdict: checker.Valid, Reason: rates}
	case answer == tally.Rarer:
		return Result{Reason: rates + " It may have a rarer form of the bug, or another with the same symptom."}
	case c.Build.Skipped > c.Build.Tries:
		return Result{Reason: c.WhySkipped("this build")}
	}
	return Result{Reason: rates}
}
