package guarantee

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"rift/checker/txn"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/base/lists"
	"rift/internal/history/crashstate"
	"rift/internal/history/faultclass"
	"rift/internal/history/replication"
)

// A Result says what a soak has shown about a cell.
type Result string

// The results.
const (
	Held     Result = "held"
	Violated Result = "violated"
	Untested Result = "untested"
)

// A Cell is the result for one guarantee with one class of faults.
type Cell struct {
	Guarantee Name             `json:"guarantee"`
	Faults    faultclass.Class `json:"faults"`
	Result    Result           `json:"result"`
	// Extent is that of the runs in which the guarantee held.
	Extent
	Checklist Checklist `json:"checklist,omitzero"`
	// Findings has the indexes of those that violate it.
	Findings []int `json:"findings,omitempty"`
	// Implied means that the violation belongs to a milder class, or to lost writes. Tentative
	// means that it has yet to be tried with milder classes.
	Implied   bool `json:"implied,omitempty"`
	Tentative bool `json:"tentative,omitempty"`
	// Unpromised means that a violation does not fail the soak.
	Unpromised bool `json:"unpromised,omitempty"`
	// RuledOut means that the system file or the flags do not allow a test. Inconclusive means that
	// a run may have violated it.
	RuledOut     bool `json:"ruled_out,omitempty"`
	Inconclusive bool `json:"inconclusive,omitempty"`
	// Reason explains the result where that is needed, and Remedy says how to get the cell tested.
	Reason string `json:"reason,omitempty"`
	Remedy string `json:"remedy,omitempty"`
	// Strongest is the strongest consistency model that held, and Broken the weakest that did not.
	Strongest Model `json:"strongest_model,omitempty"`
	Broken    Model `json:"broken_model,omitempty"`
	// For [Service], these are the median and the maximum of the outages of reads or writes.
	TypicalOutage history.Duration `json:"typical_outage,omitempty"`
	LongestOutage history.Duration `json:"longest_outage,omitempty"`
	// These are the maximums for reads and for writes.
	ReadOutage  history.Duration `json:"read_outage,omitempty"`
	WriteOutage history.Duration `json:"write_outage,omitempty"`
}

// Open reports whether the cell is untested, and further runs can change that.
func (c Cell) Open() bool { return c.Result == Untested && !c.RuledOut && !c.Inconclusive }

// Find returns one of some cells, or the zero cell.
func Find(cells []Cell, n Name, c faultclass.Class) Cell {
	return lists.First(cells, func(cell Cell) bool { return cell.Guarantee == n && cell.Faults == c })
}

// A Table has all that is known about the guarantees of a soak's subject.
type Table struct {
	Scope    *Scope // nil if an earlier release has recorded the soak
	Evidence Evidence
	Cases    []Case // they must have been placed

	// What the store was seen to do decides its checklists.
	Cluster     replication.Summary
	Exercised   verdict.Exercised // by all runs
	Effective   map[string]bool   // the kinds of fault that have taken effect
	Enumeration crashstate.Enumeration
	LacksParts  bool // the soak is one of several parts, or was merged from only some
	// States has the checklists of a command, whose items are its crash states.
	States map[faultclass.Class]Checklist

	open []Case // those that may or may not be violations of their cells
}

// Cells returns the cells row by row.
func (t Table) Cells() (cells []Cell) {
	if t.Scope != nil && len(t.Scope.Faults)+len(t.Scope.Uses) == 0 {
		t.Scope = nil // its runs have not recorded what checklists need
	}
	var checked []Name
	for _, tally := range t.Evidence.Tallies {
		checked = lists.AddOnce(checked, tally.Held...)
	}
	for _, c := range t.Cases {
		checked = lists.AddOnce(checked, c.Guarantee)
	}
	t.open, t.Cases = lists.Filter(t.Cases, Case.isOpen), slices.DeleteFunc(slices.Clone(t.Cases), Case.isOpen)
	rows, columns := slices.Clone(standard), lists.Filter(faultclass.All, func(c faultclass.Class) bool {
		return c != faultclass.Objects || t.Scope != nil && t.Scope.HasObjects
	})
	switch {
	case t.Scope != nil && t.Scope.isCommand():
		rows, columns = []Name{CommandCheck}, []faultclass.Class{faultclass.None, faultclass.Crashes, faultclass.Power, faultclass.DiskErrors}
	case t.Scope == nil || len(t.Scope.Testing(Results)) == 0:
		rows = slices.DeleteFunc(rows, func(n Name) bool { return n == Results })
	}
	for _, n := range slices.SortedFunc(slices.Values(union(rows, checked)), Compare) {
		for i, class := range columns {
			cells = append(cells, t.cell(n, class, slices.Contains(checked, n), cells[len(cells)-i:]))
		}
	}
	return cells
}

