package guarantee

import (
	"slices"

	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// A Test is a kind of item on a checklist.
type Test string

// The tests. The comments say what [Item.Of] names.
const (
	NoFault      Test = "no-fault"   // a run without any fault
	Operations   Test = "operations" // enough of them have succeeded
	Feature      Test = "feature"    // a [history.Feature]
	Fault        Test = "fault"      // a kind of fault
	Crash        Test = "crash"
	LastWrite    Test = "last-write" // a function, whose write is the last before a crash
	Partition    Test = "partition"
	CrashDuring  Test = "crash-during"  // a kind of disk error
	Repair       Test = "repair"        // a kind of disk error, after which no fault restarts the nodes
	PowerAfter   Test = "power-after"   // a power failure after a disk error
	Failover     Test = "failover"      // the [history.Effect] of the fault that causes it
	Absence      Test = "absence"       // a partition for [replication.Patience]
	Request      Test = "request"       // a failure of a kind of request to the S3 service
	RequestCrash Test = "request-crash" // the same, just before a crash
	Working      Test = "working"       // a feature that has never worked, as [verdict.Feature] names it
	OtherWrite   Test = "other-write"   // a write function that --workloads has left out
	Snapshot     Test = "snapshot"
	Together     Test = "together"          // a class, in a run with others
	Hit          Test = "hit"               // see [Scope]
	Milder       Test = "milder"            // a class with which the guarantee must have held
	OtherParts   Test = "other-parts"       // of the soak, which have other crash states
	FindPoints   Test = "find-crash-points" // a way to run the store
	Point        Test = "crash-point"       // or a request between the services of an application
)

// An Item is a test that could refute a cell. It is done once a run with a verdict has passed it.
type Item struct {
	Test Test   `json:"test"`
	Of   string `json:"of,omitempty"`
	// All means that all replicas are hit at once, so that none can make up for another.
	All bool `json:"all,omitempty"`
}

// leastOperations is how many successful operations a cell needs.
const leastOperations = 1000

// String describes the item as a noun.
func (i Item) String() string {
	crash := "a crash"
	if i.All {
		crash += " of all nodes"
	}
	switch i.Test {
	case NoFault:
		return "a run without faults"
	case Operations:
		return plural.Count(leastOperations, "operation")
	case Fault:
		return "the fault " + i.Of
	case Crash:
		return crash
	case LastWrite:
		return crash + " right after " + i.Of
	case Partition:
		return "a partition"
	case CrashDuring:
		return crash + " during " + i.Of
	case Repair:
		return i.Of + " without a restart"
	case PowerAfter:
		return "a power failure after a disk error"
	case Failover:
		if history.Effect(i.Of) == history.EffectCut {
			return "a partition until a failover"
		}
		return "a " + i.Of + " until a failover"
	case Absence:
		return "a long partition"
	case Working:
		return "a working " + i.Of
	case OtherWrite:
		return "a workload with " + i.Of
	case Snapshot:
		return "a snapshot transfer"
	case Together:
		return faultclass.Class(i.Of).Noun() + " together with other faults"
	case Hit:
		return "faults in each kind of work"
	case Milder:
		return "the checklist for " + faultclass.Class(i.Of).Noun()
	case OtherParts:
		return "the other parts of the soak"
	case FindPoints:
		return "the search for crash points"
	case Point:
		return "crash points"
	}
	return i.Of
}

// A Checklist says how much has been done of all that could refute a cell.
type Checklist struct {
	Done  int `json:"done"`
	Total int `json:"total"`
	// Missing lists the other items. One stands for all crash points.
	Missing []Item `json:"missing,omitempty"`
}

// Plus returns a checklist with the items of both.
func (l Checklist) Plus(other Checklist) Checklist {
	return Checklist{l.Done + other.Done, l.Total + other.Total, union(l.Missing, other.Missing)}
}

// Lacks reports whether any item of a test is missing.
func (l Checklist) Lacks(test Test) bool {
	return slices.ContainsFunc(l.Missing, func(i Item) bool { return i.Test == test })
}

func (l *Checklist) add(i Item, done bool) {
	if l.Total++; done {
		l.Done++
	} else {
		l.Missing = lists.AddOnce(l.Missing, i)
	}
}

// checklist returns that of a measured cell, given the cells before it in its row.
func (t Table) checklist(c Cell, milder []Cell) (l Checklist) {
	if l = t.States[c.Faults]; t.LacksParts && c.Faults != faultclass.None {
		l.add(Item{Test: OtherParts}, false)
	}
	if t.Scope.isCommand() {
		return l
	}
	var done, due []Item
	for _, tally := range t.Evidence.Tallies {
		if tally.Faults == c.Faults && slices.Contains(tally.Held, c.Guarantee) {
			done, due = union(done, tally.Done), union(due, tally.Due)
		} else if tally.Faults == c.Faults { // the workloads of some functions test other guarantees
			done = union(done, lists.Filter(tally.Done, func(i Item) bool { return i.Test == LastWrite }))
		}
	}
	if !t.Scope.survivesKills() || !showsInRecovery(c.Guarantee) {
		due = lists.Filter(due, func(i Item) bool { return i.Test != RequestCrash })
	}
	events := t.events(c)
	for _, i := range slices.Concat(t.Scope.leftOut(c), t.unexercised(c, events), events, t.features(c), due) {
		l.add(i, slices.Contains(done, i))
	}
	for _, k := range t.kindsOf(c.Faults) {
		l.add(Item{Test: Fault, Of: k.Name}, slices.Contains(c.Kinds, k.Name))
	}
	if c.Faults == faultclass.Mixed {
		for _, tried := range t.Scope.Hits {
			l.add(Item{Test: Hit}, tried)
		}
	}
	if showsInRecovery(c.Guarantee) && c.Guarantee != Replicas { // most states have a single node
		t.addPoints(&l, c.Faults)
	}
	if !t.Scope.hasOnlyTemplates() { // one of their commands may last for a whole run
		l.add(Item{Test: Operations}, t.operations(c) >= leastOperations)
	}
	for _, other := range milder {
		if c.Faults.Includes(other.Faults) && !other.RuledOut {
			l.add(Item{Test: Milder, Of: string(other.Faults)}, other.Result == Held)
		}
	}
	return l
}

// operations returns how many count for the checklist of a cell. Those that succeed among faults
// count for the class without faults too, which all other cells depend on.
func (t Table) operations(c Cell) int {
	most, byClass := c.Operations, make(map[faultclass.Class]int)
	for _, tally := range t.Evidence.Tallies {
		if c.Faults == faultclass.None && slices.Contains(tally.Held, c.Guarantee) {
			byClass[tally.Faults] += tally.Operations
			most = max(most, byClass[tally.Faults])
		}
	}
	return most
}

// showsInRecovery reports whether a mistake in saving or restoring data violates a guarantee
// directly. Only those need the costly items, since the others would fail for the lost writes.
func showsInRecovery(n Name) bool { return n != Freshness && n != Isolation && n != Results }

// events returns what must happen to the store for a cell.
func (t Table) events(c Cell) (all []Item) {
	s := t.Scope
	failover := func(cause history.Effect) {
		needless := t.Cluster.NeedsNoLeader() && !t.Cluster.HasLeader
		if s.FailsOver && !needless && s.Taking(c.Faults, cause) != "" {
			all = append(all, Item{Test: Failover, Of: string(cause)})
		}
	}
	switch c.Faults {
	case faultclass.None:
		all = append(all, Item{Test: NoFault})
	case faultclass.Crashes, faultclass.Power:
		all = append(all, Item{Test: Crash, All: s.Nodes > 1 && !s.KeepsQuorum})
		failover(history.EffectKill)
		failover(history.EffectPause)
	case faultclass.Network:
		all = append(all, Item{Test: Partition})
		failover(history.EffectCut)
		// Clients may see writes resume at once, although the cluster reacts much later.
		if s.FailsOver && !t.Cluster.HasLeader {
			all = append(all, Item{Test: Absence})
		}
	case faultclass.DiskErrors:
		for _, k := range t.kindsOf(c.Faults) {
			all = append(all, Item{CrashDuring, k.Name, !s.KeepsQuorum})
			if c.Guarantee == Service { // a restart would hide that a node stays broken
				all = append(all, Item{Repair, k.Name, !s.KeepsQuorum})
			}
		}
		if c.Guarantee == Durability && !s.Unpromised.Has(faultclass.Power) && !t.violates(Durability, faultclass.Power) {
			all = append(all, Item{Test: PowerAfter}) // nothing else shows a failed sync that was ignored
		}
	case faultclass.Objects:
		if s.survivesKills() { // a node's memory may hide a lost write
			all = append(all, Item{Test: Crash})
		}
	case faultclass.Mixed:
		for _, class := range (s.classes() &^ s.Unpromised).List() {
			if len(t.kindsOf(class)) > 0 && !t.violates(c.Guarantee, class) && !t.violates(Durability, class) && class != faultclass.Damage {
				all = append(all, Item{Test: Together, Of: string(class)})
			}
		}
	}
	if t.Cluster.Snapshots > 0 && showsInRecovery(c.Guarantee) && (c.Faults == faultclass.Crashes || c.Faults == faultclass.Network) {
		all = append(all, Item{Test: Snapshot})
	}
	return all
}

// survivesKills reports whether the soak may kill nodes, and the store promises to survive that.
func (s Scope) survivesKills() bool {
	return s.Taking(faultclass.Crashes, history.EffectKill) != "" && !s.Unpromised.Has(faultclass.Crashes)
}

// features returns an item for each feature and each write function with which a cell can be
// tested. Any feature may crash a node, but each is asked to only once.
func (t Table) features(c Cell) (all []Item) {
	crashes := c.Faults == faultclass.Crashes || c.Faults == faultclass.Power
	for _, w := range t.Scope.Uses {
		if crashes && c.Guarantee == Durability {
			all = lists.AddOnce(all, lists.Map(w.Writes, func(f string) Item { return Item{LastWrite, f, !t.Scope.KeepsQuorum} })...)
		}
		if slices.Contains(w.Tests, c.Guarantee) || c.Guarantee == NoCrashes && c.Faults == faultclass.None {
			all = lists.AddOnce(all, Item{Feature, string(w.Feature), crashes && !t.Scope.KeepsQuorum})
		}
	}
	return all
}

// kindsOf returns the kinds of fault in a class, without those that cannot affect the store.
func (t Table) kindsOf(c faultclass.Class) []Kind {
	return lists.Filter(t.Scope.Faults, func(k Kind) bool { return k.Class == c && !t.isFutile(k) })
}

// isFutile reports whether a kind of fault has found nothing to affect in several runs, and has
// taken effect in none. An admin operation that never works is a mistake in the system file.
func (t Table) isFutile(k Kind) bool {
	const enough = 3
	return t.Evidence.Ineffective[k.Name] >= enough && !slices.Contains(k.Effects, history.EffectAdmin) && !t.Effective[k.Name]
}
