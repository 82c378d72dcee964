package finding

import (
	"cmp"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/ledger/guarantee"
)

// A Finding is a group of failures that probably have one cause. docs/reference/soaks.md
// describes its fields.
type Finding struct {
	// ID follows from what broke and where, and from none of Rift's wording. It is empty if that is
	// not known.
	ID string `json:"id,omitempty"`
	// OtherIDs has those that earlier releases gave to its failures. Each may stand for other bugs
	// too.
	OtherIDs []string `json:"other_ids,omitempty"`
	Title    string   `json:"title,omitempty"`
	// Basis says how much is known about the cause, in a few sentences.
	Basis string `json:"basis,omitempty"`
	// Example is the failure that shows the finding best.
	Example Failure `json:"example,omitzero"`
	// Symptoms lists those of all its failures, as lists of known failures name them.
	Symptoms []string `json:"symptoms,omitempty"`
	// Shown has the symptoms of those that have been shrunk, and Points their windows.
	Shown  []Symptom            `json:"shown,omitempty"`
	Points []history.CrashPoint `json:"points,omitempty"`
	// Members has the indexes of its failures among those given to [Group], the example's first.
	Members []int `json:"-"`
}

// Group groups failures by cause. The findings are in the order of their first failures.
//
// Failures whose cause is known are grouped by that alone. Each of the others joins a finding only
// if it has the symptom of one of those, and the faults that it needs. Those that are left are
// grouped by their harm, and by the mildest class of faults that has done such harm. In both cases,
// a Telltale keeps them apart from those that lack it. Failures that a base build has too are never
// grouped with others.
func Group(failures []Failure) []Finding {
	var examples []Failure
	seen := make(map[string]bool)
	for _, f := range failures {
		if text := fmt.Sprint(f.id(), f.Symptom, f.Function, f.Follows, f.Faults, f.Baseline.Origin, f.Telltale); f.Minimal && !seen[text] {
			examples, seen[text] = append(examples, f), true
		}
	}
	type key struct {
		id          string
		harm, line  string
		class       faultclass.Class
		old, blamed bool
	}
	causes := make(map[string][]faultclass.Set) // by harm
	for _, f := range failures {
		if harm := Harm(f); f.Feature == "" {
			causes[harm] = lists.AddOnce(causes[harm], Violations(f)[0].Faults)
		}
	}
	var all []Finding
	places, names := make(map[key]int), firstNames(failures)
	for i, f := range failures {
		k := key{id: names[cmp.Or(cmp.Or(f.names()...), explanation(f, examples))], old: f.Baseline.Excuses(), blamed: f.Baseline.Blames()}
		switch harm := Harm(f); {
		case k.id != "":
		case len(f.Violates) == 0: // an earlier release has recorded too little
			k.harm = fmt.Sprint(f.Symptom, f.Function, f.Follows)
		case f.Detail != "": // the message says more than the faults
			k.harm = harm
		case f.Feature != "" && !slices.ContainsFunc(causes[harm], f.Violates[0].Faults.Covers):
			k.harm = fmt.Sprint(harm, " under ", f.Feature)
		case harm == string(guarantee.Isolation), harm == outage: // these come in many kinds
			k.harm, k.class = cycle.ReplaceAllString(f.Anomaly, "$1"), mildest(f, causes[harm])
		default:
			k.harm, k.class = harm, mildest(f, causes[harm])
		}
		if k.id == "" && f.Detail == "" { // a crash has its own line
			k.line = f.Telltale
		}
		if _, known := places[k]; !known {
			places[k], all = len(all), append(all, Finding{ID: k.id})
		}
		all[places[k]].Members = append(all[places[k]].Members, i)
	}
	for i := range all {
		all[i].describe(failures, examples)
	}
	return all
}

// names returns the failure's ID and its aliases. One that is not minimal has an alias only if it
// has come with another in that one's test, and it then belongs to that finding.
func (f Failure) names() []string {
	if f.id() == "" || !f.Minimal && len(f.Aliases) > 0 {
		return f.Aliases
	}
	return append([]string{f.id()}, f.Aliases...)
}

