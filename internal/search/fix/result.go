package fix

import (
	"context"
	"fmt"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/search/ledger/tally"
	"rift/internal/search/replay"
)

// An Outcome says whether a new build has fixed a bug.
type Outcome string

// The outcomes.
const (
	Fixed          Outcome = "fixed"
	FixedBut       Outcome = "fixed-but" // the bug is gone, but the new build has another violation
	NotFixed       Outcome = "not-fixed"
	OtherViolation Outcome = "other-violation" // it has another, and the bug may or may not be gone
	Unknown        Outcome = "unknown"
)

// Verdict returns the verdict on a new build with the outcome.
func (o Outcome) Verdict() checker.Verdict {
	switch o {
	case Fixed:
		return checker.Valid
	case FixedBut, NotFixed, OtherViolation:
		return checker.Invalid
	}
	return checker.Unknown
}

// headlines has the words with which each outcome is printed.
var headlines = map[Outcome]string{Fixed: "✓ FIXED", FixedBut: "✗ FIXED, BUT", NotFixed: "✗ NOT FIXED", OtherViolation: "✗ NOT FIXED", Unknown: "? UNKNOWN"}

// A Result is what the test of a fix has shown.
type Result struct {
	Outcome Outcome     `json:"outcome"`
	Reason  string      `json:"reason"`
	Old     tally.Tally `json:"old"`
	New     tally.Tally `json:"new"`
	// Dir is a run of the new build with its violation, or if too few had a verdict, one without.
	// It may be empty. Report is that run's.
	Dir    string         `json:"dir,omitempty"`
	Report checker.Report `json:"-"`
	// Failing is a test in which the build has that violation, or nil.
	Failing *history.Test `json:"-"`
}

// result returns the result of the test, and saves the run that shows it; see [test.decide].
func (t *test) result(ctx context.Context, wanted int) Result {
	r := Result{Old: t.OfControl, New: t.OfBuild, Failing: t.Failing()}
	if r.Outcome, r.Reason = t.decide(wanted); r.Outcome == Fixed && t.Limits().Caveat != "" {
		r.Reason += " " + t.Limits().Caveat
	}
	shown := t.examples[tally.Hidden]
	if r.Outcome == NotFixed {
		shown = t.examples[tally.Failed]
	} else if r.Outcome == Unknown && t.Example(tally.Unreadable) != nil {
		shown = t.examples[tally.Unreadable]
	} else if r.Outcome == Unknown && t.results[tally.Inconclusive] > t.OfBuild.Passed() {
		shown = t.examples[tally.Inconclusive]
	}
	r.Dir, r.Report = shown.Dir, shown.Report
	if shown.Run != nil && r.Dir == "" && ctx.Err() == nil {
		saved, err := t.Pool.Keep(ctx, replay.Of(shown.test, *t.Build))
		if r.Dir = saved.Dir; err != nil { // the result stands all the same
			fmt.Fprintf(t.Pool.Err, "rift: warning: cannot keep the run: %v\n", err)
		}
	}
	return r
}
