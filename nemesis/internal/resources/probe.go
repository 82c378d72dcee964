package resources

import "rift/nemesis/cgroup"

// groupProbe is a process of rift's that is put into a node's control group, where the limits of
// the node hold for it, too. It stays out of the group's freezer, so that it can always be ended;
// with control groups of version 2 there is no choice.
type groupProbe struct {
	group cgroup.Group
	in    []cgroup.Controller
	bytes int64 // of memory that it takes before it exits; 0: it uses CPU time until it is killed
}
