package stores

import (
	"maps"
	"slices"

	"rift/harness/custom"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/history/lastwrite"
	"rift/internal/search/ledger/guarantee"
	"rift/internal/search/soak"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
	"rift/workloads"
)

// scope returns what a soak with some kinds of fault can test.
func (s *Subject) scope(kinds []string) *guarantee.Scope {
	o, system := s.series.Options, s.series.System
	scope := &guarantee.Scope{
		Kinds: []string{}, Workloads: s.series.Workloads, NamedKinds: len(o.Nemesis) > 0, NamedWorkloads: o.Fixed.Workload,
		Nodes: s.series.MaxNodes(), Unpromised: runspec.Unpromised(system, o.Set), HasFile: !slices.Contains(runspec.ReferenceSystems, o.System),
		FixedFaults: len(o.Nemesis) > 0 && len(s.items) == 0 && !s.series.OnWasm(), OnlyStates: s.series.OnlyStates,
		FailsOver: s.series.FailsOver(), KeepsQuorum: o.KeepQuorum, SkipsStates: o.Fixed.Time || s.series.OnWasm(),
	}
	scope.Hits, scope.Unhit = s.hits()
	functions := system.Functions()
	if c, ok := system.(*custom.System); ok {
		functions = slices.AppendSeq(slices.Clip(functions), maps.Keys(c.File().Client.HTTP)) // with create
		scope.Survives, scope.KeepsQuorum = c.File().SurvivesEntries(), o.KeepQuorum || c.File().KeepQuorum && !o.Fixed.KeepQuorum
		scope.HasVitalCopy = c.File().Design.HasVitalCopy()
		scope.HasObjects, scope.Stateless = c.File().ObjectStore() != "", s.series.Stateless
		scope.Stated = classesOf(lists.Filter(scope.Survives, func(kind string) bool { return slices.Contains(kinds, kind) }))
		if scope.StatesModel = c.File().Promises != ""; c.File().IsDurable(o.Set) {
			scope.Stated |= faultclass.SetOf(faultclass.Power)
		}
	}
	scope.Unchecked = workloads.WritesOf(functions)
	declared := func(name string) guarantee.Workload {
		w, _ := runspec.FindWorkload(name) // the series is prepared
		writes := lists.Filter(w.Writes, func(f string) bool { return lastwrite.IsCheckable(f, functions) })
		return guarantee.Workload{Name: name, Feature: w.Uses(), Tests: guarantee.Names(w.Guarantees()), Writes: writes}
	}
	scope.Uses = lists.Map(s.series.Workloads, declared)
	for _, w := range scope.Uses {
		scope.Unchecked = slices.DeleteFunc(scope.Unchecked, func(f string) bool { return slices.Contains(w.Writes, f) })
	}
	if scope.NamedWorkloads {
		unchosen := slices.DeleteFunc(runspec.WorkloadsOf(system), func(name string) bool { return slices.Contains(s.series.Workloads, name) })
		scope.LeftOut = lists.Map(unchosen, declared)
	}
	soak.AddKinds(scope, kinds)
	return scope
}

// classesOf returns the classes of some kinds of fault.
func classesOf(kinds []string) faultclass.Set {
	return faultclass.SetOf(lists.Map(kinds, nemesis.ClassOf)...)
}
