package network

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
)

// Targets of a partition, which name its shape.
const (
	IsolateLeader = "isolate-leader" // the leader is cut off from all other nodes
	// the leader and a minority are cut off from the majority
	LeaderMinority   = "leader-minority"
	MajorityMinority = "majority-minority" // two sides, one of which has a majority
	// two sides as equal as can be; an even number of nodes leaves no majority
	Halves = "halves"
	Ring   = "ring"    // every node sees a majority, no two see the same
	Bridge = "bridge"  // two sides, and one node that sees both
	OneWay = "one-way" // one node's outgoing or incoming packets are lost
	Links  = "links"   // the links in the argument links, or random ones
)

// Shapes are the targets of a partition, the common ones first.
var Shapes = []string{IsolateLeader, fault.IsolateOne, LeaderMinority, MajorityMinority, Halves, Ring, Bridge, OneWay, Links}

// Directions of a one-way partition, as seen from the node that it hits.
const (
	Outgoing = "outgoing"
	Incoming = "incoming"
)

// linkSet is a target resolved to specific links.
type linkSet struct {
	// the nodes concerned, sorted: the isolated node, the smaller side, or the bridge node
	nodes []string
	links []link // sorted
	text  string // for summaries, after the target's name: "n3 | n1, n2, n4, n5"
}

// shapeLinks returns the links that a partition of the given shape cuts among two or more nodes.
// The order assigns the nodes their positions, and r the size of a minority. If there are too few
// nodes for the shape, it separates the first from the second.
func shapeLinks(shape, direction string, order []string, r *rand.Rand) linkSet {
	n := len(order)
	var s linkSet
	switch shape {
	case LeaderMinority:
		s = twoSides(order, max(1, (n-1)/2))
	case MajorityMinority:
		s = twoSides(order, 1+r.IntN(max(1, (n-1)/2)))
	case Halves:
		s = twoSides(order, n/2)
	case Ring:
		s = ring(order)
	case Bridge:
		s = bridge(order[0], order[1:])
	case OneWay:
		s = oneWay(order[0], order[1:], direction)
	case Links:
		s = someLinks(order, r)
	default: // isolate-one, isolate-leader
		s = twoSides(order, 1)
	}
	if len(s.links) == 0 {
		s = twoSides(order[:2], 1)
	}
	return s.sorted()
}

// sorted is the same set with its nodes and links in order.
func (s linkSet) sorted() linkSet {
	s.nodes = slices.Sorted(slices.Values(s.nodes))
	slices.SortFunc(s.links, compareLinks)
	return s
}

// describe formats a target and its links for a summary: "halves n1, n2 | n3, n4, n5". It omits a
// target that consists of node names.
func (s linkSet) describe(target string) string {
	if fault.NamedNodes(target) != nil {
		return s.text
	}
	return target + " " + s.text
}

// mark records the links on the board. If that would leave no quorum, it shrinks the set, and cuts
// off only as many of the first nodes in order as possible. Links that a plan names have no order,
// and are never shrunk.
func (s linkSet) mark(b *board.Board, fault int, order []string) (linkSet, error) {
	err := b.Sever(s.links, fault)
	for few := (len(order) - 1) / 2; err != nil && few > 0; few-- {
		s = twoSides(order, few).sorted()
		s.text = fmt.Sprintf("reduced to keep a quorum: %s", s.text)
		err = b.Sever(s.links, fault)
	}
	return s, err
}

// isolated cuts off the named nodes from all others. It also returns the node order that it used.
func isolated(c fault.Cluster, kind string, named []string) (linkSet, []string, error) {
	nodes := c.Nodes()
	if err := fault.KnownNames(kind, named, nodes); err != nil {
		return linkSet{}, nil, err
	}
	if len(named) == len(fault.Linked(c)) {
		return linkSet{}, nil, fmt.Errorf("invalid %s target %q: must leave at least one node on the other side", kind, strings.Join(named, ","))
	}
	others := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(named, n) })
	order := slices.Concat(named, others)
	return twoSides(order, len(named)).sorted(), order, nil
}

// twoSides separates the first n nodes from the others.
func twoSides(order []string, n int) linkSet {
	one, other := order[:n], order[n:]
	return linkSet{nodes: one, links: linksBetween(one, other), text: fault.Listed(one) + " | " + fault.Listed(other)}
}

// bridge separates two sides, and keeps the middle node connected to both.
func bridge(middle string, others []string) linkSet {
	left, right := others[:len(others)/2], others[len(others)/2:]
	return linkSet{
		nodes: []string{middle}, links: linksBetween(left, right),
		text: fault.Listed(left) + " | " + fault.Listed(right) + ", and " + middle + " sees both",
	}
}

// ring sets the nodes in a circle, in which each sees only its neighbours on both sides, as many as
// make a majority with itself. Three nodes all see each other then; the ring is opened between the
// last and the first, and the majorities still differ.
func ring(order []string) linkSet {
	n := len(order)
	reach := (n/2 + 1) / 2 // neighbours on each side: with the node itself 2*reach+1 >= n/2+1
	s := linkSet{nodes: order, text: strings.Join(order, "-")}
	for i, a := range order {
		for j := range i {
			if distance := min(i-j, n-i+j); distance > reach {
				s.links = append(s.links, linksBetween([]string{a}, order[j:j+1])...)
			}
		}
	}
	if len(s.links) == 0 {
		s.links = linksBetween(order[:1], order[n-1:])
	}
	return s
}

func oneWay(node string, others []string, direction string) linkSet {
	s := linkSet{nodes: []string{node}, text: direction + " packets of " + node + " lost"}
	for _, other := range others {
		l := link{node, other}
		if direction == Incoming {
			l = link{other, node}
		}
		s.links = append(s.links, l)
	}
	return s
}

// someLinks picks about a third of all links at random.
func someLinks(order []string, r *rand.Rand) linkSet {
	var links []link
	for _, a := range order {
		for _, b := range order {
			if a != b && r.IntN(3) == 0 {
				links = append(links, link{a, b})
			}
		}
	}
	return namedLinks(links)
}

// namedLinks is a set of certain links and no others.
func namedLinks(links []link) linkSet {
	s := linkSet{links: links, text: fmt.Sprintf("(%d)", len(links))}
	for _, l := range links {
		s.nodes = append(s.nodes, l[0], l[1])
	}
	slices.Sort(s.nodes)
	s.nodes = slices.Compact(s.nodes)
	return s
}
