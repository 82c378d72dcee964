// Package finding groups the failures of many runs by their causes, so that each bug is listed
// once.
//
// One bug breaks many guarantees, and many bugs break the same one, so the checker that noticed a
// violation says little about its cause. [Of] splits a run into failures, each with the faults that
// came before it. Shrinking the run leaves only the faults that a failure needs. [Group] then puts
// failures with the same needs, or with the same stack, into one [Finding].
//
// This is a diagnosis. It never affects a verdict.
package finding

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/behaviour"
)

// A Failure is one thing that went wrong in a run. docs/reference/findings.md describes its fields.
type Failure struct {
	Symptom
	// Also lists the run's other violations that probably show the same failure.
	Also []history.Violation `json:"also,omitempty"`
	// Faults lists the faults that came before it, or if it is Minimal, those that it needs.
	Faults []Fault `json:"faults,omitempty"`
	// Held lists the functions in which it needs threads to be held.
	Held  []string `json:"held,omitempty"`
	Nodes int      `json:"nodes,omitempty"`
	// Story says what happened, one event per sentence. The last sentence is the violation.
	Story []string `json:"story,omitempty"`
	// Shrunk is the directory of a smaller run with this failure, relative to that of its own run.
	// The other fields then describe the smaller run.
	Shrunk string `json:"shrunk,omitempty"`
	// Minimal means that the failure went away without any one of its faults.
	Minimal bool `json:"minimal,omitempty"`
}

// A Symptom is how a failure shows.
type Symptom struct {
	history.Violation
	// Detail is the assertion that failed, or the constant part of the error that a node logged.
	Detail string `json:"detail,omitempty"`
	// Function is the innermost function of the store in the stack of a crash.
	Function string `json:"function,omitempty"`
}

// CauseSeparator separates the symptoms of a run in the result of [Causes].
const CauseSeparator = " + "

// String names the symptom as a list of known failures does: `node-logs (panic), "panic: oops"`.
func (s Symptom) String() string {
	if s.Detail == "" {
		return s.Violation.String()
	}
	return fmt.Sprintf("%s, %q", s.Violation, strings.ReplaceAll(s.Detail, CauseSeparator, "+"))
}

// The families of symptoms that stand for more than one checker.
const (
	wrongData = "data"
	outage    = "outage"
)

// dataCheckers are the checkers that any lost, stale or misordered write may trip. Which of them
// does depends on the workload.
var dataCheckers = []string{
	"linearizable", "set", "set-full", "durability", "values", "sequential", "causal", "sessions", "prefix", "stale-bound",
	"list-append", "rw-register", "replica-reads", "bank", "counter-bounds", "eventual-counter", "total-queue", "unique-ids",
	"convergence", "invariants",
}

var outageCheckers = []string{"recovery", "availability", "liveness", "key-service"}

// The checkers whose symptoms have details.
const (
	nodeLogs   = "node-logs"
	recovery   = "recovery"
	assertions = "assertions"
)

// plainExit is the anomaly of a node that exited without a fault to explain it.
const plainExit = "unexpected-exit"

// family returns a string that is equal for symptoms that one bug may show in different runs.
func (s Symptom) family() string {
	switch {
	case s.stops():
		return strings.Join([]string{s.Checker, s.Anomaly, s.Function, s.Detail}, "\n")
	case slices.Contains(dataCheckers, s.Checker):
		return wrongData
	case slices.Contains(outageCheckers, s.Checker):
		return outage
	}
	return s.Checker + "\n" + s.Anomaly
}

// stops reports whether the store itself has noticed the failure: it crashed, or logged why it
// cannot start, or an assertion failed.
func (s Symptom) stops() bool { return s.Detail != "" || s.Checker == nodeLogs }

// located reports whether the symptom names the place in the store's code that failed.
func (s Symptom) located() bool { return s.Function != "" || s.Checker == assertions && s.Detail != "" }

// Like reports whether two symptoms may be those of one bug, judging by the symptoms alone.
func (s Symptom) Like(other Symptom) bool { return s.family() == other.family() }

// A sighting is a symptom with the anomaly that shows it, and with the violations that go with it.
type sighting struct {
	Symptom
	anomaly checker.Anomaly
	also    []history.Violation
}

// sightings returns the symptoms in a checker's result, with repetitions.
func sightings(r checker.Result) (all []sighting) {
	if r.Verdict != checker.Invalid {
		return nil
	}
	anomalies := r.Anomalies
	if len(anomalies) == 0 {
		anomalies = []checker.Anomaly{{Summary: r.Summary}}
	}
	see := func(a checker.Anomaly, detail, function string) {
		all = append(all, sighting{Symptom: Symptom{history.Violation{Checker: r.Checker, Anomaly: a.Kind}, detail, function}, anomaly: a})
	}
	if broken := checker.Broken(r); len(broken) > 0 {
		for _, message := range broken {
			at := slices.IndexFunc(anomalies, func(a checker.Anomaly) bool { return strings.Contains(a.Summary, message) })
			see(anomalies[max(0, at)], message, "")
		}
		return all
	}
	for _, a := range anomalies {
		switch r.Checker {
		case nodeLogs:
			see(a, loggedError(a.Summary), innermost(a.Steps))
		case recovery:
			see(a, loggedError(a.Summary), "")
		default:
			see(a, "", "")
		}
	}
	return all
}

