package store

import (
	"slices"
	"strings"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// Violations returns the violations in a report without duplicates, the most severe first.
func Violations(r checker.Report) []history.Violation {
	var all []history.Violation
	add := func(v history.Violation) {
		all = lists.AddOnce(all, v)
	}
	for _, result := range r.Results {
		if result.Verdict != checker.Invalid {
			continue
		}
		for _, anomaly := range result.Anomalies {
			add(history.Violation{Checker: result.Checker, Anomaly: anomaly.Kind})
		}
		if len(result.Anomalies) == 0 {
			add(history.Violation{Checker: result.Checker})
		}
	}
	return all
}

// Signature returns a string that is equal for runs that violated the same guarantees. It names
// each checker that found a violation, and the kind of its first one. It is empty if there are no
// violations.
func Signature(violations []history.Violation) string {
	var words []string
	last := ""
	for _, v := range violations {
		if v.Checker != last {
			words = append(words, v.String())
		}
		last = v.Checker
	}
	slices.Sort(words)
	return strings.Join(words, " + ")
}

// Signature returns the signature of the run's violations; see the function Signature.
func (s Summary) Signature() string { return Signature(s.Violations) }
