package network

import (
	"context"
	"slices"
	"sync"
	"time"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/reach"
	"rift/nemesis/netfilter"
	"rift/nemesis/netspace"
)

// connectTime is the timeout for connecting over a link that may be cut. Within one machine, a
// response takes well under a millisecond.
const connectTime = 250 * time.Millisecond

// proofGrace is how long a fault may continue to measure its effect after the load has ended.
const proofGrace = 2 * time.Second

// proving reports that a fault is in force, and returns the context in which to measure it. That
// ends proofGrace after ctx, or else a fault that began just in time would seem to have no effect.
func proving(ctx context.Context) (_ context.Context, cancel func()) {
	fault.InForce(ctx)
	proof, end := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(proofGrace, end) })
	return proof, func() { stop(); end() }
}

// outcome is the result of a connection attempt. Tried is false if the node had exited.
type outcome struct{ Tried, Answered, Silent bool }

var tryProbes = remote.NewFunc("network.try", func(ctx context.Context, probes []netspace.Probe) (all []outcome, _ error) {
	for _, o := range netspace.Try(ctx, probes, connectTime) {
		all = append(all, outcome{o.Err == nil, o.Answered, o.Silent})
	}
	return all, nil
})

// connect tries links at the same time, from inside the namespaces of the nodes that they come
// from.
func connect(ctx context.Context, c fault.Cluster, links []link) []outcome {
	probes := make(map[*remote.Machine][]netspace.Probe)
	indexes := make(map[*remote.Machine][]int)
	for i, l := range links {
		h, _ := c.Host(l[0])
		probes[h.Machine] = append(probes[h.Machine], netspace.Probe{From: h.NetNS, To: c.Peer(l[1])})
		indexes[h.Machine] = append(indexes[h.Machine], i)
	}
	outcomes := make([]outcome, len(links))
	var wg sync.WaitGroup
	for m := range probes {
		wg.Go(func() {
			tried, _ := tryProbes.Call(ctx, m, probes[m]) // a lost machine has tried none
			for i, o := range tried {
				outcomes[indexes[m][i]] = o
			}
		})
	}
	wg.Wait()
	return outcomes
}

// answers counts the links that were tried, and those of them that were answered.
type answers struct{ tried, answered int }

// all reports whether every link that was tried was answered, also if none was tried.
func (a answers) all() bool { return a.tried == a.answered }

// awaitAnswers probes links until all respond, for at most fault.ProofTime. It probes only
// quietLinks, and recomputes them each time, since other lanes keep running.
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
	disturbed, err := disturbedNodes(c, append(fault.Linked(c), fault.Clients))
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(running(c, links), func(l link) bool {
		there := reach.Address(c, l)
		back := netfilter.Link{From: there.To, To: there.From}
		return cut[there] || cut[back] || disturbed[l[0]] || disturbed[l[1]]
	}), nil
}
