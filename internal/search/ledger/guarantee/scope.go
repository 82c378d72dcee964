package guarantee

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
)

// A Scope says what a soak can test, and what its subject promises.
type Scope struct {
	// Kinds lists the kinds of fault that the soak picks from, and Workloads its workloads.
	Kinds     []string `json:"kinds"`
	Workloads []string `json:"workloads,omitempty"`
	// Faults and Uses have what those declare. Release 965c0b0b did not record them.
	Faults []Kind     `json:"faults,omitempty"`
	Uses   []Workload `json:"uses,omitempty"`
	// Unchecked lists the client's write functions whose loss none of those workloads notices.
	Unchecked []string `json:"unchecked,omitempty"`
	// LeftOut has the workloads that the client supports, but the user has not chosen.
	LeftOut []Workload `json:"left_out,omitempty"`
	// Hits records whether each item of the search that hits some work of the store has been done.
	// It leaves out those in Unhit, for which the store has given no occasion.
	Hits  map[string]bool `json:"hits,omitempty"`
	Unhit []string        `json:"unhit,omitempty"`
	// FailsOver means that the design and the faults call for a failover, and KeepsQuorum that no
	// fault may hit all nodes.
	FailsOver   bool `json:"fails_over,omitempty"`
	KeepsQuorum bool `json:"keeps_quorum,omitempty"`
	// HasVitalCopy is that of the store's [history.Design].
	HasVitalCopy bool `json:"has_vital_copy,omitempty"`
	// HasObjects means that the store uses the S3 service, and Stateless that it writes no files.
	HasObjects bool `json:"has_objects,omitempty"`
	Stateless  bool `json:"stateless,omitempty"`
	// SkipsStates means that the flags or the engine keep the soak from trying each crash state.
	SkipsStates bool `json:"skips_states,omitempty"`
	// OnlyStates means that it tries nothing else, because of --crash-states.
	OnlyStates bool `json:"only_states,omitempty"`
	// FixedFaults means that --nemesis decides the faults of all runs, so none is for a checklist.
	FixedFaults bool `json:"fixed_faults,omitempty"`
	// NamedKinds and NamedWorkloads mean that the user has chosen them.
	NamedKinds     bool `json:"named_kinds,omitempty"`
	NamedWorkloads bool `json:"named_workloads,omitempty"`
	// Nodes is the size of the largest cluster. It is 0 for a command.
	Nodes int `json:"nodes,omitempty"`
	// Unpromised has the classes for which the subject promises nothing.
	Unpromised faultclass.Set `json:"unpromised,omitempty"`
	// Stated has those that its file promises explicitly, and StatesModel means that it names the
	// isolation of its transactions.
	Stated      faultclass.Set `json:"stated,omitempty"`
	StatesModel bool           `json:"states_model,omitempty"`
	// HasFile means that the subject has a system file. Survives has what that lists in the field
	// of this name.
	HasFile  bool     `json:"has_file,omitempty"`
	Survives []string `json:"survives,omitempty"`
}

// A Kind is what a kind of fault declares.
type Kind struct {
	Name    string           `json:"name"`
	Base    string           `json:"base,omitempty"` // crash states name it so
	Class   faultclass.Class `json:"class"`
	Effects []history.Effect `json:"effects,omitempty"`
}

// A Workload is what a workload declares.
type Workload struct {
	Name    string          `json:"name"`
	Feature history.Feature `json:"feature"`
	Tests   []Name          `json:"tests,omitempty"`
	Writes  []string        `json:"writes,omitempty"` // the client's functions whose loss it notices
}

// JoinScopes returns the scope of a soak from those of two of its parts, either of which may be
// nil. An item has been tried if either part has tried it, and the nodes write files if either part
// has seen them do so.
func JoinScopes(a, b *Scope) *Scope {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	if a.Stateless && !b.Stateless {
		a, b = b, a
	}
	joined := *a
	joined.Hits = make(map[string]bool)
	for _, hits := range []map[string]bool{a.Hits, b.Hits} {
		for name, tried := range hits {
			joined.Hits[name] = joined.Hits[name] || tried
		}
	}
	joined.Unhit = slices.DeleteFunc(union(slices.Clone(a.Unhit), b.Unhit), func(name string) bool { return joined.Hits[name] })
	maps.DeleteFunc(joined.Hits, func(name string, _ bool) bool { return slices.Contains(joined.Unhit, name) })
	return &joined
}

func (s Scope) isCommand() bool { return s.Nodes == 0 }

func (s Scope) hasOnlyTemplates() bool {
	return slices.Equal(s.Workloads, []string{history.TemplatesWorkload})
}

func (s Scope) classOf(kind string) faultclass.Class {
	if k, ok := lists.Find(s.Faults, func(k Kind) bool { return k.Name == kind || k.Base == kind }); ok {
		return k.Class
	}
	return faultclass.OfReleased(kind)
}

func (s Scope) classes() faultclass.Set { return faultclass.SetOf(lists.Map(s.Kinds, s.classOf)...) }

// Taking returns the first kind of fault in a class that keeps nodes away through an effect, or "".
func (s Scope) Taking(c faultclass.Class, effect history.Effect) string {
	return lists.First(s.Faults, func(k Kind) bool {
		return k.Class == c && slices.Contains(k.Effects, effect) && (effect == history.EffectCut || slices.Contains(k.Effects, history.EffectDown))
	}).Name
}

