package guarantee

import (
	"cmp"
	"slices"

	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// A Case is a violation in a run of a soak.
type Case struct {
	Violation
	Run     int
	Finding int // an index
	// Symptom is equal for the cases of a guarantee that probably have the same cause.
	Symptom string
	// Unpromised has the classes for which the store promised nothing in that run.
	Unpromised faultclass.Set
	// Retried lists the classes with which alone the run has been repeated.
	Retried []faultclass.Class
	// Harm is equal for the failures that count as its recurrence. Cleared lists the classes that
	// have been shown not to cause it alone.
	Harm    string
	Cleared []faultclass.Class
	// Unproven means that it came after an unpromised fault, which may or may not be its cause.
	// Misbehaviour means that its run has no verdict.
	Unproven, Misbehaviour bool

	// [Place] sets the remaining fields. Needs has the fewest classes that are known to show the
	// violation. Untried lists the other classes that may show it too.
	Needs   faultclass.Set
	Untried []faultclass.Class
	// Tentative means that a milder one has not been tried on any run with the symptom.
	Tentative bool
	// Suspects lists the classes that may be enough to cause it, even if they have passed a retry.
	Suspects []faultclass.Class
}

// isOpen reports whether a case only keeps cells from holding, and violates none.
func (c Case) isOpen() bool { return c.Unproven || c.Misbehaviour }

// Excused reports whether the case came after a fault for which the store promises nothing.
func (c Case) Excused() bool { return c.Faults&c.Unpromised != 0 }

// Class returns the class to which a placed case belongs.
func (c Case) Class() faultclass.Class {
	if unpromised := (c.Needs & c.Unpromised).List(); len(unpromised) > 0 {
		return unpromised[0]
	}
	return c.Needs.Class()
}

// mixedRetries is on how many runs a class is tried before a symptom is left to mixed faults. A
// run with fewer faults takes another course, so it may pass by chance.
const mixedRetries = 3

// An example is a set of classes with which a symptom has shown.
type example struct {
	faults  faultclass.Set
	minimal bool
	finding int
}

// Place assigns each case to the mildest class that shows its symptom. Lost writes stand for any
// wrong data, which is what they cause. A minimal case keeps its class, unless the milder one
// belongs to the same finding.
func Place(cases []Case) {
	type symptom struct {
		guarantee Name
		name      string
	}
	examples, retried := make(map[symptom][]example), make(map[symptom][]faultclass.Class)
	for _, c := range cases {
		if c.isOpen() {
			continue
		}
		s := symptom{c.Guarantee, c.Symptom}
		examples[s], retried[s] = lists.AddOnce(examples[s], example{c.Faults, c.Minimal, c.Finding}), append(retried[s], c.Retried...)
	}
	for i, c := range cases {
		s := symptom{c.Guarantee, c.Symptom}
		like := examples[s]
		if Compare(c.Guarantee, Results) <= 0 {
			like = union(like, examples[symptom{guarantee: Durability}])
		}
		cases[i].place(like, retried[s])
	}
	type bug struct {
		symptom
		class faultclass.Class
	}
	cleared := make(map[bug][]faultclass.Class)
	for _, c := range cases {
		b := bug{symptom{c.Guarantee, c.Symptom}, c.Class()}
		cleared[b] = union(cleared[b], c.Cleared)
	}
	for i, c := range cases {
		own := cleared[bug{symptom{c.Guarantee, c.Symptom}, c.Class()}]
		if Compare(c.Guarantee, Results) <= 0 {
			own = union(own, cleared[bug{symptom{guarantee: Durability}, c.Class()}])
		}
		cases[i].Suspects = c.suspects(own)
	}
}

// suspects returns the Suspects of a placed case, given the classes that its bug has cleared.
func (c Case) suspects(cleared []faultclass.Class) []faultclass.Class {
	all := append([]faultclass.Class{faultclass.None}, c.Needs.Widened().List()...)
	if c.Traced != 0 && c.Needs.Covers(c.Traced) {
		all = c.Traced.List()
	}
	switch {
	case c.isOpen():
		return all
	case c.Excused():
		return nil
	}
	return lists.Filter(all, func(class faultclass.Class) bool { return class != c.Class() && !slices.Contains(cleared, class) })
}

// place places a case, given the examples of its symptom and the classes of their retries.
func (c *Case) place(examples []example, retried []faultclass.Class) {
	c.Needs, c.Untried, c.Tentative = c.Faults, nil, false
	if c.Excused() || c.isOpen() { // if milder faults are enough, its retry has a case of its own
		return
	}
	for _, e := range examples {
		if c.Faults.Covers(e.faults) && (!c.Minimal || e.finding == c.Finding) && isMilder(e.faults, c.Needs) {
			c.Needs = e.faults
		}
	}
	if c.Minimal {
		return
	}
	settled := slices.ContainsFunc(examples, func(e example) bool { return e.minimal && e.faults == c.Needs })
	for _, class := range append([]faultclass.Class{faultclass.None}, c.Faults.Widened().List()...) {
		shown := slices.ContainsFunc(examples, func(e example) bool { return c.Faults.Only(class).Covers(e.faults) })
		tries := lists.Count(retried, func(other faultclass.Class) bool { return other == class })
		switch milder := c.Needs.Covers(faultclass.SetOf(class)); {
		case shown, slices.Contains(c.Retried, class):
		case tries == 0 && milder && !settled:
			c.Untried, c.Tentative = append(c.Untried, class), true
		case tries == 0 && !milder, tries < mixedRetries && class != faultclass.None && c.Needs.Class() == faultclass.Mixed:
			c.Untried = append(c.Untried, class)
		}
	}
}

func isMilder(a, b faultclass.Set) bool {
	return cmp.Or(faultclass.Compare(a.Class(), b.Class()), len(a.List())-len(b.List())) < 0
}

// CompareHarm orders placed cases, the most harmful first. Those that need a broken disk come after
// all others, and those that were not promised come last.
func CompareHarm(a, b Case) int {
	rarity := func(c Case) int {
		switch {
		case c.Excused():
			return 3
		case c.Needs.Has(faultclass.Damage):
			return 2
		case c.Needs.Has(faultclass.DiskErrors):
			return 1
		}
		return 0
	}
	return cmp.Or(rarity(a)-rarity(b), Compare(a.Guarantee, b.Guarantee), faultclass.Compare(a.Class(), b.Class()))
}
