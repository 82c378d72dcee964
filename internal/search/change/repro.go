package change

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/replay"
	"rift/internal/search/trial"
)

// reproducerFile is where a run directory keeps the result of [Meter.Measure].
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

// A Meter measures failures on the build that had them.
type Meter struct {
	Pool   *trial.Pool
	Build  trial.Build
	Budget time.Duration // if not 0, no try begins once [trial.Pool.Spent] has reached it
}

// Measure is like [ReproducerOf], but finds out how often the run's own build fails that test.
func (m Meter) Measure(ctx context.Context, run *history.Run, f finding.Failure) (ledger.Reproducer, error) {
	const enough, usualLimit, patientLimit = 6, 30, 120
	p, own, limit := m.Pool, m.Build, usualLimit
	if m.Budget == 0 {
		limit = patientLimit
	}
	r, err := ReproducerOf(run, f)
	if err != nil || r.Rate.Failed >= enough || r.Rate.Tries >= limit {
		return r, err
	}
	r.Rate = finding.Rate{}
	t, err := newTries(p, r.Test, f)
	if err == nil {
		err = t.Study(ctx, run, &own)
	}
	for n := 1; err == nil && n <= limit && r.Rate.Failed < enough && (m.Budget == 0 || p.Spent() < m.Budget); n++ {
		p.Showf("the build that has failed: try %d of at most %d", n, limit)
		test, invalid := t.nth(n, false)
		made, result, failed := t.run(ctx, test, own)
		if count(&r.Rate, result); result == trial.Failed {
			t.Narrow(made.Run)
		}
		err = cmp.Or(invalid, failed)
	}
	if err == nil {
		r.Bug, _ = json.Marshal(t.Bug())                                 // it has only plain values
		_ = history.WriteJSON(filepath.Join(run.Dir, reproducerFile), r) // it only saves time
	}
	return r, err
}

// A Standard says how sure [Check] must be.
type Standard struct {
	// Present and Absent are the odds that it needs for those results.
	Present, Absent float64
	Tries           int // at most
	// NeedsWork means that a pass counts only if the build did the work in which the bug lay.
	NeedsWork bool
}

// The standards for an open finding, for one that was fixed, and for a commit of a bisection.
var (
	Open      = Standard{Present: 5, Absent: 1000, Tries: 100, NeedsWork: true}
	Closed    = Standard{Present: 5, Absent: 10, Tries: 6}
	Bisecting = Standard{Present: 500, Absent: 1000, Tries: 1200} // enough for one failure in 120
)

// A Result says whether a build has a failure.
type Result struct {
	Verdict checker.Verdict // invalid if it has, and valid if it has not
	Reason  string
	Failing *history.Test // one that the build has failed; may be nil
}

// Check runs a reproducer on a build, with its own seed and then with other timing.
func Check(ctx context.Context, p *trial.Pool, r ledger.Reproducer, b trial.Build, need Standard) (result Result, err error) {
	const margin, rarerAnywhere, few = 0.8, 4, 6
	t, err := newTries(p, r.Test, r.Failure)
	if err != nil {
		return result, err
	}
	usual := margin * float64(r.Rate.Failed) / float64(r.Rate.Tries+2) // few tries may overstate it
	if usual == 0 {                                                    // no number of passes would prove anything
		need.Tries = min(need.Tries, few/2)
	}
	var seen finding.Rate
	var missed []string
	var unreadable bool
	for n := 0; n <= need.Tries && result.Verdict == checker.Unknown && n <= few+2*seen.Tries; n++ { // most must count
		p.Showf("try %d; so far, %d have failed", n+1, seen.Failed)
		test, err := t.nthOf(ctx, r, b, n)
		if err != nil {
			return result, err
		}
		made, shown, err := t.run(ctx, test, b)
		switch {
		case err != nil && ctx.Err() == nil && test.NamesHolds(): // the build may lack the function
			if n > 0 {
				t.anywhere, usual = true, usual/rarerAnywhere
			}
		case err != nil:
			return result, err
		case shown == trial.Failed && t.hasOtherCause(ctx, test, b):
			result.Failing, shown = cmp.Or(result.Failing, &test), trial.FailedOtherwise
		case shown == trial.Failed:
			result.Failing = &test
		case finding.Unreadable(made.Run, made.Report): // a later try may still show the failure
			unreadable, shown = true, trial.Inconclusive
		case made.Report.Verdict == checker.Invalid && finding.LacksFinalReads(made.Report): // another bug may hide it
			shown = trial.Inconclusive
		case shown == trial.Passed && need.NeedsWork && !t.anywhere && len(t.Missed(made.Run)()) > 0:
			missed, shown = t.Missed(made.Run)(), trial.Inconclusive
		}
		if n > 0 || shown == trial.Failed { // any change may spoil the seed
			count(&seen, shown)
		}
		result.Verdict = need.verdict(oddsOf(seen, usual))
	}
	result.Reason = reasonOf(seen, r.Rate)
	switch {
	case result.Verdict != checker.Invalid && unreadable:
		result.Verdict, result.Reason = checker.Unknown, "This build's final reads fail, so it may have lost that data."
	case result.Verdict == checker.Unknown && len(missed) > 0:
		result.Reason = fmt.Sprintf("This build never %s, which the failure needs.", missed[0])
	}
	return result, nil
}

// nthOf returns a reproducer's own test for 0, and otherwise its nth try on a build. Before the
// first of those, it looks at how that build uses its files.
func (t *tries) nthOf(ctx context.Context, r ledger.Reproducer, b trial.Build, n int) (_ history.Test, err error) {
	if n == 1 && r.Bug != nil {
		if err = json.Unmarshal(r.Bug, t.Bug()); err == nil {
			_, err = t.Around(ctx, &b, nil)
		}
	}
	if n == 0 || err != nil {
		return r.Test, err
	}
	return t.nth(n, r.Bug != nil)
}

func (s Standard) verdict(odds float64) checker.Verdict {
	switch {
	case odds >= s.Present:
		return checker.Invalid
	case odds <= 1/s.Absent:
		return checker.Valid
	}
	return checker.Unknown
}

// reasonOf compares the rate of a build with that of the one on which the failure was found.
func reasonOf(seen, before finding.Rate) string {
	switch text := fmt.Sprintf("This build fails %d of %d tries", seen.Failed, seen.Tries); {
	case seen.Tries == 0:
		return "No try had a verdict on this failure; another bug may hide it."
	case before.Tries == 0:
		return text + ", but it is not known how often the earlier one failed."
	default:
		return text + fmt.Sprintf("; the one with the bug failed %d of %d.", before.Failed, before.Tries)
	}
}
