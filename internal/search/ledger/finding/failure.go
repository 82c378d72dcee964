// Package finding groups the failures of many runs by their causes, so that each bug is listed
// once.
//
// One bug breaks many guarantees, and many bugs break the same one, so the checker that noticed a
// violation says little about its cause. [Of] splits a run into failures, each with the faults that
// came before it. Shrinking the run leaves only the faults that a failure needs, and finds its
// [Cause]. [Group] then puts failures with the same cause, or the same stack, into one [Finding].
//
// This is a diagnosis. It never affects the verdict of a run.
package finding

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/logline"
	"rift/internal/search/ledger/guarantee"
)

// A Failure is one thing that went wrong in a run.
type Failure struct {
	Symptom
	// Also lists the run's other violations that probably show the same failure.
	Also []history.Violation `json:"also,omitempty"`
	// Follows is the run's most severe violation of the same checker, if that is another failure.
	// This one may be only its consequence.
	Follows history.Violation `json:"follows,omitzero"`
	// Faults lists the faults that came before it, or if it is Minimal, those that it needs.
	Faults []Fault `json:"faults,omitempty"`
	// Violates lists the guarantees that it has violated. Earlier releases did not record them.
	Violates []guarantee.Violation `json:"violates,omitempty"`
	// Involves lists the client functions that show it; see [Want].
	Involves []string `json:"involves,omitempty"`
	// Anomalies is how many of its kind the run had, such as the number of lost writes.
	Anomalies int `json:"anomalies,omitempty"`
	// Worked lists the features of the test that it may depend on; see [Want].
	Worked []verdict.Feature `json:"worked,omitempty"`
	// Feature is the special feature of the store that was in use if replicas diverged. Any
	// workload can show that, so it does not explain a divergence without that feature.
	Feature history.Feature `json:"feature,omitempty"`
	// Held lists the functions in which it needs threads to be held.
	Held  []string `json:"held,omitempty"`
	Nodes int      `json:"nodes,omitempty"`
	// Story says what happened, one event per sentence. The last sentence is the violation.
	Story []string `json:"story,omitempty"`
	// Output is an excerpt of what a failed test or check has printed, or a node has logged.
	Output []string `json:"output,omitempty"`
	// Shrunk is the directory of a smaller run with this failure, relative to that of its own run.
	// The other fields then describe the smaller run.
	Shrunk string `json:"shrunk,omitempty"`
	// Command is the [history.Test.Command] of that run. Earlier releases did not record it.
	Command string `json:"command,omitempty"`
	// Minimal means that the failure went away without any one of its faults.
	Minimal bool `json:"minimal,omitempty"`
	// Cause says where it begins, if it is Minimal.
	Cause *Cause `json:"cause,omitempty"`
	// GoneWithout has the IDs of findings, if the run passed once their causes were taken out.
	GoneWithout []string `json:"gone_without,omitempty"`
	// Source is a sentence with the line of code that sets failing runs apart, if that is known.
	Source string `json:"source,omitempty"`
	// Exit says where a node crashed, and what it logged last, if one exited before the violation.
	Exit string `json:"exit,omitempty"`
	// Telltale is a kind of error in its run's logs that only failing runs have. A soak sets it.
	Telltale string `json:"-"`
	// Inherited means that its Cause and Source were found on an earlier build; see [Inherit].
	Inherited bool `json:"inherited,omitempty"`
	// FormerIDs has those that it had on earlier builds, before a file or function was renamed.
	FormerIDs []string `json:"former_ids,omitempty"`
	// Aliases has the IDs that it would have if another checker had noticed it first. Beside has
	// the symptoms of the other failures in its smallest run.
	Aliases []string  `json:"aliases,omitempty"`
	Beside  []Symptom `json:"beside,omitempty"`
	// Baseline says whether the base build has it too, in the soak of a change.
	Baseline Baseline `json:"baseline,omitzero"`
}

// maxFailures limits the failures of one run, apart from its crashes. A store that has gone wrong
// may trip many assertions. Each of a command's tests fails by itself, so there may be more of
// those.
const maxFailures, maxFailedTests = 6, 100

// families returns one sighting for each family of symptoms in a report, the most severe first. An
// outage goes with a crash, which explains it, and a node's exit with the crash that it has logged.
// A cascade goes with diverged replicas, or else with its most severe violation.
func families(report checker.Report) (all []sighting) {
	every := sightings(report.Results...)
	hosts := make([]int, len(every)) // the first sighting that each goes with
	for i, s := range every {
		hosts[i] = slices.IndexFunc(every, func(other sighting) bool { return other.family() == s.family() })
		crash := slices.IndexFunc(every, func(other sighting) bool { return other.is(verdict.Crash) })
		if crash < 0 && !s.stops() {
			crash = slices.IndexFunc(every, func(other sighting) bool { return other.is(verdict.Outage) && other.stops() })
		}
		if s.Detail != "" && s.Detail != noOutput { // only its own crash explains why a node does not start
			crash = slices.IndexFunc(every, func(other sighting) bool {
				return other.is(verdict.Crash) && (other.anomaly.Node == s.anomaly.Node || other.Detail == s.Detail)
			})
		}
		if crash >= 0 && s.is(verdict.Outage) {
			hosts[i] = crash
		}
		logged := slices.IndexFunc(every, func(other sighting) bool {
			return other.is(verdict.Crash) && other.Detail != "" && other.anomaly.Node == s.anomaly.Node
		})
		if logged >= 0 && (s.Anomaly == plainExit || s.Anomaly == unprovokedExit) {
			hosts[i] = logged
		}
		if s.family() != wrongData && !s.stops() && !s.is(verdict.Outage) && isCascade(every, s.Checker) {
			if hosts[i] = slices.IndexFunc(every, func(other sighting) bool { return other.Anomaly == divergence }); hosts[i] < 0 {
				hosts[i] = slices.IndexFunc(every, func(other sighting) bool { return other.Checker == s.Checker })
			}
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
			if hosts[j] == i {
				s.members = append(s.members, other)
			}
			if hosts[j] == i && other.Violation != s.Violation && !slices.Contains(s.also, other.Violation) {
				s.also = append(s.also, other.Violation)
			}
		}
		all = append(all, s)
	}
	return all
}

