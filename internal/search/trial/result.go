package trial

import (
	"slices"

	"rift/checker"
	"rift/internal/search/ledger/finding"
)

// A Result says what a trial shows about some symptoms.
type Result int

// The results of a trial.
const (
	Inconclusive Result = iota // a checker that had found one of them has no verdict
	Passed
	Failed          // it has one of them
	FailedOtherwise // it has only other violations
	Unreadable      // it has no violation, but data that cannot be read may hide one
)

// Classify returns what a report shows about some symptoms. A shrunk run has too few operations for
// a valid verdict, so only the checkers that had found the symptoms count.
func Classify(report checker.Report, wanted []finding.Symptom) Result {
	if slices.ContainsFunc(wanted, func(s finding.Symptom) bool { return finding.Shows(report, s) }) {
		return Failed
	}
	if report.Verdict == checker.Invalid {
		return FailedOtherwise
	}
	for _, s := range wanted {
		if !slices.ContainsFunc(report.Results, func(r checker.Result) bool { return r.Checker == s.Checker && r.Verdict == checker.Valid }) {
			return Inconclusive
		}
	}
	return Passed
}
