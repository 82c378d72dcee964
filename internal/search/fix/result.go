package fix

import (
	"rift/checker"
	"rift/internal/search/ledger/tally"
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

// headline returns the words with which the outcome is printed.
func (o Outcome) headline() string {
	switch o {
	case Fixed:
		return "✓ FIXED"
	case FixedBut:
		return "✗ FIXED, BUT"
	case NotFixed, OtherViolation:
		return "✗ NOT FIXED"
	}
	return "? UNKNOWN"
}

// A Result is what the test of a fix has shown.
type Result struct {
	Outcome Outcome `json:"outcome"`
	Reason  string  `json:"reason"`
	// SameSeed means that the new build has the bug's violation with the seed of the failing run.
	SameSeed bool        `json:"same_seed,omitempty"`
	Old      tally.Tally `json:"old"`
	New      tally.Tally `json:"new"`
	// Dir is a run of the new build with its violation, or if too few had a verdict, one without.
	// It may be empty. Report is that run's.
	Dir    string         `json:"dir,omitempty"`
	Report checker.Report `json:"-"`
}

// result returns the result of the test; see [standing.decide].
func (t *test) result(wanted int) Result {
	s := t.standing()
	r := Result{Old: s.Control, New: s.Build, SameSeed: t.sameSeed}
	if r.Outcome, r.Reason = s.decide(wanted); r.Outcome == Fixed && t.Caveat() != "" {
		r.Reason += " " + t.Caveat()
	}
	shows := tally.Hidden
	if r.Outcome == NotFixed {
		shows = tally.Failed
	} else if r.Outcome == Unknown && t.Example(tally.Unreadable) != nil {
		shows = tally.Unreadable
	} else if r.Outcome == Unknown && s.inconclusive() > s.Build.Passed() {
		shows = tally.Inconclusive
	}
	r.Dir, r.Report = t.examples[shows].Dir, t.examples[shows].Report
	return r
}
