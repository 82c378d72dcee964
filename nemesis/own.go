package nemesis

import (
	"fmt"
	"slices"
	"sync"

	"rift/harness/history"
	"rift/nemesis/internal/commands"
	"rift/nemesis/internal/processes"
)

// Own is a fault that a system file defines by commands, which run on the target nodes. It has a
// Name and a Doc. Heals and Proves say whether it has a heal and a prove command. If Admin
// is set, it is an admin operation instead, which may be only for the Leader, or must be Refused.
type Own = commands.Own

// Commander is a [Cluster] that can run the commands of an [Own] fault:
//
//	FaultCommand(ctx, fault, step, node string) (output []byte, err error)
type Commander = commands.Commander

// The steps of an [Own] fault, each of which is a command.
const (
	StepInject = commands.Inject
	StepHeal   = commands.Heal
	StepProve  = commands.Prove
)

// UpgradeKind is the name of the upgrade fault, and ArgTo is its argument for the new version.
const (
	UpgradeKind = "upgrade"
	ArgTo       = processes.ArgTo
)

// WithUpgrade returns a generated plan with one upgrade of all nodes, in place of those that it
// has. It is for a test with [history.Test.UpgradeFrom]. mayReturn allows a rollback.
func WithUpgrade(plan []history.PlannedFault, t history.Test, mayReturn bool) []history.PlannedFault {
	plan = slices.DeleteFunc(slices.Clone(plan), func(f history.PlannedFault) bool { return f.Kind == UpgradeKind })
	return numbered(append(plan, processes.PlanUpgrade(history.Rand(t.Seed, "nemesis/upgrade"), t, mayReturn)))
}

// learned holds the faults that Learn has added. They are kept out of Kinds, which is read without
// a lock.
var learned struct {
	sync.Mutex
	kinds []Kind // replaced, never changed, so readers may keep it
}

// Learn makes a system's own faults available to plans and swarms. A fault replaces an earlier one
// of the same name, so that a changed file can be loaded again. Learn rejects the names in [Kinds].
// It is safe for concurrent use.
func Learn(faults []Own) error {
	for _, f := range faults {
		if slices.ContainsFunc(Kinds, named(f.Name)) {
			return fmt.Errorf("invalid fault name %q: Rift already has a fault with this name; choose another", f.Name)
		}
	}
	learned.Lock()
	defer learned.Unlock()
	for _, f := range faults {
		learned.kinds = append(slices.DeleteFunc(slices.Clone(learned.kinds), named(f.Name)), f.Kind())
	}
	return nil
}

// Learned reports whether a kind was added by [Learn].
func Learned(kind string) bool { return slices.ContainsFunc(learnedKinds(), named(kind)) }

func learnedKinds() []Kind {
	learned.Lock()
	defer learned.Unlock()
	return learned.kinds
}
