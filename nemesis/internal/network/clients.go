package network

import (
	"context"
	"errors"
	"hash/fnv"
	"math/rand/v2"
	"net/netip"
	"slices"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// Reached is a Cluster whose clients all talk to the nodes from one address.
type Reached interface {
	// Clients returns the clients' machine, as if it were a node, and the nodes that they use.
	Clients() (machine fault.Host, nodes []string)
}

// Optional arguments of the target clients.
const (
	argCut   = "cut"   // answers, requests, or both, the default
	argNodes = "nodes" // whose links: a target that means nodes; default: all
)

// Values of argCut.
const (
	Answers  = "answers"  // responses, after the nodes have executed the requests
	Requests = "requests" // of the clients
	Both     = "both"
)

var clientArgs = []string{argCut, argNodes}

// checkClients validates the arguments of the target clients.
func checkClients(p history.PlannedFault) error {
	if cut := p.Args[argCut]; !slices.Contains([]string{"", Answers, Requests, Both}, cut) {
		return fault.UnknownError{Field: p.Kind + " argument cut", Given: cut, Allowed: []string{Answers, Requests, Both}}
	}
	if nodes, given := p.Args[argNodes]; given {
		return fault.CheckTarget(p.Kind+" nodes", nodes, fault.NodeTargets)
	}
	return nil
}

// drawClients generates random arguments for the target clients.
func drawClients(r *rand.Rand) map[string]string {
	return map[string]string{
		argCut:   []string{Answers, Answers, Requests, Both}[r.IntN(4)],
		argNodes: []string{fault.All, fault.Leader, fault.One}[r.IntN(3)],
	}
}

// clientLinks are the links that target clients means.
func clientLinks(ctx context.Context, c fault.Cluster, p history.PlannedFault, r *rand.Rand) (linkSet, error) {
	reached, ok := c.(Reached)
	if !ok {
		return linkSet{}, errors.New("this cluster does not support faults on client links")
	}
	target := fault.All
	if given, ok := p.Args[argNodes]; ok {
		target = given
	}
	nodes, err := fault.Pick(ctx, c, target, r)
	if err != nil {
		return linkSet{}, err
	}
	_, served := reached.Clients()
	nodes = slices.DeleteFunc(nodes, func(n string) bool { return !slices.Contains(served, n) })
	s := linkSet{nodes: nodes, text: "and " + fault.Joined(nodes)}
	for _, node := range nodes {
		if p.Args[argCut] != Requests {
			s.links = append(s.links, link{node, fault.Clients})
		}
		if p.Args[argCut] != Answers {
			s.links = append(s.links, link{fault.Clients, node})
		}
	}
	if cut := p.Args[argCut]; cut == Answers || cut == Requests {
		s.text += ", only " + cut
	}
	return s.sorted(), nil
}

// withClients is a cluster in which the clients' machine is a host, too.
type withClients struct {
	fault.Cluster
	machine fault.Host
}

// seeClients is the cluster with its clients' machine, if it has one.
func seeClients(c fault.Cluster) fault.Cluster {
	reached, ok := c.(Reached)
	if !ok {
		return c
	}
	machine, _ := reached.Clients()
	machine.Node = fault.Clients
	return withClients{c, machine}
}

func (c withClients) Host(node string) (fault.Host, bool) {
	if node == fault.Clients {
		return c.machine, true
	}
	return c.Cluster.Host(node)
}

func (c withClients) Peer(node string) netip.AddrPort {
	if node == fault.Clients {
		return netip.AddrPortFrom(c.machine.IP, 0)
	}
	return c.Cluster.Peer(node)
}

func (c withClients) Dependencies() []string { return fault.Dependencies(c.Cluster) }

// aimsAtClients reports whether one of the links is a client's.
func aimsAtClients(links []link) bool {
	return slices.ContainsFunc(links, func(l link) bool { return l[0] == fault.Clients || l[1] == fault.Clients })
}

// fromClients reverses the links that end at the clients. Nothing listens there, and a firewall may
// reject packets that are not responses.
func fromClients(links []link) []link {
	turned := slices.Clone(links)
	for i, l := range turned {
		if l[1] == fault.Clients {
			turned[i] = link{l[1], l[0]}
		}
	}
	return turned
}

// clientQueue is the number of a fault's packet queue on the clients' machine, where other programs
// may have queues, too.
func clientQueue(tag string, id int) uint16 {
	h := fnv.New32a()
	h.Write([]byte(tag))
	return uint16(30000 + h.Sum32()%300*100 + uint32(id%100))
}
