package nearby

import (
	"cmp"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/injection"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/replay"
)

// A Condition is something that happened in a run, and that a bug may depend on: a fault took
// effect, a node took a step, or a thread was held.
type Condition struct {
	Fault string `json:"fault,omitempty"` // its kind, or anyFault
	// Event is the event that the fault was aimed at, in words, unless that is a Step.
	Event string `json:"event,omitempty"`
	// Step is the step that the fault was aimed at, or without a Fault, one that a node took.
	Step Step   `json:"step,omitzero"`
	Held string `json:"held,omitempty"` // a function
}

// anyFault stands for a fault of any kind.
const anyFault = "any"

// missed completes a sentence about a build that has not met the condition: "The build never ...".
func (c Condition) missed() string {
	switch {
	case c.Held == history.WakeUps:
		return "woke a thread late"
	case c.Held != "":
		return "had a thread held in " + c.Held
	case c.Fault == "" && c.Step.Stage == history.StageServing: // the description of a step leaves that out
		return "got as far as " + c.Step.String() + " while it served"
	case c.Fault == "":
		return "got as far as " + c.Step.String()
	case c.Fault == anyFault:
		return "got any of the faults"
	case c.Step != Step{}:
		return "got the " + c.Fault + " fault while " + c.Step.String()
	case c.Event != "":
		return "got the " + c.Fault + " fault " + c.Event
	}
	return "got the " + c.Fault + " fault"
}

// conditionsOf returns the conditions that a run has met: its steps, the rarest first, and then its
// faults and holds. Steps count while the nodes serve, and in the stages in which a fault hit.
func conditionsOf(run *history.Run) (all []Condition) {
	var others []Condition
	stages := []string{history.StageServing}
	for _, e := range injection.Effective(run.Evidence) {
		others = append(others, Condition{Fault: e.Kind})
		t := finding.Planned(run, e).Trigger
		switch {
		case e.Event == nil || e.Event.Nearest || !t.Aimed():
		case t.AtCall():
			others = append(others, Condition{Fault: e.Kind, Step: stepAt(e.Event.Point)})
			stages = append(stages, e.Event.Point.Stage)
		default:
			others = append(others, Condition{Fault: e.Kind, Event: history.Trigger{On: t.On, Match: t.Match, Peer: t.Peer}.String()})
		}
	}
	if run.Test.NamesHolds() {
		for _, h := range run.Holds {
			others = append(others, Condition{Held: replay.HeldFunction(h.Place)})
		}
	}
	for _, c := range workAt(run.Points) {
		if slices.Contains(stages, c.Stage) {
			all = append(all, Condition{Step: c.Step})
		}
	}
	return lists.AddOnce(all, others...)
}

// meets reports whether a run of the new build with some conditions has met one that the bug needs,
// or its counterpart.
func (c change) meets(met []Condition, need Condition) bool {
	if need.Fault == anyFault {
		return slices.ContainsFunc(met, func(m Condition) bool { return m.Fault != "" })
	}
	return slices.Contains(met, need) || need.Step != Step{} && slices.ContainsFunc(c.counterparts(need.Step), func(s Step) bool {
		return slices.Contains(met, Condition{Fault: need.Fault, Step: s})
	})
}

// stageOf returns the stage in which a trigger is most likely to fire.
func stageOf(t *history.Trigger) string {
	if t == nil {
		return history.StageServing
	}
	return cmp.Or(t.Stage, history.StageServing)
}