// quoted matches the line of a node's log in the summary of a violation.
var quoted = regexp.MustCompile(`(?s)(?:'s log: |in a row with )(.*)`)

func loggedError(summary string) string {
	if m := quoted.FindStringSubmatch(summary); m != nil {
		return strings.TrimSuffix(behaviour.Template(m[1]), ".")
	}
	return ""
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

// maxFailures limits the failures of one run. A store that has gone wrong may trip many assertions.
const maxFailures = 6

// distinct returns one sighting for each family of symptoms in a report, the most severe first. An
// outage goes with a crash, which explains it, and a node's exit with the crash that it has logged.
func distinct(report checker.Report) (all []sighting) {
	var every []sighting
	for _, r := range report.Results {
		every = append(every, sightings(r)...)
	}
	hosts := make([]int, len(every)) // the first sighting that each goes with
	for i, s := range every {
		hosts[i] = slices.IndexFunc(every, func(other sighting) bool { return other.Like(s.Symptom) })
		crash := slices.IndexFunc(every, func(other sighting) bool { return other.Checker == nodeLogs })
		if crash < 0 && !s.stops() {
			crash = slices.IndexFunc(every, func(other sighting) bool { return other.Checker == recovery && other.stops() })
		}
		if crash >= 0 && slices.Contains(outageCheckers, s.Checker) {
			hosts[i] = crash
		}
		logged := slices.IndexFunc(every, func(other sighting) bool {
			return other.Checker == nodeLogs && other.Detail != "" && other.anomaly.Node == s.anomaly.Node
		})
		if logged >= 0 && s.Anomaly == plainExit {
			hosts[i] = logged
		}
	}
	for i := range hosts { // a host may itself go with another
		for range hosts {
			hosts[i] = hosts[hosts[i]]
		}
	}
	for i, s := range every {
		if hosts[i] != i {
			continue
		}
		for j, other := range every {
			if hosts[j] == i && other.Violation != s.Violation && !slices.Contains(s.also, other.Violation) {
				s.also = append(s.also, other.Violation)
			}
		}
		all = append(all, s)
	}
	return all[:min(len(all), maxFailures)]
}

// Symptoms returns the symptom of each failure in a report, in the order of [Of].
func Symptoms(report checker.Report) (all []Symptom) {
	for _, s := range distinct(report) {
		all = append(all, s.Symptom)
	}
	return all
}

// Of returns the failures of a checked run, the most severe first. For those that have been shrunk,
// it returns what [Record] has saved.
func Of(run *history.Run, report checker.Report) (all []Failure) {
	shrunk := readShrunk(run.Dir)
	for _, s := range distinct(report) {
		f := describe(run, s, run.Points)
		if at := slices.IndexFunc(shrunk, func(other Failure) bool { return other.Like(s.Symptom) }); at >= 0 {
			f = shrunk[at]
			f.Symptom, f.Also = s.Symptom, s.also
		}
		all = append(all, f)
	}
	return all
}

// describe returns the failure that a run shows. points says which crash points are rare.
func describe(run *history.Run, s sighting, points history.CrashPoints) Failure {
	return Failure{
		Symptom: s.Symptom, Also: s.also, Faults: faultsOf(run, points, seenAt(run, s.anomaly)), Held: heldIn(run.Test),
		Nodes: run.Test.Nodes, Story: append(LeadUp(run, s.anomaly), s.anomaly.Summary),
	}
}

// seenAt returns when an anomaly's operations had all completed, if the last to begin is a read,
// and otherwise Never. No later fault can have caused it, although shrinking may keep one, since
// any change to a plan changes the run's random choices.
func seenAt(run *history.Run, a checker.Anomaly) (at time.Duration) {
	ops := operations(run.History, a.Ops)
	if len(ops) == 0 || !slices.Contains(reads, ops[len(ops)-1].F) {
		return history.Never
	}
	for _, o := range ops {
		at = max(at, o.Completed)
	}
	return at
}

// Parse returns the failures of a run of which only the result of [Causes], the reason of its
// verdict and the kinds of its faults are known, as in the record of an earlier release.
func Parse(causes, reason string, kinds []string) (all []Failure) {
	var faults []Fault
	for _, kind := range kinds {
		faults = addFault(faults, Fault{Class: classOf(history.Evidence{Kind: kind}, nil)})
	}
	for cause := range strings.SplitSeq(causes, CauseSeparator) {
		var s Symptom
		name, detail, _ := strings.Cut(cause, ", ")
		s.Checker, s.Anomaly, _ = strings.Cut(strings.TrimSuffix(name, ")"), " (")
		s.Detail, _ = strconv.Unquote(detail) // there may be none
		if at := slices.IndexFunc(all, func(f Failure) bool { return f.Like(s) }); at >= 0 {
			all[at].Also = append(all[at].Also, s.Violation)
		} else {
			all = append(all, Failure{Symptom: s, Faults: faults, Story: []string{reason}})
		}
	}
	return all
}
