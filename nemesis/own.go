package nemesis

import (
	"fmt"
	"slices"
	"sync"

	"rift/nemesis/internal/commands"
	"rift/nemesis/internal/processes"
)

// Own is a fault that a system brings with it: commands on its nodes put it in and take it out.
type Own = commands.Own

// Commander is a Cluster of a system with faults of its own.
type Commander = commands.Commander

// Steps of a system's own fault, each of which is a command.
const (
	StepInject = commands.Inject
	StepHeal   = commands.Heal
	StepProve  = commands.Prove
)

// UpgradeKind is the kind of fault that gives nodes another version of their program, which its
// argument ArgTo may name.
const (
	UpgradeKind = "upgrade"
	ArgTo       = processes.ArgTo
)

// learned holds the faults that Learn has added. They are kept out of Kinds, which is read without
// a lock.
var learned struct {
	sync.Mutex
	kinds []Kind
}

// Learn lets plans and swarms use the faults of a system. A fault replaces one that was learned
// under the same name, so that files may change. Learn refuses the names of Rift's own faults. It
// is safe for concurrent use.
func Learn(faults []Own) error {
	for _, f := range faults {
		if slices.ContainsFunc(Kinds, named(f.Name)) {
			return fmt.Errorf("fault %s: Rift has a fault of this name; choose another one", f.Name)
		}
	}
	learned.Lock()
	defer learned.Unlock()
	for _, f := range faults {
		learned.kinds = append(slices.DeleteFunc(learned.kinds, named(f.Name)), f.Kind())
	}
	return nil
}

// Learned reports whether a kind of fault is there because of Learn.
func Learned(kind string) bool { return slices.ContainsFunc(learnedKinds(), named(kind)) }

func learnedKinds() []Kind {
	learned.Lock()
	defer learned.Unlock()
	return slices.Clone(learned.kinds)
}
