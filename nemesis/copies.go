package nemesis

import (
	"cmp"
	"slices"

	"rift/harness/history"
	"rift/internal/history/faultclass"
)

// asBases makes each of some built-in kinds the Base of itself, and so of its copies.
func asBases(kinds []Kind) []Kind {
	for i := range kinds {
		kinds[i].Base = kinds[i].Name
	}
	return kinds
}

// BaseOf returns the Base of the kind with a name, or that name if it has none.
func BaseOf(name string) string {
	for i := range Kinds { // only those can be copies
		if Kinds[i].Name == name {
			return cmp.Or(Kinds[i].Base, name)
		}
	}
	return name
}

// ClassOf returns the class of the kind with a name.
func ClassOf(name string) history.FaultClass {
	kind, _ := Find(name)
	return cmp.Or(kind.Class, faultclass.Admin)
}

// standIns maps built-in kinds to the copies that take their place in a plan. Scenarios and other
// generated plans are written for the built-in kinds.
type standIns map[string]string

// withBases returns the choices with each copy named as its Base, unless they include that too.
func withBases(choices []Choice) ([]Choice, standIns) {
	choices, copies := slices.Clone(choices), make(standIns)
	for i, c := range choices {
		if base := c.Kind.Base; base != "" && !slices.ContainsFunc(choices, func(other Choice) bool { return other.Kind.Name == base }) {
			choices[i].Kind.Name, copies[base] = base, c.Kind.Name
		}
	}
	return choices, copies
}

// apply puts the copies into a plan, and returns it.
func (s standIns) apply(plan []history.PlannedFault) []history.PlannedFault {
	for i, f := range plan {
		plan[i].Kind = cmp.Or(s[f.Kind], f.Kind)
	}
	return plan
}
