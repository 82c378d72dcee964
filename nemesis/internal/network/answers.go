package network

import (
	"context"
	"fmt"
	"slices"
	"time"

	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/reach"
	"rift/nemesis/netfilter"
	"rift/nemesis/netspace"
)

// connectTime is how long a connect over a link that may be cut is given. On networks of one
// machine an answer takes well under a millisecond.
const connectTime = 250 * time.Millisecond

// connect tries links from inside the namespaces of the nodes that they come from. A node that has
// ended meanwhile makes an outcome with an error.
func connect(ctx context.Context, c fault.Cluster, links []link) []netspace.Outcome {
	probes := make([]netspace.Probe, len(links))
	for i, l := range links {
		h, _ := c.Host(l[0])
		probes[i] = netspace.Probe{From: h.NetNS, To: c.Peer(l[1])}
	}
	return netspace.Try(ctx, probes, connectTime)
}

// answers counts the links that were tried, and those of them that were answered.
type answers struct{ tried, answered int }

// all reports whether every link that was tried was answered, also if none was tried.
func (a answers) all() bool { return a.tried == a.answered }

// awaitAnswers tries links until all are answered, at most for fault.ProofTime. It leaves out those
// on which silence means nothing: see quietLinks. Which those are is asked again each time, since
// other lanes go on meanwhile.
func awaitAnswers(ctx context.Context, c fault.Cluster, links []link) (a answers, err error) {
	fault.Seen(ctx, func() bool {
		var quiet []link
		if quiet, err = quietLinks(c, links); err != nil {
			return true
		}
		a = answers{tried: len(quiet)}
		for _, o := range connect(ctx, c, fromClients(quiet)) {
			if o.Answered {
				a.answered++
			}
		}
		return a.all()
	})
	return a, err
}

// quietLinks are the links whose nodes run, which no partition of this run cuts one way or the
// other, and at whose ends no fault disturbs packets.
func quietLinks(c fault.Cluster, links []link) ([]link, error) {
	cut, err := reach.Blocked(c)
	if err != nil {
		return nil, err
	}
	disturbed, err := disturbedNodes(c, append(slices.Clone(c.Nodes()), fault.Clients))
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(running(c, links), func(l link) bool {
		there := reach.Address(c, l)
		back := netfilter.Link{From: there.To, To: there.From}
		return cut[there] || cut[back] || disturbed[l[0]] || disturbed[l[1]]
	}), nil
}

// withoutIPv6 refuses nodes that have IPv6, on which they would talk past faults of the network.
func withoutIPv6(c fault.Cluster) error {
	for _, node := range c.Nodes() {
		h, up := c.Host(node)
		if !up {
			continue
		}
		devices, err := netspace.IPv6Devices(h.NetNS)
		if err != nil {
			return fmt.Errorf("look for IPv6 on %s: %w", node, err)
		}
		if len(devices) > 0 {
			return fmt.Errorf("only IPv4 can be cut, and %s has IPv6 on %v: turn it off in the nodes' network", node, devices)
		}
	}
	return nil
}
