package pick

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/internal/search/stores/provoke"
	"rift/internal/search/trial/runspec"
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
	Weight int
	Work   provoke.Work // zero unless its runs provoke some
	Hit    provoke.Hit

	style    *style            // nil for the runs of [Series.Run]
	workload string            // of all its runs, if not empty
	feature  string            // the only switch of that workload that is on, if not empty
	set      map[string]string // options of the store that all its runs have
	offset   uint64            // where it begins among the workloads and sizes, so that like items differ
}

// OpensAlike reports whether the item's opening runs differ only by chance. Once one has failed,
// the others would probably show the same.
func (it Item) OpensAlike() bool { return it.feature != "" || it.Work.Name != "" }

// A group of scenarios has several things to try, and random faults have many.
const scenarioWeight, randomWeight = 4, 12

// Items returns what a soak tries, in order, given what it has learned so far. It returns none if
// the faults do not vary, or the nodes run as WebAssembly. [Series.Run] is for those.
func (s Series) Items() ([]Item, error) {
	system, err := runspec.FindSystem(s.Options.System, s.Options.Program)
	if err != nil || s.OnWasm() || !s.variesFaults() {
		return nil, err
	}
	largest := s.largest(system)
	l := lister{Series: s, system: system, fits: s.fits(system), faults: s.choice(largest), disks: len(largest.CrashDisks(system))}
	if len(l.faults.candidates) == 0 {
		return nil, nil
	}
	random := []Item{{Name: "random faults", Weight: randomWeight}}
	if t := s.tables(system); t.opening != nil {
		return slices.Concat(l.scenarios(objectErrors, objectCrashes), l.scenarios(t.opening...), random), nil
	}
	store := s.storeOf(largest)
	probes, hits := l.provoked(store)
	clocks := clocks
	if s.Cluster != history.Simulated {
		clocks = briefClocks
	}
	rest := l.scenarios(restarts, failovers, crashes, diskErrors, races, messages, eachFault, elections, clocks)
	if s.Cluster != history.Simulated { // real time is scarce, so the quickest come first
		slices.SortStableFunc(rest, func(a, b Item) int { return cmp.Compare(a.openingTime(), b.openingTime()) })
	}
	first := l.scenarios(firstFailover, overlaps)
	if s.HasStorms(system) { // they have the elections, and all overlaps but those of a larger cluster
		first = l.scenarios(firstFailover)
		rest = append(slices.DeleteFunc(rest, func(it Item) bool { return it.style == elections }), l.scenarios(overlaps)...)
	}
	if at := slices.IndexFunc(rest, func(it Item) bool { return it.style == messages }); at >= 0 && !s.Learned.HasLeader && !s.Learned.FailedOver() {
		rest[at].Weight = randomWeight // it may be an application whose services have several instances
		first = slices.Insert(first, min(1, len(first)), rest[at])
		rest = slices.Delete(rest, at, at+1)
	}
	// Cheap and concentrated runs go before the scenarios that only add further kinds of fault.
	cheap := len(rest) - lists.Count(rest, func(it Item) bool {
		return slices.Contains([]*style{eachFault, elections, clocks, overlaps}, it.style)
	})
	novel, others := l.workloads()
	later := interleave(hits, interleave(novel, l.settings()), slices.Concat(random, l.scenarios(idle)))
	return slices.Concat(l.scenarios(objectErrors), first, l.scenarios(objectCrashes), l.moreObjectErrors(), l.features(), rest[:cheap], probes, later, rest[cheap:], others), nil
}

func (it Item) openingTime() time.Duration {
	return time.Duration(it.Opening) * it.style.lengths[0].value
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
	system harness.System
	fits   func(*style) bool
	faults choice
	disks  int // how many models the store has
}

// waitsInVain reports whether nothing replaces a node that the store needs.
func (s Series) waitsInVain() bool {
	return s.Learned.Takeover() == 0 && !s.Learned.FailedOver() && time.Duration(s.Learned.Unreplaced) >= replication.Patience
}

