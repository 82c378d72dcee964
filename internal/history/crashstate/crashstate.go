// Package crashstate defines the record of a soak's enumeration: the crash states that a store can
// reach, and which of them have been tried.
//
// A crash state is what one fault leaves on the disk at one crash point, such as a power failure
// that keeps a rename but loses the file's data. The enumeration of an application has the requests
// between its services as points instead.
package crashstate

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/diskmodel"
)

// An Enumeration is the progress of a soak through the crash states of its store.
type Enumeration struct {
	Setups []Setup `json:"setups,omitempty"`
	// Runs counts the soak's runs that belong to the enumeration.
	Runs int `json:"runs,omitempty"`
	// Latest is the number of the last such run that has begun. It is 0 in older records, whose
	// runs never overlap.
	Latest int `json:"latest,omitempty"`
	// Took is the real time that those runs took.
	Took history.Duration `json:"took,omitempty"`
	// Searches counts how often each kind of failure has been narrowed down to one state.
	Searches map[string]int `json:"searches,omitempty"`
	// FailedStarts counts the states of a first start that have had each kind of failure.
	FailedStarts map[string]int `json:"failed_starts,omitempty"`
}

// A Setup is one way to run the store: a workload, a cluster size, a disk model and options.
type Setup struct {
	Name string `json:"name"`
	// Recorded means that a run has looked for its crash points.
	Recorded bool `json:"recorded,omitempty"`
	// Failed means that this run had a violation, which every run for its states would show too.
	Failed bool `json:"failed,omitempty"`
	// Undecided means that this run had no verdict, even when it was repeated.
	Undecided bool `json:"undecided,omitempty"`
	// KillsOnly means that its states include no power failure, since the first had a violation,
	// or the store promises nothing for them.
	KillsOnly bool `json:"kills_only,omitempty"`
	// Problem says why its crash points are missing or incomplete; it is empty if they are not.
	Problem string `json:"problem,omitempty"`
	// Spent is the length of its runs, summed over their nodes.
	Spent history.Duration `json:"spent,omitempty"`
	// Outage is how long the recorded run went without a successful operation after a crash.
	Outage history.Duration `json:"outage,omitempty"`
	// WarmUp is how long it took until the store had enough data for a crash to test.
	WarmUp history.Duration `json:"warm_up,omitempty"`
	// Calls is how many file calls a node made for that much data.
	Calls  int     `json:"calls,omitempty"`
	Points []Point `json:"points,omitempty"`
	// Running means that the run in progress has this setup.
	Running bool `json:"running,omitempty"`
}

// A Point is a crash point, with the way to reach it again.
type Point struct {
	history.CrashPoint
	// Repeated means that another setup has the point too, so this one has only the states that
	// differ.
	Repeated bool `json:"repeated,omitempty"`
	// Wait is how long the node took to get there, from the last restart. For a steady point, it is
	// the time between two calls.
	Wait history.Duration `json:"wait,omitempty"`
	// Since is when it was first passed, from the start of the load.
	Since history.Duration `json:"since,omitempty"`
	// At is the time of the main phase at which a simulated run begins to wait for it, or for the
	// first fault of its Cause. It is 0 on real nodes.
	At history.Duration `json:"at,omitempty"`
	// Steady means that the node passes it all the time.
	Steady bool `json:"steady,omitempty"`
	// Partial means that a power failure there may leave other disks than those of its states.
	Partial bool `json:"partial,omitempty"`
	// Admin is the admin operation that led there, if any.
	Admin string `json:"admin,omitempty"`
	// Cause holds the faults that led to the point. If it is empty, any crash leads to a point of a
	// recovery.
	Cause  []history.PlannedFault `json:"cause,omitempty"`
	States []State                `json:"states,omitempty"` // none if another point has them all
}

// A Fault is what is injected at a point.
type Fault struct {
	Kind   string `json:"kind"`
	Target string `json:"target"`
	Loss   string `json:"loss,omitempty"`  // of a power failure
	Error  string `json:"error,omitempty"` // of a failed call
	// Syncs is how many more syncs succeed after a failed call, before the node crashes.
	Syncs int `json:"syncs,omitempty"`
}

// A State is a fault at one occurrence of a point.
type State struct {
	Fault
	Nth   int  `json:"nth"`             // the occurrence, from 1
	Later bool `json:"later,omitempty"` // the point has states at an earlier one
	// Unlikely means that its loss is none of the usual ones, so that it is tried last.
	Unlikely bool `json:"unlikely,omitempty"`
	// Early means that it is reached only if no other fault comes before it. In the simulation, it
	// is reached only at the time of its point.
	Early bool `json:"early,omitempty"`
	// Misses counts the runs that did not reach it, and Doubts those that did but had no verdict.
	Misses int `json:"misses,omitempty"`
	Doubts int `json:"doubts,omitempty"`
	// Planned is the ID of its fault in the run in progress, or 0.
	Planned int     `json:"planned,omitempty"`
	Outcome Outcome `json:"outcome,omitempty"`
	Run     int     `json:"run,omitempty"` // the number of the run that gave it its outcome
	// Narrowing means that it is Suspect, and may be the cause of the failure that is being traced.
	Narrowing bool `json:"narrowing,omitempty"`
	// Retry means that it is Suspect, and is tried again since another state has taken the blame.
	Retry bool `json:"retry,omitempty"`
	// Story says what each fault of its run did, if it is Invalid. For a branch that is Unknown,
	// it has the reason.
	Story []string `json:"story,omitempty"`
}