// Testing returns the workloads that can show that a guarantee holds. Any workload can for one that
// is checked in every run, and those that notice lost writes then come first.
func (s Scope) Testing(n Name) []Workload {
	tests := func(n Name, wanted bool) []Workload {
		return lists.Filter(s.Uses, func(w Workload) bool { return slices.Contains(w.Tests, n) == wanted })
	}
	if own := tests(n, true); len(own) > 0 || n.needsWorkload() {
		return own
	}
	return slices.Concat(tests(Durability, true), tests(Durability, false))
}

// An obstacle is why a cell is untested, with what to do about it.
type obstacle struct{ reason, remedy string }

// rulesOutClass returns why the soak cannot test a class, or the zero obstacle if it can.
func (s Scope) rulesOutClass(c faultclass.Class) obstacle {
	switch offered := s.classes(); {
	case c == faultclass.None, offered.Widened().Has(c), c == offered.Class():
		return obstacle{}
	case s.isCommand() && s.Unpromised.Has(c):
		return obstacle{"The system file promises nothing for these faults.", "Remove that line to test them."}
	case s.NamedKinds:
		return obstacle{"--nemesis leaves these faults out.", "Run the soak without that flag."}
	case s.Stateless && faultclass.OfFiles.Has(c):
		return obstacle{"The nodes write no files.", "If they should, make them use $DATA."}
	case c == faultclass.Admin:
		return obstacle{"The system file has no admin operations.", "Add `admin` or `members` to it."}
	case c == faultclass.Network && s.Nodes == 1, c == faultclass.Damage && s.Nodes < 3:
		return obstacle{"These faults need more nodes.", "Test a cluster of three or more."}
	case c == faultclass.Damage && s.HasVitalCopy:
		return obstacle{"With a fixed primary or a witness, the other nodes may be unable to make up for damaged files.", "If they can, list these faults under `survives`."}
	case s.OnlyStates && !faultclass.OfFiles.Has(c):
		return obstacle{"--crash-states leaves these faults out.", "Run the soak without that flag."}
	case s.hasOnlyTemplates():
		return obstacle{"Test templates get only mild faults by default.", "List others under `survives` in the system file."}
	}
	return obstacle{"Rift cannot inject these faults with this cluster and disk.", "Run `rift doctor`, and do not pass --disk host."}
}

// rulesOutGuarantee is like rulesOutClass for a guarantee that no run has checked.
func (s Scope) rulesOutGuarantee(n Name) obstacle {
	switch {
	case n == Replicas && s.Nodes == 1:
		return obstacle{"There is only one node.", "Test a cluster."}
	case n == Replicas:
		return obstacle{"No two nodes reported a hash of their data at the same revision.", "Return a revision and a hash from the client's `view`."}
	case s.isCommand(), !n.needsWorkload(), len(s.Testing(n)) > 0:
		return obstacle{}
	case s.NamedWorkloads:
		return obstacle{"None of the chosen workloads tests it.", "Leave out --workloads to run all that the client supports."}
	case n == Isolation:
		return obstacle{"The client has no transactions.", "Give it the function `txn`."}
	}
	return obstacle{"The client has no workload that tests it.", "Give it the functions `read` and `write`."}
}

// A Promise is a way to state a weaker guarantee, so that a violated cell no longer fails a soak.
type Promise struct {
	If   string // the condition under which that is right, as in "it promises nothing about ..."
	Line string // for the system file, or a flag if there is none
}

// Promises returns those that would excuse some of the violated cells. It proposes none for crashes
// and network faults, since a soak without those says little, and none against what is Stated.
func (s Scope) Promises(cells []Cell) (all []Promise) {
	var classes faultclass.Set
	for _, c := range cells {
		if c.Result != Violated || c.Unpromised || c.Implied || c.Tentative || (s.Unpromised | s.Stated).Has(c.Faults) {
			continue
		}
		classes |= faultclass.SetOf(c.Faults) & faultclass.SetOf(faultclass.Clocks, faultclass.Power, faultclass.DiskErrors, faultclass.Damage)
		if c.Guarantee == Isolation && c.Faults == faultclass.None && c.Strongest != "" && s.HasFile && !s.StatesModel {
			all = append(all, Promise{"it promises only " + c.Strongest.Words(), "promises: " + string(c.Strongest)})
		}
	}
	add := func(classes faultclass.Set, line string) {
		if classes != 0 {
			all = append(all, Promise{"it promises nothing about " + lists.Join(classes.List(), " or ", faultclass.Class.Noun), line})
		}
	}
	power, rest := faultclass.SetOf(faultclass.Power), lists.Filter(s.Kinds, func(kind string) bool { return !classes.Has(s.classOf(kind)) })
	if s.HasFile {
		add(classes&power, "durable: false")
		entries := lists.Map((classes &^ power).List(), func(c faultclass.Class) string { return faultclass.Negation + string(c) })
		kept := lists.Filter(s.Survives, func(kind string) bool { return !(classes &^ power).Has(s.classOf(kind)) })
		add(classes&^power, "survives: ["+strings.Join(append(kept, entries...), ", ")+"]")
	} else if s.isCommand() && len(rest) > 0 {
		add(classes, "--nemesis "+strings.Join(rest, ","))
	}
	return all
}
