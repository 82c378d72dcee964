package pick

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/search/stores/provoke"
	"rift/internal/search/trial/runspec"
	"rift/internal/systemfile"
	"rift/workloads"
)

// An Item is one thing that a soak tries: a group of scenarios, a feature of a workload, or some
// work of the store with a way to hit it. [Series.Try] returns its runs.
type Item struct {
	Name string
	// Opening is how many of its runs a soak begins with. Together, those have every kind of fault
	// and every disk model.
	Opening int
	// Weight says how often it is repeated once all items have had a run. 0 means never.
	Weight  int
	Work    provoke.Work // zero unless its runs provoke some
	Hit     provoke.Hit
	Feature string // the only switch of its workload that is on, if not empty

	style    *style            // nil for the runs of [Series.Run]
	workload string            // of all its runs, if not empty
	set      map[string]string // options of the store that all its runs have
	offset   uint64            // where it begins among the workloads and sizes, so that like items differ
}

// A group of scenarios has several things to try, and random faults have many.
const scenarioWeight, randomWeight = 4, 12

// Items returns what a soak tries, in order, given what it has learned so far. It returns none if
// the faults do not vary, or the nodes run as WebAssembly. [Series.Run] is for those.
func (s Series) Items() []Item {
	if s.OnWasm() || !s.variesFaults() {
		return nil
	}
	largest := s.largest()
	l := lister{Series: s, fits: s.fits(), faults: s.choice(largest), disks: len(largest.CrashDisks(s.System))}
	if len(l.faults.candidates) == 0 {
		return nil
	}
	random := Item{Name: "random faults", Weight: randomWeight}
	if !s.isStore() {
		return append(l.scenarios(objectErrors, objectCrashes, messages, crashes, eachFault), random)
	}
	first, rest, last := l.scenarios(objectErrors, firstFailover), l.scenarios(restarts, failovers, crashes, diskErrors), l.scenarios(clocks, eachFault)
	if s.Cluster != history.Simulated && s.isReplicated() { // in real time, failovers take long
		rest, last = l.scenarios(restarts, clocks, failovers, crashes, diskErrors), l.scenarios(eachFault)
	}
	if sweep := l.scenarios(messages); s.Learned.HasLeader || s.Learned.FailedOver() {
		rest = append(rest, sweep...)
	} else { // it may be an application whose services have several instances
		first = append(first, sweep...)
	}
	if len(s.Options.Nemesis) > 0 { // the verdict needs each of those
		rest, last = append(rest, last...), nil
	}
	if large := l.scenarios(overlaps); s.HasStorms() { // they have all overlaps but those of a larger cluster
		last = append(last, lists.Map(large, func(it Item) Item { it.Opening = 0; return it })...)
	} else {
		first = append(first, large...)
	}
	provoked, hits := l.provoked(s.storeOf(largest))
	broad := interleave(l.workloads(), l.settings())
	early := min(len(broad), len(hits))
	return slices.Concat(
		first, l.scenarios(objectCrashes), l.moreObjectErrors(), l.features(), rest, provoked,
		interleave(broad, hits[:early]), last, []Item{random}, hits[early:],
	)
}

// interleave merges lists so that each keeps its order, and is spread over the whole result.
func interleave(from ...[]Item) []Item {
	place := make(map[string]float64)
	for _, list := range from {
		for i, it := range list {
			place[it.Name] = (float64(i) + 0.5) / float64(len(list))
		}
	}
	return slices.SortedStableFunc(slices.Values(slices.Concat(from...)), func(a, b Item) int { return cmp.Compare(place[a.Name], place[b.Name]) })
}

// A lister lists the items of a series.
type lister struct {
	Series
	fits   func(*style) bool
	faults choice
	disks  int // how many models the store has
}

// waitsInVain reports whether nothing replaces a node that the store needs.
func (s Series) waitsInVain() bool {
	return harness.TraitsOf(s.System).Design.FixedPrimary ||
		s.Learned.Takeover() == 0 && !s.Learned.FailedOver() && time.Duration(s.Learned.Unreplaced) >= replication.Patience
}

// scenarios returns an item for each of some styles that fits.
func (l lister) scenarios(styles ...*style) (all []Item) {
	halves := 1
	if l.Cluster == history.Simulated {
		halves = 2
	}
	for i, st := range styles {
		it := Item{Name: st.name, Opening: 1, Weight: scenarioWeight, style: st, offset: uint64(i)}
		switch st.opening {
		case onlyOnce:
			it.Weight = 0
		case thrice:
			it.Opening, it.Weight = 3, randomWeight
		case twice:
			it.Opening = halves
		case perDisk:
			it.Opening = max(halves, l.disks)
		case perPortion:
			it.Opening = len(l.faults.portions())
		}
		if st == messages { // most mistakes of an application are in what it does between two requests
			it.Weight = randomWeight
		}
		if l.fits(st) && (!st.waits || !l.waitsInVain() || st == overlaps) {
			all = append(all, it)
		}
	}
	return all
}

// features returns an item for each switch of the first workload that has any. Its runs have no
// faults, and nothing else switched on.
func (l lister) features() (all []Item) {
	name := lists.First(l.Workloads, func(name string) bool { return len(switchesOf(name, l.System)) > 0 })
	for _, sw := range switchesOf(name, l.System) {
		it := Item{Name: sw.Name + " alone", Opening: 1, Weight: 1, style: undisturbed, workload: name, Feature: sw.Name}
		if l.Cluster == history.Simulated { // they are cheap, and each seed has another mix of operations
			it.Opening = 3
		}
		if !sw.Bulk && l.Options.Set[sw.Name] == "" { // a catch-up has the bulk writes
			all = append(all, it)
		}
	}
	return all
}

