package change

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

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
	const enough, limit = tally.Proof, 120
	r, err := ReproducerOf(run, f)
	if err != nil || r.Rate.Failed >= enough || r.Rate.Tries >= limit {
		return r, err
	}
	t, err := newTries(p, r.Test, f, f.Want())
	if err != nil {
		return r, err
	}
	r.Rate, r.Bug, err = fix.Measure(ctx, p, run, t, &own, limit, func(rate tally.Tally) bool { return rate.Failed >= enough || budget > 0 && p.Spent() >= budget })
	if err == nil {
		_ = history.WriteJSON(filepath.Join(run.Dir, reproducerFile), r) // it only saves time
	}
	return r, err
}

// A Standard says how sure [Check] must be.
type Standard struct {
	rule  tally.Rule
	tries int // at most
	// proves means that the build must also pass the whole test of a fix. Without that, a pass only
	// says that the failure has not returned.
	proves bool
	// wary means that a failure with other faults is too little to blame the build.
	wary bool
}

// The standards for an open finding, for one that was fixed, and for a commit of a bisection. A
// single failure keeps a finding open, but may be too little to blame a commit.
var (
	Open      = Standard{rule: tally.ByOdds(0, 1000), tries: 100, proves: true}
	Closed    = Standard{rule: tally.ByOdds(0, 10), tries: 6}
	Bisecting = Standard{rule: tally.ByOdds(500, 1000), tries: 1200, proves: true, wary: true} // enough for one failure in 120
)

// Check runs a reproducer on a build, with its own seed and then with other timing. If the build
// passes, and the standard asks for a proof, [fix.Experiment.Prove] decides.
func Check(ctx context.Context, p *trial.Pool, r ledger.Reproducer, b trial.Build, need Standard) (fix.Result, error) {
	const rarerAnywhere, few = 4, 6
	t, err := newTries(p, r.Test, r.Failure, r.Failure.Want())
	if err != nil {
		return fix.Result{}, err
	}
	if r.Rate.Failed == 0 { // no number of passes would prove anything
		need.tries = few / 2
	}
	e := &fix.Experiment{Subject: t, Pool: p, Build: &b, Earlier: fix.Counts{OfControl: r.Rate}, AnyPass: !need.proves}
	e.OtherCause = func(ctx context.Context, test history.Test) bool { return t.hasOtherCause(ctx, p, test, b) }
	switch _, result, err := e.TrySeed(ctx, r.Test); {
	case result == tally.Failed: // a pass would not count, since any change may spoil the seed
		e.Earlier.OfBuild.Add(result)
	case err != nil && (ctx.Err() != nil || !r.Test.NamesHolds()): // or the build may lack that place
		return fix.Result{}, err
	}
	var around fix.Variations
	if r.Rate.Failed > 0 && need.rule(e.Earlier.OfBuild, r.Rate) == tally.Undecided {
		if r.Bug != nil {
			err = json.Unmarshal(r.Bug, t.Bug())
		}
		if err == nil {
			around, err = t.Around(ctx, &b, nil) // it looks at how the build uses its files
		}
		if err != nil {
			return fix.Result{}, err
		}
	}
	done := func() bool {
		p.Showf("try %d; so far, %d have failed", e.OfBuild.All()+1, e.OfBuild.Failed)
		return need.rule(e.OfBuild, e.OfControl) != tally.Undecided || e.OfBuild.Skipped >= few+2*e.OfBuild.Tries
	}
	if err = e.Run(ctx, need.tries, done); err != nil && ctx.Err() == nil && t.held() != nil { // the build may lack the function
		t.anywhere, e.AnyPass, e.Earlier.OfControl.Tries = true, true, rarerAnywhere*(r.Rate.Tries+2)
		err = e.Run(ctx, need.tries, done)
	}
	outcome, reason := outcomeOf(e, r.Rate, need.rule(e.OfBuild, e.OfControl))
	if outcome == fix.Fixed && need.proves && err == nil {
		outcome, reason, err = e.Prove(ctx, around)
		if outcome == fix.NotFixed && need.wary {
			outcome, reason = fix.Unknown, reason+" "+mayBeRarer
		} else if outcome == fix.Fixed {
			reason += fmt.Sprintf(" The build with the bug failed %d of %d.", r.Rate.Failed, r.Rate.Tries)
		}
	}
	return fix.Result{Outcome: outcome, Reason: reason, Failing: e.Failing()}, err
}

const mayBeRarer = "It may have a rarer form of the bug, or another with the same symptom."

// outcomeOf words the answer of a check. before is the rate of the build that had the failure.
func outcomeOf(e *fix.Experiment, before tally.Tally, answer tally.Answer) (fix.Outcome, string) {
	rates := fmt.Sprintf("This build fails %d of %d tries; the one with the bug failed %d of %d.", e.OfBuild.Failed, e.OfBuild.Tries, before.Failed, before.Tries)
	if before.Tries == 0 {
		rates = fmt.Sprintf("This build fails %d of %d tries, but it is not known how often the earlier one failed.", e.OfBuild.Failed, e.OfBuild.Tries)
	}
	switch {
	case answer == tally.Present:
		return fix.NotFixed, rates
	case e.Example(tally.Unreadable) != nil:
		return fix.Unknown, "This build's final reads fail, so it may have lost that data."
	case answer == tally.Absent:
		return fix.Fixed, rates
	case answer == tally.Rarer:
		return fix.Unknown, rates + " " + mayBeRarer
	case e.OfBuild.Skipped > e.OfBuild.Tries:
		return fix.Unknown, e.WhySkipped("this build")
	}
	return fix.Unknown, rates
}
