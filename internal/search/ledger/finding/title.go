package finding

import (
	"cmp"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/internal/prose"
)

// title describes the failure in a few words: "Lost write after a power failure (log)".
func (f Failure) title() string {
	if f.IsTest() {
		return f.testTitle()
	}
	title := prose.Kind(cmp.Or(f.Anomaly, f.Checker))
	if f.Function != "" && f.Function != "<module>" { // Python's name for code outside functions
		title += " in " + f.Function
	}
	var names []string
	for _, x := range f.needs() {
		if f.stops() || x.failsCall() { // other places give the same finding
			x.During = ""
		}
		names = lists.AddOnce(names, x.name())
	}
	switch held := f.heldFunctions(); {
	case !f.Minimal:
	case len(names) > 0:
		title += " after " + prose.List(names)
	case len(held) > 0:
		title += " from a race in " + prose.List(held)
	case len(f.Held) > 0:
		title += " from a race"
	case f.Anomaly != unprovokedExit: // which says so
		title += " without any fault"
	}
	if place := f.Cause.place(); place != "" {
		title += " (" + place + ")"
	}
	if f.Detail != "" {
		title += ": " + strings.TrimPrefix(f.Detail, "Traceback (most recent call last): ")
	}
	return title
}

// basis says in a few sentences what is known about the cause of some failures, which form a
// finding in this order.
func basis(failures []Failure) string {
	first := failures[0]
	if first.IsTest() {
		return first.testBasis()
	}
	if !first.Minimal && len(first.Faults) == 0 {
		return "No fault came before it."
	}
	if !first.Minimal {
		text := "It has not been shrunk, so it is not known which faults matter."
		if first.Shrunk != "" {
			text = "Shrinking stopped early, so it is not known which faults matter."
		}
		if shared := sharedFaults(failures); len(shared) > 0 && len(failures) > 1 {
			text += " Every run with it had " + prose.List(shared) + "."
		}
		return text
	}
	var points []string
	for _, f := range failures {
		for _, x := range f.Faults {
			known := slices.Contains(points, x.Point) || slices.ContainsFunc(first.Faults, func(y Fault) bool { return y.Point == x.Point })
			if f.Minimal && !known && (x.During != "" || x.failsCall()) && x.Point != "" {
				points = append(points, x.Point)
			}
		}
	}
	text := "Shrinking left only these faults."
	if len(first.Faults) == 0 {
		text = "Shrinking left no fault."
	}
	if cause := first.Cause.String(); cause != "" {
		text += " " + cause
	}
	if len(points) > 0 {
		const most = 4
		text += " Other runs had it with a fault " + strings.Join(points[:min(len(points), most)], "; ") + "."
	}
	return text
}

// sharedFaults names the classes of faults that all failures had.
func sharedFaults(failures []Failure) (names []string) {
	for _, x := range failures[0].Faults {
		if x.During = ""; x.Class == tornWrite {
			x.Class = power
		}
		has := func(y Fault) bool { return y.Class == x.Class || x.Class == power && y.losesData() }
		lacks := func(f Failure) bool { return !slices.ContainsFunc(f.Faults, has) }
		if !slices.ContainsFunc(failures, lacks) && !slices.Contains(names, x.name()) {
			names = append(names, x.name())
		}
	}
	return names
}
