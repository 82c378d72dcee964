package riftcmd

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"rift/checker"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/system"
	"rift/internal/base/lists"
	"rift/internal/search/trial/judge"
	"rift/nemesis"
	"rift/workloads"
)

// An Addition extends rift with a system, workload, fault or checker. Pass additions to [Main],
// which exits with an error if one is incomplete or its name is already taken.
type Addition func() error

// System adds a system under test, for --system. The function make returns the system, whose nodes
// run the program bin, or their default program if bin is empty. The system's Name, Doc and
// Functions must not be empty.
func System(make func(bin string) harness.System) Addition {
	return func() error {
		s := make("")
		names := lists.Map(system.All, func(known func(bin string) harness.System) string { return known("").Name() })
		if err := checkAddition("system", s.Name(), names, missing{"Doc": s.Doc() == "", "Functions": len(s.Functions()) == 0}); err != nil {
			return err
		}
		system.All = append(system.All, make)
		return nil
	}
}

// Workload adds a workload and its checkers, for --workload. The fields Name, Doc, Needs, Main and
// Checkers are required.
func Workload(w workloads.Workload) Addition {
	return func() error {
		names := lists.Map(workloads.All, func(known workloads.Workload) string { return known.Name })
		err := checkAddition("workload", w.Name, names, missing{
			"Doc": w.Doc == "", "Needs": len(w.Needs) == 0, "Main": w.Main == nil, "Checkers": w.Checkers == nil,
		})
		if err != nil {
			return err
		}
		workloads.All = append(workloads.All, w)
		return nil
	}
}

// Fault adds a kind of fault, for --nemesis and plans. The fields Name, Doc, Targets, Draw and New
// are required.
func Fault(k nemesis.Kind) Addition {
	return func() error {
		names := lists.Map(nemesis.Kinds, func(known nemesis.Kind) string { return known.Name })
		err := checkAddition("fault", k.Name, names, missing{
			"Doc": k.Doc == "", "Targets": len(k.Targets) == 0, "Draw": k.Draw == nil, "New": k.New == nil,
		})
		if err != nil {
			return err
		}
		nemesis.Kinds = append(nemesis.Kinds, k)
		return nil
	}
}

// Checker adds a checker that applies to every run, regardless of workload. The function of returns
// the checker for a run, or nil to skip that run.
func Checker(name string, of func(r *history.Run) checker.Checker) Addition {
	return func() error {
		names := lists.Map(judge.Further, func(known judge.ForRun) string { return known.Name })
		if err := checkAddition("checker", name, names, missing{"function": of == nil}); err != nil {
			return err
		}
		judge.Further = append(judge.Further, judge.ForRun{Name: name, Of: of})
		return nil
	}
}

// missing records which required fields of an addition are empty.
type missing map[string]bool

// checkAddition rejects an addition without a name, with a name in use, or with a missing field.
func checkAddition(what, name string, known []string, fields missing) error {
	var errs []error
	if name == "" {
		errs = append(errs, fmt.Errorf("cannot add a %s without a name", what))
	}
	if slices.Contains(known, name) {
		errs = append(errs, fmt.Errorf("cannot add %s %s: the name is already in use", what, name))
	}
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		if fields[field] {
			errs = append(errs, fmt.Errorf("cannot add %s %s: missing %s", what, name, field))
		}
	}
	return errors.Join(errs...)
}

// add registers all additions and returns all their errors.
func add(additions []Addition) error {
	var errs []error
	for _, take := range additions {
		errs = append(errs, take())
	}
	return errors.Join(errs...)
}