// firstNames maps each ID and alias of some failures to the ID of the first failure that shares it.
func firstNames(failures []Failure) map[string]string {
	names := make(map[string]string)
	for _, f := range failures {
		own := f.names()
		first := cmp.Or(cmp.Or(lists.Map(own, func(id string) string { return names[id] })...), cmp.Or(own...))
		for _, id := range own {
			names[id] = cmp.Or(names[id], first)
		}
	}
	return names
}

// mildest returns the mildest class among some sets of faults that a failure's own faults cover.
func mildest(f Failure, causes []faultclass.Set) faultclass.Class {
	return slices.MinFunc(lists.Map(lists.Filter(causes, f.Violates[0].Faults.Covers), faultclass.Set.Class), faultclass.Compare)
}

// describe fills in the fields that follow from the finding's members.
func (g *Finding) describe(failures, examples []Failure) {
	slices.SortStableFunc(g.Members, func(a, b int) int { return failures[a].obscurity() - failures[b].obscurity() })
	var own []Failure
	for _, i := range g.Members {
		f := failures[i]
		own, g.Symptoms = append(own, f), lists.AddOnce(g.Symptoms, f.Symptom.String())
		g.OtherIDs = lists.AddOnce(g.OtherIDs, lists.Filter(f.IDs(), func(id string) bool { return id != g.ID })...)
		if f.Minimal {
			g.Shown = lists.AddOnce(g.Shown, f.Symptom)
		}
		if f.Cause != nil {
			g.Points = lists.AddOnce(g.Points, f.Cause.Window...)
		}
	}
	g.Example, g.Title, g.Basis = own[0], own[0].title(), basis(own)
	for _, f := range own {
		g.Example.FormerIDs = lists.AddOnce(slices.Clip(g.Example.FormerIDs), f.FormerIDs...)
	}
	if at := slices.IndexFunc(examples, func(e Failure) bool { return e.mayExplain(own[0]) }); g.ID == "" && at >= 0 {
		g.Basis += fmt.Sprintf(" It may be another symptom of %s, whose faults it had.", examples[at].id())
	}
}

// Has reports whether one of the finding's failures has been shown to have its cause. The others
// only look like it.
func (g Finding) Has(f Failure) bool {
	return g.ID != "" && (len(f.names()) > 0 || slices.Contains(f.GoneWithout, g.ID))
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

// explanation returns the ID of the example that best explains a failure, or "" if none has its
// symptom and needs only faults that it had.
func explanation(f Failure, examples []Failure) (id string) {
	most := -1
	for _, e := range examples {
		if len(f.GoneWithout) > 0 && !slices.Contains(f.GoneWithout, e.id()) || len(f.GoneWithout) == 0 && e.Follows != f.Follows {
			continue
		}
		logsMore := len(f.GoneWithout) == 0 && f.Detail == "" && f.Telltale != "" && f.Telltale != e.Telltale
		if e.Symptom != f.Symptom || logsMore || !e.mayExplain(f) {
			continue
		}
		if n := len(e.needs()); n > most {
			most, id = n, e.id()
		}
	}
	return id
}

// mayExplain reports whether another failure may have the cause of a minimal one.
func (f Failure) mayExplain(other Failure) bool {
	onDisk := f.Cause != nil && (f.Cause.Call.Call != "" || len(f.Cause.Files)+len(f.Cause.Names) > 0)
	switch {
	case f.Baseline.Excuses() != other.Baseline.Excuses():
		return false
	case f.Nodes > 1 && other.Nodes == 1, len(f.Faults) == 0 && cmp.Or(f.Feature, other.Feature) != other.Feature:
		return false
	case f.family() != other.family() && !(onDisk && f.stops() == other.stops()):
		return false
	}
	return !slices.ContainsFunc(f.needs(), func(x Fault) bool {
		if onDisk { // the file says more than the work that was interrupted
			x.During = ""
		}
		return !slices.ContainsFunc(other.Faults, func(y Fault) bool { return y.covers(x) })
	})
}
