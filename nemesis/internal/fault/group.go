package fault

import (
	"fmt"

	"rift/nemesis/cgroup"
)

// GroupOf is the control group of a host.
func GroupOf(h Host) (cgroup.Group, error) {
	if h.Cgroup == "" {
		return cgroup.Group{}, fmt.Errorf("%s is in no control group of its own: that takes root, and hierarchies below /sys/fs/cgroup that can be written", h.Node)
	}
	return cgroup.Open(h.Cgroup)
}

// NewGroupCheck is NewHostCheck for whether the nodes' control groups can be used with the given
// controllers. It tries them.
func NewGroupCheck(name string, controllers ...cgroup.Controller) func(Cluster) error {
	return NewHostCheck(name, func(h Host) error {
		g, err := GroupOf(h)
		if err != nil {
			return err
		}
		for _, controller := range controllers {
			if err := g.Able(controller); err != nil {
				return fmt.Errorf("control group of %s: %w", h.Node, err)
			}
		}
		return nil
	})
}
