package network

import (
	"slices"

	"rift/nemesis/internal/fault"
)

// amongPeers lists the shapes that divide a cluster's votes. All nodes then still reach their
// dependencies, which is the harder case for a leader that holds a lease there.
var amongPeers = []string{LeaderMinority, MajorityMinority, Ring, Bridge}

// withDependencies adds the links between the nodes that a fault concerns and their dependencies.
func (a aim) withDependencies(c fault.Cluster, s linkSet, order []string) linkSet {
	others := fault.Dependencies(c)
	if len(others) == 0 || len(order) == 0 || len(order) > 1 && slices.Contains(amongPeers, a.planned.Target) {
		return s
	}
	if len(s.links) == 0 {
		s.nodes, s.text = order, fault.Listed(order)+" | "+fault.Listed(others)
	} else {
		s.text += ", and the links to " + fault.Listed(others)
	}
	for _, l := range linksBetween(s.nodes, others) {
		if a.planned.Target != OneWay || slices.Contains(others, l[1]) == (a.planned.Args[argDirection] == Outgoing) {
			s.links = append(s.links, l)
		}
	}
	return s.sorted()
}
