package finding

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/reports/internal/prose"
)

// A Finding is a group of failures that probably have one cause. docs/reference/findings.md
// describes its fields.
type Finding struct {
	// ID follows from what the failures need, or from where the store crashed, and from none of
	// Rift's wording. It is empty if neither is known.
	ID string `json:"id,omitempty"`
	// OtherIDs has those that some of its failures would have had without the others.
	OtherIDs []string `json:"other_ids,omitempty"`
	Title    string   `json:"title,omitempty"`
	// Basis says how much is known about the cause, in a sentence or two.
	Basis string `json:"basis,omitempty"`
	// Example is the failure that shows the finding best.
	Example Failure `json:"example,omitzero"`
	// Symptoms lists those of all its failures, as lists of known failures name them.
	Symptoms []string `json:"symptoms,omitempty"`
	// Members has the indexes of its failures among those given to [Group], the example's first.
	Members []int `json:"-"`
}

// IDPattern matches the ID of a finding.
var IDPattern = regexp.MustCompile(`^bug-[0-9a-f]{6}\b`)

// Group groups failures by cause. The findings are in the order of their first failures.
//
// Failures whose cause is known are grouped by that alone. Each of the others joins the finding
// that explains it best: one whose faults it had, and whose symptom is like its own. Those that are
// left are grouped by their symptoms.
func Group(failures []Failure) []Finding {
	keys := make([]string, len(failures))
	var settled []int
	for i, f := range failures {
		if keys[i] = f.key(); keys[i] != "" {
			settled = append(settled, i)
		}
	}
	joinSameLoss(failures, keys, Failure.lostFiles)
	joinSameLoss(failures, keys, Failure.lostAtPoint)
	examples := unique(failures, settled, keys)
	var all []Finding
	places := make(map[string]int) // of the findings, by their keys
	for i, f := range failures {
		key, id := keys[i], ""
		if key == "" {
			key = explanation(f, failures, examples, keys)
		}
		if key != "" {
			id = idOf(key)
		}
		key = cmp.Or(key, f.guess())
		if _, known := places[key]; !known {
			places[key], all = len(all), append(all, Finding{ID: id})
		}
		all[places[key]].Members = append(all[places[key]].Members, i)
	}
	for i := range all {
		all[i].describe(failures)
	}
	return all
}

func idOf(key string) string { return fmt.Sprintf("bug-%.3x", sha256.Sum256([]byte(key))) }

// describe fills in the fields that follow from the finding's members.
func (g *Finding) describe(failures []Failure) {
	slices.SortStableFunc(g.Members, func(a, b int) int { return failures[a].obscurity() - failures[b].obscurity() })
	var own []Failure
	for _, i := range g.Members {
		if key := failures[i].key(); key != "" && idOf(key) != g.ID && !slices.Contains(g.OtherIDs, idOf(key)) {
			g.OtherIDs = append(g.OtherIDs, idOf(key))
		}
		if own = append(own, failures[i]); !slices.Contains(g.Symptoms, failures[i].Symptom.String()) {
			g.Symptoms = append(g.Symptoms, failures[i].Symptom.String())
		}
	}
	g.Example, g.Title, g.Basis = own[0], own[0].title(), basis(own)
}

// joinSameLoss joins findings that need one power failure, and have the same loss in it. What is
// left of a file may be too short, or unreadable in many ways, and each gives another error. They
// get the key of a failure without an error if there is one, and otherwise the lowest.
func joinSameLoss(failures []Failure, keys []string, loss func(Failure) string) {
	best := make(map[string]int) // by the loss
	for i, f := range failures {
		lost := loss(f)
		if b, known := best[lost]; lost != "" && f.Minimal && (!known || failures[b].stops() && (!f.stops() || keys[i] < keys[b])) {
			best[lost] = i
		}
	}
	joined := make(map[string]string)
	for i, f := range failures {
		if lost := loss(f); lost != "" && f.Minimal && f.stops() && keys[best[lost]] != keys[i] {
			joined[keys[i]] = keys[best[lost]]
		}
	}
	for i, key := range keys {
		keys[i] = cmp.Or(joined[key], key)
	}
}

// lostFiles names the files that lost writes, if the failure had just one power failure and has no
// stack.
func (f Failure) lostFiles() string {
	if needs := f.diskNeeds(); !f.located() && len(needs) == 1 {
		return strings.Join(needs[0].Lost, "\n")
	}
	return ""
}

// lostAtPoint names the crash point and the files that lost writes, if the failure had just one
// power failure. Different stacks suggest different bugs, so it takes this much to join them.
func (f Failure) lostAtPoint() string {
	if needs := f.diskNeeds(); f.stops() && len(needs) == 1 && needs[0].During != "" && len(needs[0].Lost) > 0 {
		return needs[0].Point + "\n" + strings.Join(needs[0].Lost, "\n")
	}
	return ""
}

// unique returns the indexes of some failures, without those that add nothing to an earlier one.
func unique(failures []Failure, indexes []int, keys []string) []int {
	seen := make(map[string]bool)
	return slices.DeleteFunc(slices.Clone(indexes), func(i int) bool {
		text := fmt.Sprint(keys[i], failures[i].Symptom, failures[i].Faults)
		defer func() { seen[text] = true }()
		return seen[text] || !failures[i].Minimal
	})
}