// cascade is the number of kinds of violation from which a checker has probably seen only the
// consequences of one, such as a write that was lost or applied twice.
const cascade = 3

// isCascade reports whether a checker has so many kinds among some sightings.
func isCascade(every []sighting, checker string) bool {
	var kinds []string
	for _, s := range every {
		if s.Checker == checker {
			kinds = lists.AddOnce(kinds, s.Anomaly)
		}
	}
	return len(kinds) >= cascade
}

// distinct returns the first families of a report, up to the limit.
func distinct(report checker.Report) []sighting {
	all := families(report)
	if len(all) > 0 && all[0].IsTest() {
		return all[:min(len(all), maxFailedTests)]
	}
	others := 0
	return slices.DeleteFunc(all, func(s sighting) bool {
		if s.is(verdict.Crash) {
			return false
		}
		others++
		return others > maxFailures
	})
}

// HasMore reports whether a report has more failures than [Of] returns.
func HasMore(report checker.Report) bool { return len(families(report)) > len(distinct(report)) }

// Symptoms returns the symptom of each failure in a report, in the order of [Of].
func Symptoms(report checker.Report) []Symptom {
	return symptomsOf(distinct(report))
}

// Of returns the failures of a checked run, the most severe first. For those that have been shrunk,
// it returns what [Record] has saved.
func Of(run *history.Run, report checker.Report) (all []Failure) {
	for _, s := range distinct(report) {
		f := describe(run, report, s, run.Points)
		f.Violates = violations(run, report, s.members)
		if shrunk := recorded(run.Dir, s.Symptom); shrunk.Checker != "" {
			shrunk.Violates = withShrunk(f.Violates, Violations(shrunk))
			f = shrunk
			f.Source = cmp.Or(sourceOf(filepath.Join(run.Dir, f.Shrunk), f.Cause), f.Source)
			if f.Also = s.also; f.Like(s.Symptom) {
				f.Symptom = s.Symptom
			}
		}
		if first := slices.IndexFunc(all, func(other Failure) bool { return other.Checker == f.Checker }); first >= 0 && !f.IsTest() {
			f.Follows = all[first].Violation
		}
		all = append(all, f)
	}
	return all
}

// describe returns the failure that a run shows. points says which crash points are rare.
func describe(run *history.Run, report checker.Report, s sighting, points history.CrashPoints) Failure {
	f := Failure{
		Symptom: s.Symptom, Also: s.also, Faults: faultsOf(run, points, seenAt(run, s.anomaly)), Held: heldIn(run.Test),
		Nodes: run.Test.Nodes, Story: append(LeadUp(run, s.anomaly, Traces(run, s.anomaly, logline.Read(run))), s.anomaly.Summary),
		Exit: exitOf(run, s.anomaly), Source: raceOf(run, s.anomaly), Involves: involved(run, s.anomaly), Worked: worked(report, s.Symptom),
		Anomalies: CountOf(report, s.Symptom),
	}
	if f.is(verdict.Replicas) && slices.Equal(run.Test.Guarantees, []history.Guarantee{history.OtherResults}) {
		f.Feature = run.Test.Feature
	}
	if s.is(verdict.Command) {
		f.Output = s.anomaly.Steps
	}
	return f
}

// seenAt returns by when an anomaly had occurred. No later fault can have caused it, although
// shrinking may keep one, since any change to a plan changes the run's random choices. For the
// anomalies of earlier releases, that is known only if they end with a read.
func seenAt(run *history.Run, a checker.Anomaly) (at time.Duration) {
	if a.Time > 0 {
		return a.Time
	}
	ops := operations(run.History, a.Ops)
	if len(ops) == 0 || !run.Test.IsRead(ops[len(ops)-1].F) {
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
		if at := slices.IndexFunc(all, func(f Failure) bool { return f.family() == s.family() }); at >= 0 {
			all[at].Also = append(all[at].Also, s.Violation)
		} else {
			all = append(all, Failure{Symptom: s, Faults: faults, Story: []string{reason}})
		}
	}
	return all
}

// needs returns the faults that tell a minimal failure from others. A stall only widens the window
// for the other faults, and a restart only leads to the shutdown that a crash interrupts.
func (f Failure) needs() []Fault {
	kills := slices.ContainsFunc(f.Faults, Fault.kills)
	return slices.DeleteFunc(slices.Clone(f.Faults), func(x Fault) bool {
		return x.Class == stall && len(f.Faults) > 1 || x.Class == restart && kills
	})
}

func (f Failure) heldFunctions() []string {
	if f.Cause != nil && f.Cause.Race != "" {
		return []string{f.Cause.Race}
	}
	return slices.DeleteFunc(slices.Clone(f.Held), func(name string) bool { return name == history.WakeUps })
}
