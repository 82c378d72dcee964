package shrink

import (
	"regexp"
	"slices"

	"rift/harness/history"
)

// clustersTried has the sizes of smaller clusters to try.
var clustersTried = []int{1, 3, 5, 7}

// fewerNodes tries smaller clusters.
func (h *shrinker) fewerNodes() {
	for _, nodes := range clustersTried {
		if nodes >= h.best.Nodes {
			break
		}
		if h.accept(h.best.on(nodes)) {
			break
		}
	}
}

// dropIdleClients removes the clients that have no operations.
func (h *shrinker) dropIdleClients() {
	if c := h.best.on(h.best.Nodes); c.Clients < h.best.Clients {
		h.accept(c)
	}
}

// on returns the case with some number of nodes, and without clients that have no operations. If
// the number of nodes does not change, clients keep their nodes. If it does, clients of the same
// node stay together, and the others stay apart if there are enough nodes.
func (c Case) on(nodes int) Case {
	place := make(map[int]int) // node -> the new node of its clients
	if c.Ops != nil {
		clients := slices.Sorted(slices.Values(values(c.Ops, func(o history.TimedOp) int { return o.Client })))
		number, taken := make(map[int]int), make(map[int]bool)
		for _, client := range clients {
			node := client % c.Nodes
			if _, known := place[node]; !known {
				place[node] = len(place) % nodes
			}
			free := node
			if nodes < c.Nodes {
				free = place[node]
			}
			for taken[free] {
				free += nodes
			}
			taken[free], number[client] = true, free
		}
		c.Ops, c.Clients = slices.Clone(c.Ops), 1
		for i, o := range c.Ops {
			c.Ops[i].Client = number[o.Client]
			c.Clients = max(c.Clients, number[o.Client]+1)
		}
	}
	if nodes == 1 && c.Nodes > 1 {
		c.Faults = onFirstNode(c.Faults)
	}
	c.Nodes = nodes
	return c
}

// nodeNames matches a list of nodes, as a fault's target has once the fault has run.
var nodeNames = regexp.MustCompile(`^n\d+(,n\d+)*$`)

// onFirstNode returns the faults with the first node in place of those that they name.
func onFirstNode(faults []history.PlannedFault) []history.PlannedFault {
	const first = "n1"
	faults = slices.Clone(faults)
	for i := range faults {
		f := &faults[i]
		if f.Target = nodeNames.ReplaceAllString(f.Target, first); f.Trigger != nil && f.Trigger.Node != "" {
			f.Trigger = new(*f.Trigger)
			f.Trigger.Node = first
		}
	}
	return faults
}
