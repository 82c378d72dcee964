package fault

import (
	"fmt"
	"slices"
)

// NeedsAbility is the Fits of a kind that needs an ability of the system.
func NeedsAbility(ability string) func(Setting) error {
	return func(s Setting) error {
		if !slices.Contains(s.Abilities, ability) {
			return fmt.Errorf("it needs a system with the ability %q, and this one has %v", ability, s.Abilities)
		}
		return nil
	}
}

// NeedsNodes is the Fits of a kind that a cluster with fewer nodes can never show.
func NeedsNodes(minimum int, why string) func(Setting) error {
	return func(s Setting) error {
		if s.Test.Nodes < minimum {
			return fmt.Errorf("nodes: %d given, at least %d allowed: %s", s.Test.Nodes, minimum, why)
		}
		return nil
	}
}

// NeedsMinority is the Fits of a kind that hits no more than a minority.
var NeedsMinority = NeedsNodes(3, "it hits no more than a minority")

// FitsAll is the Fits of a kind that needs several things.
func FitsAll(fits ...func(Setting) error) func(Setting) error {
	return func(s Setting) error {
		for _, fit := range fits {
			if err := fit(s); err != nil {
				return err
			}
		}
		return nil
	}
}
