package finding

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/history/behaviour"
)

// A Symptom is how a failure shows.
type Symptom struct {
	history.Violation
	// Detail is the assertion that failed, or the constant part of the error that a node logged.
	Detail string `json:"detail,omitempty"`
	// Function is the innermost function of the store in the stack of a crash.
	Function string `json:"function,omitempty"`
	// Ending and UnmaskedID are the Ending and the ID of a command's [checker.Anomaly].
	Ending     string `json:"ending,omitempty"`
	UnmaskedID string `json:"unmasked_id,omitempty"`
	// Category is that of the checker. It is left out if earlier releases knew it by the checker's
	// name, so that the symptom equals the one that they have stored.
	Category verdict.Category `json:"category,omitempty"`
}

// CauseSeparator separates the symptoms of a run in the result of [Causes].
const CauseSeparator = " + "

// String names the symptom as a list of known failures does: `node-logs (panic), "panic: oops"`.
func (s Symptom) String() string {
	if s.Detail == "" {
		return s.Violation.String()
	}
	return fmt.Sprintf("%s, %q", s.Violation, strings.ReplaceAll(s.FullDetail(), CauseSeparator, "+"))
}

// Like reports whether two symptoms look alike. Crashes do if they have the same error and
// function, and other violations if the same thing went wrong, such as a write that is missing from
// a read. That is enough to group failures. Whether a run has a failure is for [Recurs] to say.
func (s Symptom) Like(other Symptom) bool {
	if s.IsTest() && other.IsTest() {
		return s.isSameTest(other)
	}
	return s.effect() == other.effect()
}

// The effects and families of symptoms that stand for more than one kind of violation. They are
// part of the IDs of findings, and must not change.
const (
	missingWrite = "missing-write"
	wrongValue   = "wrong-value"
	duplicate    = "duplicate"
	wrongData    = "data"
	outage       = "outage"
)

// effects has the kinds of wrong data that differ only in the workload or the proof.
var effects = map[string]string{
	"lost": missingWrite, "lost-write": missingWrite, "lost-on-node": missingWrite, "stale": missingWrite, "stale-read": missingWrite,
	"nonlinearizable": missingWrite, "too-stale": missingWrite, "too-low": missingWrite, "gap": missingWrite, "read-your-writes": missingWrite,
	"unexpected": wrongValue, "phantom-value": wrongValue, "dirty-read": wrongValue, "damaged-value": wrongValue, "foreign-value": wrongValue,
	"duplicated": duplicate, "duplicate-elements": duplicate,
}

// cycle matches a cycle of transactions that needs the order of a process or of real time. Whether
// it does depends on the other operations that happen to see it.
var cycle = regexp.MustCompile(`^(G.+)-(?:process|realtime)$`)

// effect returns a string that is equal for the symptoms that are alike.
func (s Symptom) effect() string {
	switch family := s.family(); {
	case family == wrongData && effects[s.Anomaly] != "":
		return effects[s.Anomaly]
	case family == wrongData:
		return s.Checker + "\n" + cycle.ReplaceAllString(s.Anomaly, "$1")
	case family == outage && s.Anomaly == noRestart:
		return noRestart
	default:
		return family
	}
}

// Kinds of anomaly.
const (
	plainExit      = "unexpected-exit"    // a node exited without a fault to explain it
	unprovokedExit = "exit-without-fault" // likewise, before the run's first fault
	noRestart      = "no-restart"
	divergence     = "diverged"
	slowRecovery   = "slow-recovery"
	unreadable     = "unreadable" // final reads kept failing
)

// family returns a string that is equal for the symptoms that count as one failure if a run has
// several of them. One lost write may trip many checkers.
func (s Symptom) family() string {
	switch {
	case s.IsTest(): // how much is known of other schedules does not matter
		return fmt.Sprint(s.Checker, "\n", s.Anomaly == BrokenTest, "\n", s.FullDetail())
	case s.stops():
		return strings.Join([]string{s.Checker, s.Anomaly, s.Function, s.Detail}, "\n")
	case s.is(verdict.Data), s.is(verdict.Replicas):
		return wrongData
	case s.is(verdict.Outage):
		return outage
	}
	return s.Checker + "\n" + s.Anomaly
}