// obscurity is lower for a failure that is easier to understand.
func (f Failure) obscurity() int {
	const whole, partlyShrunk = 2000, 1000
	switch {
	case f.Shrunk == "":
		return whole + len(f.Story) + len(f.Faults)
	case !f.Minimal:
		return partlyShrunk + len(f.Faults)
	case f.stops(): // in a finding that also has wrong responses, they say more
		return 2*len(f.Faults) + 1
	}
	return 2 * len(f.Faults)
}

// needs returns the faults that tell a minimal failure from others. A stall only widens the window
// for the other faults, and a restart only leads to the shutdown that a crash interrupts.
func (f Failure) needs() []Fault {
	kills := slices.ContainsFunc(f.Faults, Fault.kills)
	return slices.DeleteFunc(slices.Clone(f.Faults), func(x Fault) bool {
		return x.Class == stall && len(f.Faults) > 1 || x.Class == restart && kills
	})
}

// diskNeeds returns the needed faults that can leave a node's files in a bad state. The others,
// such as admin operations, only make it write those files.
func (f Failure) diskNeeds() []Fault {
	return slices.DeleteFunc(f.needs(), func(x Fault) bool { return !x.kills() && !x.failsCall() && x.Class != damage })
}

// key returns a string that is equal for failures with one cause, or "" if the cause is not known.
// The IDs of findings follow from it, so it must not change.
func (f Failure) key() string {
	needs := f.needs()
	failed, kills := slices.IndexFunc(needs, Fault.failsCall), slices.ContainsFunc(needs, Fault.kills)
	var words []string
	switch {
	case f.located():
		return f.family()
	case !f.Minimal:
		return ""
	case failed >= 0: // an error that is mishandled does other damage at each call
		return needs[failed].Class
	case f.stops() && slices.ContainsFunc(needs, Fault.losesData):
		return f.family() + "\n" + power
	case f.stops() && slices.ContainsFunc(needs, func(x Fault) bool { return x.Class == damage }):
		return f.family() + "\n" + damage
	case f.stops():
		return f.family()
	case len(needs) == 0 && len(f.heldFunctions()) > 0:
		return "held\n" + strings.Join(f.heldFunctions(), "\n")
	case !kills || f.family() == outage:
		words = append(words, f.family())
	case f.Nodes > 1: // every checker notices what a crash has lost, so the symptom does not count
		words = append(words, "cluster")
	}
	for _, x := range needs {
		words = append(words, x.Class+"@"+x.During)
	}
	slices.Sort(words)
	return strings.Join(words, "\n")
}

// guess returns a key for a failure whose cause is not known: its symptom, or if a power failure
// has lost data, any symptom like it.
func (f Failure) guess() string {
	if f.family() == wrongData && slices.ContainsFunc(f.Faults, Fault.losesData) {
		return "?" + wrongData
	}
	return "?" + f.Symptom.String()
}

func (f Failure) heldFunctions() []string {
	return slices.DeleteFunc(slices.Clone(f.Held), func(name string) bool { return name == history.WakeUps })
}

// explanation returns the key of the example that best explains a failure, or "" if none does.
func explanation(f Failure, failures []Failure, examples []int, keys []string) (key string) {
	best := 0
	for _, i := range examples {
		if fit := failures[i].explains(f); fit > best {
			best, key = fit, keys[i]
		}
	}
	return key
}

// explains returns how well a minimal failure explains another one, or 0 if it does not.
func (f Failure) explains(other Failure) (fit int) {
	const sameViolation, likeSymptom = 100, 1000
	needs := f.needs()
	if files := f.lostFiles(); files != "" && other.stops() && files == other.lostFiles() {
		return likeSymptom // see joinSameLoss
	}
	for _, x := range needs {
		if f.stops() { // the error says more than the place
			x = Fault{Class: strings.Replace(x.Class, tornWrite, power, 1)}
		}
		if !slices.ContainsFunc(other.Faults, func(y Fault) bool { return y.covers(x) }) {
			return 0
		}
	}
	anyChecker := func(f Failure) bool { return !f.stops() && f.family() != outage }
	switch {
	case f.Nodes > 1 && other.Nodes == 1:
		return 0
	case f.Violation == other.Violation && f.Like(other.Symptom):
		return likeSymptom + sameViolation + len(needs)
	case f.Like(other.Symptom):
		return likeSymptom + len(needs)
	case anyChecker(f) && anyChecker(other) && slices.ContainsFunc(needs, Fault.kills):
		return len(needs)
	}
	return 0
}

// title describes the failure in a few words: "Lost write after a power failure".
func (f Failure) title() string {
	title := cmp.Or(f.Anomaly, f.Checker)
	if slices.Contains([]string{"lost", "stale", "unexpected", "duplicated", "resurrected"}, title) {
		title += " data"
	}
	if title == strings.ToLower(title) { // names such as G2-item stay as they are
		title = prose.Capitalize(prose.Spaced(title))
	}
	if f.Function != "" {
		title += " in " + f.Function
	}
	var names []string
	for _, x := range f.needs() {
		if f.stops() || x.failsCall() { // other places give the same finding
			x.During = ""
		}
		if !slices.Contains(names, x.name()) {
			names = append(names, x.name())
		}
	}
	switch held := f.heldFunctions(); {
	case !f.Minimal:
	case len(names) > 0:
		title += " after " + prose.List(names)
	case len(held) > 0:
		title += " from a race in " + prose.List(held)
	case len(f.Held) > 0:
		title += " from a race"
	default:
		title += " without any fault"
	}
	if f.Detail != "" {
		title += ": " + f.Detail
	}
	return title
}

// basis says in a few sentences what is known about the cause of some failures, which form a
// finding in this order.
func basis(failures []Failure) string {
	first := failures[0]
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
