package fault

import (
	"context"
	"fmt"
	"slices"

	"rift/internal/base/remote"
	"rift/nemesis/cgroup"
)

// NeedsAbility returns a Kind.Fits that requires an ability of the system.
func NeedsAbility(ability string) func(Setting) error {
	return func(s Setting) error {
		if !slices.Contains(s.Abilities, ability) {
			return fmt.Errorf("it needs a system with the %q ability; this one has %v", ability, s.Abilities)
		}
		return nil
	}
}

// NeedsNodes returns a Kind.Fits that requires a minimum number of nodes.
func NeedsNodes(minimum int, why string) func(Setting) error {
	return func(s Setting) error {
		if s.Test.Nodes < minimum {
			return fmt.Errorf("invalid --nodes %d: must be at least %d, because %s", s.Test.Nodes, minimum, why)
		}
		return nil
	}
}

// NeedsLinks returns a Kind.Fits that requires two nodes, or one and a dependency.
func NeedsLinks(why string) func(Setting) error {
	return func(s Setting) error { return NeedsNodes(2-len(s.Test.Dependencies), why)(s) }
}

// NeedsMinority is the Kind.Fits of a kind that hits at most a minority.
var NeedsMinority = NeedsNodes(3, "the fault hits at most a minority")

// FitsAll returns a Kind.Fits that requires all of the given ones.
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

// GroupOf returns the cgroup of a host.
func GroupOf(h Host) (cgroup.Group, error) {
	if h.Cgroup == "" {
		return cgroup.Group{}, fmt.Errorf("%s has no cgroup of its own: that needs root, or a login session of systemd; see `rift doctor`", h.Node)
	}
	return cgroup.Open(h.Cgroup)
}

// NewGroupCheck returns a NewHostCheck that tries the given controllers on each node's cgroup.
func NewGroupCheck(name string, controllers ...cgroup.Controller) func(Cluster) error {
	return NewHostCheck(name, func(h Host) error {
		g, err := GroupOf(h)
		if err != nil {
			return err
		}
		for _, controller := range controllers {
			if err := g.Able(controller); err != nil {
				return fmt.Errorf("cgroup of %s: %w", h.Node, err)
			}
		}
		return nil
	})
}

// Remote reports whether any node runs on a different machine than the harness.
func Remote(c Cluster) bool {
	return slices.ContainsFunc(c.Nodes(), func(node string) bool {
		h, _ := c.Host(node)
		return h.Machine != nil
	})
}

// NewHostCheck registers a check that runs on a node's machine, and returns a Kind.Able that
// applies it to every running node. Call it only to initialize a package variable.
func NewHostCheck(name string, check func(Host) error) func(Cluster) error {
	f := remote.NewFunc(name, func(_ context.Context, h Host) (remote.None, error) {
		return remote.None{}, check(h)
	})
	return func(c Cluster) error {
		for _, node := range c.Nodes() {
			if h, up := c.Host(node); up {
				if _, err := f.Call(context.Background(), h.Machine, h); err != nil {
					return err
				}
			}
		}
		return nil
	}
}
