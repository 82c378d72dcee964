package guarantee

import (
	"slices"

	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// An Extent says how much was tried.
type Extent struct {
	Runs int `json:"runs,omitempty"`
	// Operations counts those that succeeded. Without faults, it stops at a run's first fault.
	Operations int `json:"operations,omitempty"`
	// Injected counts the faults of the class that took effect, and Kinds lists their kinds.
	Injected int      `json:"injected,omitempty"`
	Kinds    []string `json:"kinds,omitempty"`
	// Failovers counts those that they caused, or the evictions if the store has no leader.
	Failovers   int `json:"failovers,omitempty"`
	CrashStates int `json:"crash_states,omitempty"`
}

func (e Extent) plus(other Extent) Extent {
	return Extent{
		e.Runs + other.Runs, e.Operations + other.Operations, e.Injected + other.Injected, union(e.Kinds, other.Kinds),
		e.Failovers + other.Failovers, e.CrashStates + other.CrashStates,
	}
}

// A Tally is the evidence of some runs in which the same guarantees held with a class of faults.
type Tally struct {
	Faults faultclass.Class `json:"faults"`
	Held   []Name           `json:"held,omitempty"`
	Extent
	// Passed lists the models that a history satisfied. Failed lists those that a valid history
	// rules out, since the store promises less.
	Passed []Model `json:"passed,omitempty"`
	Failed []Model `json:"failed,omitempty"`
	// Done lists the items of checklists that the runs have done, unless the Extent has them.
	Done []Item `json:"done,omitempty"`
	// Due lists the items that the runs have added to the checklists.
	Due []Item `json:"due,omitempty"`
	Downtime
}

// A Doubt is an anomaly that did not count as a violation, such as a crash with an excuse.
type Doubt struct {
	Guarantee Name             `json:"guarantee"`
	Faults    faultclass.Class `json:"faults"`
	Run       int              `json:"run"`
	Reason    string           `json:"reason"`
	Remedy    string           `json:"remedy,omitempty"`
}

// Evidence is what some runs show, apart from their violations. The zero value is empty.
type Evidence struct {
	Tallies []Tally `json:"tallies,omitempty"`
	Doubts  []Doubt `json:"doubts,omitempty"` // the first one for each cell
	Needs   []Need  `json:"needs,omitempty"`
	// Ineffective counts the runs in which a kind of fault found nothing to affect.
	Ineffective map[string]int `json:"ineffective,omitempty"`
}

// Add adds other to e. It changes nothing that other refers to, then or later.
func (e *Evidence) Add(other Evidence) {
	for _, t := range other.Tallies {
		at := slices.IndexFunc(e.Tallies, func(own Tally) bool { return own.Faults == t.Faults && slices.Equal(own.Held, t.Held) })
		if at < 0 {
			at, e.Tallies = len(e.Tallies), append(e.Tallies, Tally{Faults: t.Faults, Held: t.Held})
		}
		own := &e.Tallies[at]
		own.Extent, own.Passed, own.Failed = own.plus(t.Extent), union(own.Passed, t.Passed), union(own.Failed, t.Failed)
		own.Done, own.Due = union(own.Done, t.Done), union(own.Due, t.Due)
		own.merge(t.Downtime)
	}
	e.Needs = union(e.Needs, other.Needs)
	for kind, runs := range other.Ineffective {
		if e.Ineffective == nil {
			e.Ineffective = make(map[string]int)
		}
		e.Ineffective[kind] += runs
	}
	for _, d := range other.Doubts {
		if _, known := e.doubt(d.Guarantee, d.Faults); !known {
			e.Doubts = append(e.Doubts, d)
		}
	}
}

func (e Evidence) doubt(n Name, c faultclass.Class) (Doubt, bool) {
	return lists.Find(e.Doubts, func(d Doubt) bool { return d.Guarantee == n && d.Faults == c })
}

// Credit attributes the evidence of one run to its number, and to some crash states.
func (e Evidence) Credit(run, states int) {
	for i := range e.Doubts {
		e.Doubts[i].Run = run
	}
	for i, t := range e.Tallies {
		if t.Faults == faultclass.Crashes || t.Faults == faultclass.Power || t.Faults == faultclass.DiskErrors {
			e.Tallies[i].CrashStates = states
		}
	}
}

// AsBranch removes what a branch shares with the run that it belongs to. A branch may read
// back only a few keys, so it counts for no item but its crash state.
func (e Evidence) AsBranch() {
	clear(e.Ineffective)
	for i := range e.Tallies {
		e.Tallies[i].Runs, e.Tallies[i].Operations, e.Tallies[i].Done = 0, 0, nil
	}
}

func union[T comparable](a, b []T) []T { return lists.AddOnce(slices.Clip(a), b...) }