// cell returns one cell, given those before it in its row. checked says whether any run has a
// verdict on its guarantee.
func (t Table) cell(n Name, class faultclass.Class, checked bool, before []Cell) Cell {
	c := Cell{Guarantee: n, Faults: class, Result: Untested}
	var why obstacle
	if t.Scope == nil {
		why = obstacle{"An earlier release ran this soak, and did not record what held.", "Run a new soak."}
	} else if c.Unpromised = t.Scope.Unpromised.Has(class); !checked {
		why = cmp.Or(t.Scope.rulesOutGuarantee(n), t.Scope.rulesOutClass(class))
	} else {
		why = t.Scope.rulesOutClass(class)
	}
	own := lists.Filter(t.Cases, func(v Case) bool { return v.Guarantee == n && v.Class() == class })
	milder := lists.Filter(t.Cases, func(v Case) bool {
		lost := n == Freshness && v.Guarantee == Durability
		return (v.Guarantee == n || lost) && class.Includes(v.Class()) || lost && v.Class() == class
	})
	t.measure(&c, slices.Concat(own, milder))
	switch ruledOut := why.reason != "" && (c.Runs == 0 || t.Scope == nil); {
	case len(own) > 0:
		c.violate(own)
	case ruledOut:
		c.RuledOut, c.Reason, c.Remedy = true, why.reason, why.remedy
	case len(milder) > 0:
		c.violate(milder)
		first := slices.MinFunc(milder, func(a, b Case) int { return faultclass.Compare(a.Class(), b.Class()) })
		if c.Implied, c.Reason = true, "It is already violated with "+first.Class().Noun()+"."; first.Guarantee != n {
			c.Reason = "Reads miss the writes that are lost."
		}
	default:
		c.Checklist, why = t.checklist(c, before), t.doubt(c)
		c.Inconclusive, why = why.reason != "", cmp.Or(why, t.shortfall(c))
		if c.Reason, c.Remedy = why.reason, why.remedy; c.Reason == "" {
			c.Result, c.Reason = Held, t.caveat(c)
		}
	}
	if c.Result == Untested || c.Result == Violated && c.Broken == "" {
		c.Strongest, c.Broken = "", ""
	}
	return c
}

// measure sets what the evidence says about a cell that has some violations.
func (t Table) measure(c *Cell, violations []Case) {
	var passed, failed []Model
	var down Downtime
	for _, tally := range t.Evidence.Tallies {
		if tally.Faults == c.Faults || tally.Faults == faultclass.None {
			failed = union(failed, tally.Failed)
		}
		if tally.Faults != c.Faults {
			continue
		}
		passed = union(passed, tally.Passed)
		if down.merge(tally.Downtime); slices.Contains(tally.Held, c.Guarantee) {
			c.Extent = c.plus(tally.Extent)
		}
	}
	for _, v := range violations {
		// A case that a milder class explains may rule out more models than that class does.
		if v.Faults.Class() == v.Class() || v.Excused() {
			failed = union(failed, v.Models)
		}
		if v.Guarantee != c.Guarantee { // lost writes rule out every model
			passed = nil
		}
	}
	for _, v := range t.Cases {
		if len(violations) > 0 && v.Guarantee == c.Guarantee && (v.Faults.Has(c.Faults) || v.Faults.Class() == c.Faults) {
			failed = union(failed, v.Models)
		}
	}
	if t.violates(Freshness, c.Faults) { // the transactions have only happened to miss that
		passed = lists.Filter(passed, func(m Model) bool { return m != Model(txn.StrictSerial) })
	}
	c.Kinds = slices.Sorted(slices.Values(c.Kinds))
	if c.Strongest, c.Broken = strongest(c.Guarantee, passed, failed); c.Guarantee == Service {
		c.TypicalOutage, c.LongestOutage = down.Outages.lengths()
		c.ReadOutage, c.WriteOutage = down.Reads, down.Writes
	}
}

// violates reports whether a class, or one that it includes, violates a guarantee.
func (t Table) violates(n Name, c faultclass.Class) bool {
	return slices.ContainsFunc(t.Cases, func(v Case) bool { return v.Guarantee == n && (v.Class() == c || c.Includes(v.Class())) })
}

func (c *Cell) violate(cases []Case) {
	c.Result, c.Unpromised, c.Tentative = Violated, true, true
	fewest := cases[0].Needs
	for _, v := range cases {
		c.Findings = lists.AddOnce(c.Findings, v.Finding)
		if c.Unpromised, c.Tentative = c.Unpromised && v.Excused(), c.Tentative && v.Tentative; isMilder(v.Needs, fewest) {
			fewest = v.Needs
		}
	}
	if slices.Sort(c.Findings); c.Faults == faultclass.Mixed {
		c.Reason = "It showed with " + fewest.Nouns() + " together."
	}
	// A rare bug often passes a retry, so only shrinking confirms a mix.
	if c.Tentative || c.Faults == faultclass.Mixed && !slices.ContainsFunc(cases, func(v Case) bool { return v.Minimal }) {
		c.Reason = strings.TrimSpace(c.Reason + " Milder faults may be enough; a longer soak would tell.")
	}
}

