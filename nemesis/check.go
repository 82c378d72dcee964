package nemesis

import (
	"errors"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
)

// What is checked of a plan before a run: Fit needs nothing, Here a machine, Able a cluster.

// Fit says why a run cannot have the faults of a plan; nil if it can.
func Fit(plan []history.PlannedFault, s fault.Setting) error {
	for _, p := range plan {
		if err := fault.CheckRole(p.Kind, p.Target, s.Test.Roles); err != nil {
			return err
		}
		if fault.AtMove(p.Target) && !slices.Contains(s.Abilities, AbilityShards) {
			return fmt.Errorf("target of %s: %q given, and this system has no shards that move", p.Kind, p.Target)
		}
		kind, err := Find(p.Kind)
		if err != nil {
			return err
		}
		if kind.Fits == nil {
			continue
		}
		s.Planned = p
		if err := kind.Fits(s); err != nil {
			return fmt.Errorf("fault %s does not fit this run: %w", p.Kind, err)
		}
	}
	return nil
}

// Here checks before there is a cluster that this machine can do every kind of fault in the plan,
// as far as that can be told so early.
func Here(plan []history.PlannedFault) error {
	return checkKinds(plan, func(k fault.Kind) error {
		if k.Here == nil {
			return nil
		}
		return k.Here()
	})
}

// Able checks before the main phase that every planned fault is well formed, and that the cluster
// can do every kind of fault in the plan.
func Able(plan []history.PlannedFault, c fault.Cluster) error {
	var problems []error
	for _, p := range plan {
		kind, err := Find(p.Kind)
		if err != nil {
			return err
		}
		if _, err := kind.New(p); err != nil {
			problems = append(problems, fmt.Errorf("fault %d: %w", p.ID, err))
		}
	}
	problems = append(problems, checkKinds(plan, func(k fault.Kind) error {
		if !k.Remote && !builtIn(k.Name) && !Learned(k.Name) && fault.Remote(c) {
			return errors.New("the nodes run on other machines, and its Kind does not set Remote")
		}
		if k.Able == nil {
			return nil
		}
		return k.Able(c)
	}))
	return errors.Join(problems...)
}

// checkKinds checks each kind of fault in the plan once.
func checkKinds(plan []history.PlannedFault, check func(fault.Kind) error) error {
	var problems []error
	checked := make(map[string]bool)
	for _, p := range plan {
		if checked[p.Kind] {
			continue
		}
		checked[p.Kind] = true
		kind, err := Find(p.Kind)
		if err != nil {
			return err
		}
		if err := check(kind); err != nil {
			problems = append(problems, fmt.Errorf("fault %s cannot be done here: %w", p.Kind, err))
		}
	}
	return errors.Join(problems...)
}

// NeedsDisk reports whether a fault of a plan acts on lossy disks.
func NeedsDisk(plan []history.PlannedFault) bool {
	return slices.ContainsFunc(plan, func(p history.PlannedFault) bool {
		k, err := Find(p.Kind)
		return err == nil && k.Disk
	})
}

// CheckNodes refuses a plan that names nodes which do not exist.
func CheckNodes(plan []history.PlannedFault, nodes []string) error {
	for _, f := range plan {
		if err := fault.KnownNames(f.Kind, fault.NamedNodes(f.Target), nodes); err != nil {
			return err
		}
		if err := network.CheckLinks(f, nodes); err != nil {
			return err
		}
	}
	return nil
}