// is reports whether the symptom's checker has a category.
func (s Symptom) is(c verdict.Category) bool {
	return CategoryOf(checker.Result{Checker: s.Checker, Category: s.Category}) == c
}

// stops reports whether the store itself has noticed the failure: it crashed, or logged why it
// cannot start, or an assertion failed.
func (s Symptom) stops() bool { return s.Detail != "" || s.is(verdict.Crash) }

// located reports whether the symptom names the place in the store's code that failed.
func (s Symptom) located() bool {
	return s.Function != "" || s.is(verdict.Assertion) && s.Detail != "" || s.IsTest()
}

// A sighting is a symptom with the anomaly that shows it, and with the violations that go with it.
type sighting struct {
	Symptom
	anomaly checker.Anomaly
	also    []history.Violation
	members []sighting // of its family, including itself
}

// noOutput is the Detail of a node that keeps exiting without a word.
const noOutput = "no output"

// sightings returns the symptoms in some results, with repetitions.
func sightings(results ...checker.Result) (all []sighting) {
	for _, r := range results {
		if r.Verdict != checker.Invalid {
			continue
		}
		anomalies := r.Anomalies
		if len(anomalies) == 0 {
			anomalies = []checker.Anomaly{{Summary: r.Summary}}
		}
		if broken := checker.Broken(r); len(broken) > 0 {
			for _, message := range broken {
				a := anomalies[max(0, slices.IndexFunc(anomalies, func(a checker.Anomaly) bool { return a.Quote == message }))]
				s := symptomOf(r, a)
				s.Detail = message
				all = append(all, sighting{Symptom: s, anomaly: a})
			}
			continue
		}
		for _, a := range anomalies {
			all = append(all, sighting{Symptom: symptomOf(r, a), anomaly: a})
		}
	}
	return all
}

func symptomOf(r checker.Result, a checker.Anomaly) Symptom {
	s := Symptom{Violation: history.Violation{Checker: r.Checker, Anomaly: a.Kind}}
	if r.Category != releasedCategories[r.Checker] {
		s.Category = r.Category
	}
	if s.is(verdict.Crash) || s.is(verdict.Outage) {
		s.Detail = strings.TrimSuffix(behaviour.Template(a.Quote), ".")
	}
	if s.is(verdict.Command) {
		s.Detail, s.Ending, s.UnmaskedID = a.Quote, a.Ending, a.ID
	} else if s.is(verdict.Crash) {
		s.Function = innermost(a.Steps)
	} else if a.Exited && a.Quote == "" {
		s.Detail = noOutput
	}
	return s
}

// Anomalies returns the anomalies of a report that are like a symptom.
func Anomalies(report checker.Report, s Symptom) (all []checker.Anomaly) {
	for _, seen := range sightings(report.Results...) {
		if seen.Like(s) {
			all = append(all, seen.anomaly)
		}
	}
	return all
}

// CountOf returns how many anomalies of a symptom's kind its checker has counted in a report. That
// may be more than the report lists.
func CountOf(report checker.Report, s Symptom) int {
	r, _ := resultOf(report, s.Checker)
	return r.Counts[s.Anomaly]
}

// Causes names the violations of a report in one string, as lists of known failures do: each
// checker with the kind of its first violation, and with its details.
func Causes(report checker.Report) string {
	var causes []string
	for _, r := range report.Results {
		all := sightings(r)
		if len(checker.Broken(r)) == 0 {
			all = all[:min(1, len(all))]
		}
		for _, s := range all {
			s.Violation = all[0].Violation
			causes = append(causes, s.String())
		}
	}
	slices.Sort(causes)
	return strings.Join(causes, CauseSeparator)
}