// scenarios returns an item for each of some styles that fits.
func (l lister) scenarios(styles ...*style) (all []Item) {
	for i, st := range styles {
		it := Item{Name: st.name, Opening: 1, Weight: scenarioWeight, style: st, offset: uint64(i)}
		switch st.opening {
		case never:
			it.Opening, it.Weight = 0, 1
		case onlyOnce:
			it.Weight = 0
		case thrice:
			it.Opening, it.Weight = 3, randomWeight
		case perDisk:
			it.Opening = l.disks
		case perPortion:
			it.Opening = len(l.faults.portions())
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
	name := lists.First(l.Workloads, func(name string) bool { return len(switchesOf(name, l.system)) > 0 })
	for _, sw := range switchesOf(name, l.system) {
		it := Item{Name: sw.Name + " alone", Opening: 1, Weight: 1, style: undisturbed, workload: name, feature: sw.Name}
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
// default. Each selects other code, which random picks may leave out for long.
func (l lister) settings() (all []Item) {
	for name, value := range runspec.OtherValues(l.system) {
		if l.Options.Set[name] == "" && l.fits(racesAndRestarts) {
			all = append(all, Item{Name: fmt.Sprintf("setting %s=%s", name, value), Weight: 1, style: racesAndRestarts, set: map[string]string{name: value}})
		}
	}
	return all
}

// workloads returns an item for each workload, the broadest first. The novel ones use a client
// function that none before them does. The opening has those with many functions of their own,
// unless other items use them anyway.
func (l lister) workloads() (novel, others []Item) {
	var used []string
	st, breadth := plainFailovers, byBreadth(l.Workloads)
	if !l.fits(st) || l.waitsInVain() {
		st = plainRestarts
	}
	if !l.fits(st) || len(l.Workloads) == 1 {
		return nil, nil
	}
	for _, name := range broadestFirst(l.Workloads) {
		it := Item{Name: "workload " + name, Weight: lists.Count(breadth, func(other string) bool { return other == name }), style: st, workload: name}
		if it.Weight > maxShare/2 && len(switchesOf(name, l.system)) == 0 && l.Cluster == history.Simulated {
			it.Opening = 1
		}
		if more := lists.AddOnce(used, functionsOf(name)...); len(more) > len(used) {
			novel, used = append(novel, it), more
		} else {
			others = append(others, it)
		}
	}
	return novel, others
}

// provoked returns the items that only provoke each work, which shows its file calls, and those
// that hit it. The simulation opens with the work that no scenario has, and crashes in
// each admin operation that has its own files. A cluster gets few crash states at first, so it also
// opens with power failures during requests.
func (l lister) provoked(store provoke.Store) (probes, hits []Item) {
	works := store.Works()
	opens := func(w provoke.Work) bool {
		if l.Stateless && w.Activity == provoke.CatchUp { // such nodes have little to catch up on
			return false
		}
		return l.Cluster == history.Simulated && slices.Contains([]provoke.Activity{provoke.CatchUp, provoke.Admin, provoke.Stall, provoke.Cancel}, w.Activity)
	}
	for _, w := range works {
		forms := store.Forms(w)
		for i, form := range forms {
			it := Item{Name: w.Name, Weight: 1, Work: form, style: concentrated}
			if len(forms) > 1 {
				it.Name, it.offset = fmt.Sprintf("%s: %s", w.Name, form.Target()), uint64(i)
			}
			if opens(w) {
				it.Opening = l.Known.Attempts(w)
			}
			if it.Opening > 0 && w.Activity == provoke.CatchUp && l.Known.Provoked[w.Name] && l.hasBulk() { // a run then has only one
				it.Opening++
			}
			probes = append(probes, it)
		}
	}
	for i, h := range store.Hits() {
		for j, w := range works {
			it := Item{Name: h.Name + " during " + w.Name, Weight: 1, Work: w, Hit: h, style: concentrated, offset: uint64(i + j)}
			ownFiles := i == 0 && w.Activity == provoke.Admin && len(l.Known.Calls(w)) > 0
			if unsynced := w.Activity == provoke.Serving && h.LosesUnsynced() && store.Nodes > 1; l.Cluster == history.Simulated && (ownFiles || unsynced) {
				if it.Opening = 1; ownFiles && store.Nodes > 1 { // a cluster gets through few of its points in a run
					it.Opening = 2
				}
			}
			if l.Known.CanHit(w, h) {
				hits = append(hits, it)
			}
		}
	}
	slices.SortStableFunc(hits, func(a, b Item) int { return cmp.Compare(a.offset, b.offset) })
	late := func(it Item) bool { return it.Opening == 0 }
	first := len(hits) / 8
	hits = append(interleave(hits[:first], lists.Filter(probes, late)), hits[first:]...)
	return slices.DeleteFunc(probes, late), hits
}

// hasBulk reports whether any workload can write in bulk.
func (l lister) hasBulk() bool {
	return slices.ContainsFunc(l.Workloads, func(name string) bool { return writesInBulk(name, l.system) })
}

func writesInBulk(workload string, system harness.System) bool {
	return slices.ContainsFunc(switchesOf(workload, system), func(sw workloads.Switch) bool { return sw.Bulk })
}

// switchesOf returns those of a workload's switches that a system's client supports.
func switchesOf(workload string, system harness.System) []workloads.Switch {
	w, _ := runspec.FindWorkload(workload) // an unknown one has none
	return lists.Filter(w.Switches, func(sw workloads.Switch) bool { return slices.Contains(system.Functions(), sw.Needs) })
}