const runLonger = "Run the soak for longer."

// doubt returns why a run may have violated a cell, or the zero obstacle if none may have.
func (t Table) doubt(c Cell) obstacle {
	if d, ok := t.Evidence.doubt(c.Guarantee, c.Faults); ok {
		return obstacle{fmt.Sprintf("Run %d was inconclusive: %s", d.Run, d.Reason), cmp.Or(d.Remedy, "Read that run's report.")}
	}
	if (c.Guarantee == Isolation || c.Guarantee == Results) && t.violates(Durability, c.Faults) {
		return obstacle{"Writes are lost, so a run that passes proves little.", "Test a build or a setting that keeps them."}
	}
	for _, v := range slices.Concat(t.open, t.Cases) {
		concerns := v.Guarantee == c.Guarantee || v.Guarantee == Durability && c.Guarantee == Freshness
		switch {
		case !concerns, !slices.Contains(v.Suspects, c.Faults) && !slices.Contains(v.Untried, c.Faults):
		case v.Misbehaviour:
			return obstacle{fmt.Sprintf("The store misbehaved in run %d.", v.Run), "Read that run's report."}
		default:
			return obstacle{fmt.Sprintf("It is not known which faults the violation in run %d needs.", v.Run), "Fix it, or run the soak for longer."}
		}
	}
	return obstacle{}
}

// shortfall returns which evidence a cell lacks, or the zero obstacle if it has enough.
func (t Table) shortfall(c Cell) obstacle {
	lacks := c.Checklist.Lacks
	offered := func(effect history.Effect) bool {
		return slices.ContainsFunc(t.Scope.Faults, func(k Kind) bool { return slices.Contains(k.Effects, effect) })
	}
	switch {
	case lacks(OtherWrite):
		return obstacle{"The checklist needs each write function of the client.", "Leave out --workloads to run all that the client supports."}
	case (lacks(Crash) || lacks(CrashDuring)) && !offered(history.EffectKill):
		return obstacle{"The checklist needs a crash.", "Add kill to --nemesis."}
	case lacks(Partition) && !offered(history.EffectCut):
		return obstacle{"The checklist needs a partition.", "Add partition to --nemesis."}
	case lacks(PowerAfter) && !t.Scope.classes().Has(faultclass.Power):
		return obstacle{"The checklist needs a power failure.", "Add power to --nemesis."}
	case lacks(FindPoints) && t.Scope.SkipsStates:
		return obstacle{"The checklist needs each crash point.", "Run a soak without --run-time, on real nodes or with the native engine."}
	case (lacks(FindPoints) || lacks(Point)) && !t.Enumeration.LacksRequired():
		return obstacle{"Some crash states failed, had no verdict, or were left out.", "See the summary's crash states."}
	case t.Scope.FixedFaults && (lacks(NoFault) || lacks(Milder) || lacks(RequestCrash) || lacks(LastWrite)):
		return obstacle{"The checklist needs runs with other faults.", "List only kinds of fault in --nemesis, or leave it out."}
	case c.Runs == 0, c.Checklist.Done < c.Checklist.Total:
		return obstacle{"The checklist is not done.", runLonger}
	}
	return obstacle{}
}

// caveat returns sentences on what a held cell leaves out, or "".
func (t Table) caveat(c Cell) string {
	var all []string
	for _, v := range t.Cases {
		switch {
		case v.Guarantee != c.Guarantee, len(all) > 0:
		case c.Faults == faultclass.Mixed:
			all = append(all, "This leaves aside the violation that needs only "+v.Class().Noun()+".")
		case v.Class() == faultclass.Mixed && v.Needs.Has(c.Faults):
			all = append(all, "It was violated together with "+(v.Needs&^faultclass.SetOf(c.Faults)).Nouns()+".")
		}
	}
	futile := lists.Map(lists.Filter(t.Scope.Faults, func(k Kind) bool { return k.Class == c.Faults && t.isFutile(k) }), func(k Kind) string { return k.Name })
	if c.Faults == faultclass.Mixed {
		futile = t.Scope.Unhit
	}
	if len(futile) > 0 {
		all = append(all, "These faults found nothing to affect: "+strings.Join(futile, ", ")+".")
	}
	if c.Guarantee == Durability && len(t.Scope.Unchecked) > 0 {
		all = append(all, "No workload of this soak checks that these writes survive: "+strings.Join(t.Scope.Unchecked, ", ")+".")
	}
	if len(t.Enumeration.Setups) == 0 && c.Faults == faultclass.Crashes && !t.Scope.isCommand() {
		all = append(all, "The soak could not see the store's crash points.")
	}
	if n := t.unreached(c.Faults); n > 0 && showsInRecovery(c.Guarantee) && c.Guarantee != Replicas {
		all = append(all, "This leaves out "+plural.Count(n, "crash point")+" that the store did not reach again.")
	}
	return strings.Join(all, " ")
}
