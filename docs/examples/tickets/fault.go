package main

import (
	"context"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/nemesis"
)

// outage ends all nodes at the same time.
var outage = nemesis.Kind{
	Name: "outage", Doc: "Ends all nodes, and starts them again.", Targets: []string{nemesis.All},
	How: "SIGKILL", Proof: "no node runs, and all do after the heal",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		return history.PlannedFault{Target: allowed[0], For: history.Duration(time.Second + time.Duration(r.Int64N(int64(time.Second))))}
	},
	New: func(p history.PlannedFault) (nemesis.Fault, error) { return &ended{id: p.ID}, nil },
}

// ended is one such fault.
type ended struct {
	id    int
	nodes []string // those that are down
}

// Inject kills each node, unless another fault has it.
func (f *ended) Inject(ctx context.Context, c nemesis.Cluster, _ *rand.Rand) (history.Evidence, error) {
	for _, node := range c.Nodes() {
		if c.Board().Claim(node, f.id, "down") != nil {
			continue
		}
		f.nodes = append(f.nodes, node)
		if err := c.Kill(ctx, node); err != nil {
			return history.Evidence{}, err
		}
	}
	if len(f.nodes) == 0 {
		return nemesis.Skip("other faults have all nodes"), nil
	}
	return f.evidence(c, "ended all nodes", false), nil
}

// Heal starts them again.
func (f *ended) Heal(ctx context.Context, c nemesis.Cluster) (history.Evidence, error) {
	for _, node := range f.nodes {
		if err := c.Start(ctx, node); err != nil {
			return history.Evidence{}, err
		}
		c.Board().Release(node, f.id)
	}
	return f.evidence(c, "started them again", true), nil
}

// evidence reports whether the nodes are as they should be.
func (f *ended) evidence(c nemesis.Cluster, summary string, wanted bool) history.Evidence {
	e := history.Evidence{Nodes: f.nodes, Proven: true, Summary: summary}
	for _, node := range f.nodes {
		if _, up := c.Host(node); up != wanted {
			e.Proven = false
		}
	}
	return e
}
