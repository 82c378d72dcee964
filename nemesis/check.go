package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
)

// A plan is checked three times before a run: Fit needs only the test's settings, Here needs the
// machine, and Able needs a running cluster.

// Fit returns an error if the plan has a fault that a run with these settings cannot have.
func Fit(plan []history.PlannedFault, s Setting) error {
	for _, p := range plan {
		if err := fault.CheckRole(p.Kind, p.Target, s.Test.Roles); err != nil {
			return err
		}
		if fault.AtMove(p.Target) && !slices.Contains(s.Abilities, AbilityShards) {
			return fmt.Errorf("invalid %s target %q: this system has no shards to move", p.Kind, p.Target)
		}
		if watchesDisk(p.Trigger) && s.OwnDisk {
			return fmt.Errorf("cannot inject %s %s: that needs a lossy disk, but --disk selects the machine's own", p.Kind, p.Trigger)
		}
		if (p.Trigger.AtFunction() || p.Trigger.AtRare() || atUnsyncedSend(p.Trigger)) && s.Test.Engine != history.Native {
			return fmt.Errorf("cannot inject %s %s: that needs `rift sim` with a system file, or with --engine native", p.Kind, p.Trigger)
		}
		if p.Trigger.AtMessage() && p.Trigger.Peer == "" && s.Test.Nodes+s.Test.Spares == 1 {
			return fmt.Errorf(`cannot inject %s %s: there is only one node; use "to clients" or "from clients"`, p.Kind, p.Trigger)
		}
		if NeedsTaps(p) {
			if err := messageSweep.Fits(s); err != nil {
				return fmt.Errorf("cannot inject %s %s: %w", p.Kind, p.Trigger, err)
			}
		}
		kind, err := findChoice(p.Kind)
		if err != nil {
			return err
		}
		if kind.Fits == nil {
			continue
		}
		s.Planned = p
		if err := kind.Fits(s); err != nil {
			return fmt.Errorf("cannot use fault %s in this run: %w", p.Kind, err)
		}
	}
	return nil
}

// Here returns an error if this machine does not support a kind of fault in the plan. It needs no
// cluster, so it finds only some of the problems that [Able] finds.
func Here(plan []history.PlannedFault) error {
	return checkKinds(plan, func(k Kind) error {
		if k.Here == nil {
			return nil
		}
		return k.Here()
	})
}

// Able returns an error if a planned fault is malformed, or if the cluster does not support a kind
// of fault in the plan. Call it before the main phase.
func Able(plan []history.PlannedFault, c Cluster) error {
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
	if slices.ContainsFunc(plan, func(p history.PlannedFault) bool { return p.Trigger.AtCall() }) {
		if err := disks.Able(c); err != nil {
			problems = append(problems, fmt.Errorf("faults cannot wait for file calls here: %w", err))
		}
	}
	if slices.ContainsFunc(plan, func(p history.PlannedFault) bool { return p.Trigger.AtMessage() || NeedsTaps(p) }) {
		if err := network.AbleToTrap(c); err != nil {
			problems = append(problems, fmt.Errorf("faults cannot wait for messages here: %w", err))
		}
	}
	problems = append(problems, checkKinds(plan, func(k Kind) error {
		if !k.Remote && !builtIn(k.Name) && !Learned(k.Name) && fault.Remote(c) {
			return errors.New("the nodes run on remote machines, but its Kind does not set Remote")
		}
		if k.Able == nil {
			return nil
		}
		return k.Able(c)
	}))
	return errors.Join(problems...)
}

// checkKinds checks each kind of fault in the plan once.
func checkKinds(plan []history.PlannedFault, check func(Kind) error) error {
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
			problems = append(problems, fmt.Errorf("fault %s is not available here: %w", p.Kind, err))
		}
	}
	return errors.Join(problems...)
}

// NeedsDisk reports whether the plan has a fault that needs a lossy disk, or waits for a file call.
func NeedsDisk(plan []history.PlannedFault) bool {
	return slices.ContainsFunc(plan, func(p history.PlannedFault) bool {
		k, err := Find(p.Kind)
		return err == nil && k.Disk || watchesDisk(p.Trigger)
	})
}

func watchesDisk(t *history.Trigger) bool { return t.AtCall() || atUnsyncedSend(t) }

func atUnsyncedSend(t *history.Trigger) bool { return t != nil && t.On == history.OnUnsyncedSend }

// CheckNodes returns an error if the plan names a node that does not exist.
func CheckNodes(plan []history.PlannedFault, nodes []string) error {
	return CheckTargets(plan, nodes, nil)
}

// CheckTargets is like [CheckNodes] for a cluster with dependencies, which only links may name.
func CheckTargets(plan []history.PlannedFault, nodes, dependencies []string) error {
	linked := slices.Concat(nodes, dependencies)
	for _, f := range plan {
		if err := fault.KnownNames(f.Kind, fault.NamedNodes(f.Target), nodes); err != nil {
			return err
		}
		t := cmp.Or(f.Trigger, new(history.Trigger))
		for _, node := range []string{t.Node, t.Peer} {
			if node != "" && node != fault.Clients && !slices.Contains(linked, node) {
				return UnknownError{Field: "node in the trigger of " + f.Kind, Given: node, Allowed: nodes}
			}
		}
		if err := network.CheckLinks(f, linked); err != nil {
			return err
		}
	}
	return nil
}
