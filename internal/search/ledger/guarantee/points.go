package guarantee

import (
	"maps"
	"slices"

	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/internal/history/faultclass"
)

// addPoints adds an item for each crash point at which a class of faults has states. It is done if
// the store has recovered from all the required ones.
func (t Table) addPoints(l *Checklist, c faultclass.Class) {
	if c == faultclass.Crashes || c == faultclass.Power || c == faultclass.DiskErrors {
		if t.Scope.SkipsStates {
			l.add(Item{Test: FindPoints}, false)
		}
		for _, s := range t.Enumeration.Setups {
			l.add(Item{Test: FindPoints}, s.Recorded && !s.Failed && !s.Undecided && !(s.KillsOnly && c == faultclass.Power))
		}
	}
	open := make(map[history.CrashPoint]bool)
	for _, p := range t.Enumeration.Points() {
		for i, s := range p.States {
			if p.Requires(i) && s.Outcome != crashstate.Unreached && t.tests(p, s, c) {
				open[p.CrashPoint] = open[p.CrashPoint] || s.Outcome != crashstate.Valid
			}
		}
	}
	for _, isOpen := range open {
		l.add(Item{Test: Point}, !isOpen)
	}
}

// tests reports whether a state at a point belongs on the checklist of a class.
func (t Table) tests(p *crashstate.Point, s crashstate.State, c faultclass.Class) bool {
	switch own := t.Scope.classOf(s.Kind); {
	case own == c:
		return true
	case p.AtRequest():
		return false
	case c == faultclass.DiskErrors: // its states are listed once the first crash has been tried
		return len(p.States) > 0 && p.States[0].Outcome == crashstate.Untried && p.When == history.OnBefore && p.Stage != history.StageStart
	case c == faultclass.Crashes && own == faultclass.Power: // a kill has a state only if it differs
		return !slices.ContainsFunc(p.States, func(other crashstate.State) bool {
			return other.Target == s.Target && !other.Later && t.Scope.classOf(other.Kind) == c && p.Stage != history.StageStart
		})
	}
	return false
}

// unreached counts the crash points of a class that the store did not pass again, and that are
// therefore on no checklist.
func (t Table) unreached(c faultclass.Class) int {
	reached := make(map[history.CrashPoint]bool)
	for _, p := range t.Enumeration.Points() {
		for _, s := range p.States {
			if t.tests(p, s, c) {
				reached[p.CrashPoint] = reached[p.CrashPoint] || s.Outcome != crashstate.Unreached
			}
		}
	}
	maps.DeleteFunc(reached, func(_ history.CrashPoint, was bool) bool { return was })
	return len(reached)
}