// settings returns an item for each value that the system file lists for an option, except its
// default, and one for each end of all ranges. Random picks may leave those out for long.
func (l lister) settings() (all []Item) {
	add := func(name string, set map[string]string) {
		if maps.DeleteFunc(set, func(option, _ string) bool { return l.Options.Set[option] != "" }); len(set) > 0 && l.fits(plainFaults) {
			all = append(all, Item{Name: name, Weight: 1, style: plainFaults, set: set, offset: uint64(len(all))})
		}
	}
	for _, name := range []string{"highest", "lowest"} {
		bound := func(option systemfile.Option) string { return option.Vary.Bound(name == "highest") }
		add(name+" settings", runspec.Options{}.WithRanges(l.System, nil, bound).Set)
	}
	for name, value := range runspec.OtherValues(l.System) {
		add(fmt.Sprintf("setting %s=%s", name, value), map[string]string{name: value})
	}
	return all
}

// workloads returns an item for each workload, the broadest first. The opening has those with many
// functions of their own, unless other items use them anyway.
func (l lister) workloads() (all []Item) {
	if !l.fits(plainFaults) || len(l.Workloads) == 1 {
		return nil
	}
	breadth := byBreadth(l.Workloads)
	for _, name := range broadestFirst(l.Workloads) {
		it := Item{Name: "workload " + name, Weight: lists.Count(breadth, func(other string) bool { return other == name }), style: plainFaults, workload: name}
		if it.Weight > maxShare/2 && len(switchesOf(name, l.System)) == 0 && l.Cluster == history.Simulated {
			it.Opening = 1
		}
		all = append(all, it)
	}
	return all
}

// provoked returns the items that only provoke each work, which shows its file calls, and those
// that hit it. It returns those of the opening apart, with each work's hits right after it.
func (l lister) provoked(store provoke.Store) (opening, later []Item) {
	var probes, hits []Item
	for j, w := range store.Works() {
		forms := store.Forms(w)
		for i, form := range forms {
			it := Item{Name: w.Name, Opening: l.openingProbes(w), Weight: 1, Work: form, style: concentrated}
			if len(forms) > 1 {
				it.Name, it.offset = fmt.Sprintf("%s: %s", w.Name, form.Target()), uint64(i)
			}
			if it.Opening > 0 {
				opening = append(opening, it)
			} else {
				probes = append(probes, it)
			}
		}
		for i, h := range store.Hits() {
			it := Item{Name: h.Name + " during " + w.Name, Weight: 1, Work: w, Hit: h, style: concentrated, offset: uint64(i + j)}
			switch it.Opening = l.openingHits(w, h, store); {
			case !l.Known.CanHit(w, h):
			case it.Opening > 0:
				opening = append(opening, it)
			default:
				hits = append(hits, it)
			}
		}
	}
	slices.SortStableFunc(hits, func(a, b Item) int { return cmp.Compare(a.offset, b.offset) })
	first := len(hits) / 8
	return opening, append(interleave(hits[:first], probes), hits[first:]...)
}

// openingProbes returns how many runs of the opening only provoke some work. The simulation opens
// with the work that no scenario has.
func (l lister) openingProbes(w provoke.Work) int {
	if l.Cluster != history.Simulated {
		return 0
	}
	switch attempts := l.Known.Attempts(w); w.Activity {
	case provoke.Serving:
		return attempts + 1
	case provoke.Admin, provoke.Stall, provoke.Cancel:
		return attempts
	case provoke.CatchUp:
		if l.Stateless { // such nodes have little to catch up on
			return 0
		}
		// A run with bulk writes has one catch-up. Without those, the second has megabytes.
		if l.Known.Provoked[w.Name] || !l.hasBulk() {
			attempts++
		}
		return attempts
	}
	return 0
}

// openingHits returns how many runs of the opening hit some work in one way. The simulation crashes
// in each admin operation that has its own files. A cluster gets few crash states at first, so it
// also opens with kills and power failures during requests.
func (l lister) openingHits(w provoke.Work, h provoke.Hit, store provoke.Store) int {
	ownFiles := w.Activity == provoke.Admin && h.Name == store.Hits()[0].Name && len(l.Known.Calls(w)) > 0
	switch cluster := store.Nodes > 1; {
	case l.Cluster != history.Simulated:
	case ownFiles && cluster: // it gets through few of its points in a run
		return 3
	case ownFiles, cluster && w.Activity == provoke.Serving && h.Crashes() && !h.FailsDisk():
		return 1
	}
	return 0
}

// hasBulk reports whether any workload can write in bulk.
func (l lister) hasBulk() bool {
	return slices.ContainsFunc(l.Workloads, func(name string) bool { return writesInBulk(name, l.System) })
}

func writesInBulk(workload string, system harness.System) bool {
	return slices.ContainsFunc(switchesOf(workload, system), func(sw workloads.Switch) bool { return sw.Bulk })
}

// switchesOf returns those of a workload's switches that a system's client supports.
func switchesOf(workload string, system harness.System) []workloads.Switch {
	w, _ := runspec.FindWorkload(workload) // an unknown one has none
	return lists.Filter(w.Switches, func(sw workloads.Switch) bool { return slices.Contains(system.Functions(), sw.Needs) })
}
