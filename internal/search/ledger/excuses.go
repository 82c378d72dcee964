package ledger

import (
	"fmt"
	"slices"

	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/finding"
	"rift/internal/search/ledger/guarantee"
)

// The statuses of a finding that came after faults for which the store promises nothing.
const (
	NotPromised  = "not promised" // those have been shown to cause it
	CauseUnknown = "cause unknown"
)

// Troubles returns a run's failures, or else its misbehaviour.
func Troubles(r Run) []finding.Failure {
	if len(r.Failures) > 0 {
		return r.Failures
	}
	return r.Misbehaviour
}

// unpromised reports whether a failure of a run came after a fault for which nothing is promised.
func (r Run) unpromised(f finding.Failure) bool {
	return r.Unpromised != 0 && !slices.ContainsFunc(finding.Violations(f), func(v guarantee.Violation) bool { return v.Faults&r.Unpromised == 0 })
}

// HasUnpromised reports whether a run has a failure that its store's promises may excuse.
func HasUnpromised(r Run) bool {
	return r.Outcome == OutcomeInvalid && slices.ContainsFunc(r.Failures, r.unpromised)
}

// An excuse is the claim that an unpromised fault has caused a failure.
type excuse struct {
	Place
	experiment
	harm    string
	classes faultclass.Set // the unpromised ones that came before the failure
	traced  bool           // its own run shows that one of those has caused it
	// shown means that it is traced, or that an experiment has shown those classes to do such harm.
	shown bool
	// status is NotPromised, CauseUnknown, or "" if the failure recurs without those classes.
	status  string
	follows bool // it belongs to a control, and shares the status of an earlier failure
}

// excusesOf returns those of a soak, in the order of their runs. An excuse holds if its classes are
// shown to do such harm, and a retry without them has a verdict.
func excusesOf(s *Soak) (all []excuse) {
	repeated := repeatsOf(s)
	for _, r := range s.Runs {
		for i, f := range Troubles(r) {
			if r.unpromised(f) {
				all = append(all, newExcuse(r, i, repeated))
			}
		}
	}
	proofs := lists.Filter(all, excuse.proven)
	for i := range all {
		e, r := &all[i], RunOf(s, all[i].Run)
		e.shown = e.traced || slices.ContainsFunc(proofs, func(p excuse) bool { return p.harm == e.harm && e.classes.Covers(p.classes) })
		if r.Retry.Control {
			if first, ok := lists.Find(all[:i], func(other excuse) bool { return other.harm == e.harm }); ok {
				e.status, e.follows = first.status, true
				continue
			}
		}
		switch {
		case e.shown && e.retries.Tries > 0, !s.isCurrent(r) && e.retries.Failed == 0:
			e.status = NotPromised
		case e.retries.Failed == 0, needsLostData(Troubles(r)[e.Index]) && e.classes.Has(faultclass.Power): // the retry has another bug
			e.status = CauseUnknown
		}
	}
	return all
}

// needsLostData reports whether shrinking has traced a failure to what a power failure has lost.
func needsLostData(f finding.Failure) bool {
	return f.Cause != nil && len(f.Cause.Files)+len(f.Cause.Names) > 0
}

func newExcuse(r Run, index int, repeated repeats) excuse {
	f := Troubles(r)[index]
	e := excuse{Place: Place{r.Number, index}, harm: finding.Harm(f), traced: true}
	var faults faultclass.Set
	for _, v := range finding.Violations(f) {
		faults, e.traced = faults|v.Faults, e.traced && v.Traced != 0 && v.Traced&^r.Unpromised == 0
	}
	e.classes = faults & r.Unpromised
	e.experiment = repeated.experiment(Retry{Run: r.Number, Faults: faults.Widened() &^ r.Unpromised, Promised: true}, f)
	return e
}

// statusesOf returns the status of each excuse by the place of its failure.
func statusesOf(excuses []excuse) map[Place]string {
	statuses := make(map[Place]string)
	for _, e := range excuses {
		statuses[e.Place] = e.status
	}
	return statuses
}

// unsettled returns the excuses that lack proof, unless the user has listed their failures.
func (s *Soak) unsettled() []excuse {
	return lists.Filter(excusesOf(s), func(e excuse) bool {
		return e.status == CauseUnknown && !e.follows && !s.excuses(Troubles(RunOf(s, e.Run))[e.Index])
	})
}

// Unsettled returns the runs with a failure whose excuse lacks proof.
func Unsettled(s *Soak) []int {
	return slices.Compact(lists.Map(s.unsettled(), func(e excuse) int { return e.Run }))
}

// NextToSettle returns the runs that those excuses need next. Each gets a retry, and of those that
// are alike, one at a time gets a whole experiment.
func NextToSettle(s *Soak) (next []Retry) {
	had := make(questions)
	for _, e := range s.unsettled() {
		if retry, ok := had.next(e.experiment, true, e.harm, e.classes); ok {
			next = append(next, retry)
		}
	}
	return next
}

// whyUnsettled explains the first excuse that lacks proof, or returns "".
func (s *Soak) whyUnsettled() string {
	all := s.unsettled()
	if len(all) == 0 {
		return ""
	}
	e := all[0]
	text := fmt.Sprintf("Run %d failed after %s, for which the system promises nothing, but they were not shown to be the cause.", e.Run, e.classes.Nouns())
	if _, open := e.next(); open {
		return text + " Resume the soak to test that."
	}
	return fmt.Sprintf("%s The failure recurred in %d of %s with them. If they are the cause, list its symptom with --known.", text, e.controls.Failed, plural.Count(e.controls.begun, "run"))
}
