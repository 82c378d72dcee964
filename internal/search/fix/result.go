package fix

import (
	"rift/checker"
	"rift/internal/search/trial"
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

// A Rate says how many of a build's tries with other timing had the bug's violation.
type Rate struct {
	Failed int `json:"failed"`
	Tries  int `json:"tries"`
}

// A Result is what the test of a fix has shown.
type Result struct {
	Outcome Outcome `json:"outcome"`
	Reason  string  `json:"reason"`
	// SameSeed means that the new build has the bug's violation with the seed of the failing run.
	SameSeed bool `json:"same_seed,omitempty"`
	Old      Rate `json:"old"`
	New      Rate `json:"new"`
	// Dir is a run of the new build with its violation, or if too few had a verdict, one without.
	// It may be empty. Report is that run's.
	Dir    string         `json:"dir,omitempty"`
	Report checker.Report `json:"-"`
}

// result returns the result of the test, given its outcome.
func (t *test) result(outcome Outcome, reason string) Result {
	c := t.count()
	r := Result{Outcome: outcome, Reason: reason, Old: Rate{c.oldFailed, c.oldTries}, New: Rate{c.failed, c.failed + c.passed}}
	r.SameSeed = t.failedAtOnce
	if caveat := t.Caveat(); outcome == Fixed && caveat != "" {
		r.Reason += " " + caveat
	}
	example := t.examples[trial.FailedOtherwise]
	if outcome == NotFixed {
		example = t.examples[trial.Failed]
	} else if outcome == Unknown && c.whenUnreadable() != "" {
		example = t.examples[trial.Unreadable]
	} else if outcome == Unknown && c.inconclusive > c.passed {
		example = t.examples[trial.Inconclusive]
	}
	r.Dir, r.Report = example.Dir, example.Report
	return r
}