// An Outcome says what became of a state.
type Outcome string

// The outcomes.
const (
	Untried   Outcome = ""
	Valid     Outcome = "valid"
	Invalid   Outcome = "invalid"   // a run with no other state had a violation
	Suspect   Outcome = "suspect"   // a run with other states had one, or it failed as another state did
	Unknown   Outcome = "unknown"   // a run with no other state had no verdict
	Unreached Outcome = "unreached" // the node did not get there again
)

// Counts holds numbers of states, by outcome.
type Counts map[Outcome]int

// Total returns the number of states.
func (c Counts) Total() (n int) {
	for count := range maps.Values(c) {
		n += count
	}
	return n
}

// Tried returns the number of states that have a verdict.
func (c Counts) Tried() int { return c[Valid] + c[Invalid] + c[Suspect] }

// Requires reports whether the point's state at an index is on the checklists of guarantees. Those
// have the usual faults at its first occurrence, on one node and on all. A first start has nothing
// to lose, so one crash is enough there.
func (p *Point) Requires(index int) bool {
	s := p.States[index]
	usual := !s.Later && !s.Unlikely && !diskmodel.Loss(s.Loss).Exact() && (s.Target == "one" || s.Target == "all")
	return usual && (index == 0 && !p.Repeated || p.Stage != history.StageStart)
}

// Counts counts the states of the point.
func (p *Point) Counts() Counts {
	c := make(Counts)
	for _, s := range p.States {
		c[s.Outcome]++
	}
	return c
}

// FailsOften reports whether so many of the setup's states have failed that one bug probably hides
// the others there.
func (s *Setup) FailsOften() bool {
	const many = 8
	failed := 0
	for _, p := range s.Points {
		counts := p.Counts()
		failed += counts[Invalid] + counts[Suspect]
	}
	return failed >= many
}

// AtRequest reports whether the point is a request or a response, whose name is its Path.
func (p *Point) AtRequest() bool { return p.When == history.OnRequest || p.When == history.OnResponse }

// String describes the point.
func (p *Point) String() string {
	if p.AtRequest() {
		return fmt.Sprintf("at the %s %q", map[string]string{history.OnRequest: "request", history.OnResponse: "response to"}[p.When], p.Path)
	}
	return p.CrashPoint.String()
}

// Requests returns the states at requests, each with whether it has been tried. Their keys are
// those of a message sweep.
func (e *Enumeration) Requests() map[string]bool {
	tried := make(map[string]bool)
	for _, p := range e.Points() {
		for _, s := range p.States {
			if p.AtRequest() {
				tried[history.RequestTry(p.When, s.Kind)+" "+p.Path] = s.Outcome != Untried && s.Outcome != Unreached
			}
		}
	}
	return tried
}

// Points returns the points of all setups.
func (e *Enumeration) Points() iter.Seq2[*Setup, *Point] {
	return func(yield func(*Setup, *Point) bool) {
		for i := range e.Setups {
			for j := range e.Setups[i].Points {
				if !yield(&e.Setups[i], &e.Setups[i].Points[j]) {
					return
				}
			}
		}
	}
}

// Counts counts all states.
func (e *Enumeration) Counts() Counts {
	c := make(Counts)
	for _, p := range e.Points() {
		for _, s := range p.States {
			c[s.Outcome]++
		}
	}
	return c
}

// Finished reports whether every setup has been recorded, and no state is left to try.
func (e *Enumeration) Finished() bool {
	return !slices.ContainsFunc(e.Setups, func(s Setup) bool { return !s.Recorded }) && e.Counts()[Untried] == 0
}

// LacksRequired reports whether a setup has yet to be recorded, or a state that its point requires
// has yet to be tried.
func (e *Enumeration) LacksRequired() bool {
	for _, p := range e.Points() {
		for i, s := range p.States {
			if s.Outcome == Untried && p.Requires(i) {
				return true
			}
		}
	}
	return slices.ContainsFunc(e.Setups, func(s Setup) bool { return !s.Recorded })
}

// Merge adds the enumeration of another part of the same soak. A setup that both list is taken from
// the one that has recorded it.
func (e *Enumeration) Merge(other Enumeration) {
	e.Runs, e.Took = e.Runs+other.Runs, e.Took+other.Took
	for _, s := range other.Setups {
		switch at := slices.IndexFunc(e.Setups, func(own Setup) bool { return own.Name == s.Name }); {
		case at < 0:
			e.Setups = append(e.Setups, s)
		case !e.Setups[at].Recorded:
			e.Setups[at] = s
		}
	}
}

// String describes the fault as a plan does: "power one loss=names".
func (f Fault) String() string {
	words := []string{f.Kind, f.Target}
	if f.Loss != "" {
		words = append(words, "loss="+f.Loss)
	}
	if f.Error != "" {
		words = append(words, "error="+f.Error)
	}
	return strings.Join(words, " ")
}
