// Package forming waits for nodes to form a cluster.
package forming

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/sched"
)

// Wait waits until the nodes form a cluster, or the context ends. missing returns what is still
// missing, or "".
func Wait(ctx context.Context, missing func(ctx context.Context) string) error {
	const between = 100 * time.Millisecond
	for {
		what := missing(ctx)
		if what == "" {
			return nil
		}
		if !sched.Sleep(ctx, between) {
			return fmt.Errorf("wait for the nodes to form a cluster: %s: %w", what, ctx.Err())
		}
	}
}

// Probe asks the nodes of a system that has a leader.
type Probe struct {
	View func(ctx context.Context, n host.Node) (history.View, error)
	// Serves returns nil if a node answers a linearizable read.
	Serves func(ctx context.Context, n host.Node) error
	// Unnamed allows nodes that name no leader. If there is any, it is enough that all serve.
	Unnamed bool
}

// Missing returns why the nodes are not a working cluster yet, or "" if they are. All nodes must
// know the same leader, have a vote, and answer linearizable reads.
func (p Probe) Missing(ctx context.Context, all []host.Node) string {
	leader, lacking, unnamed := "", "", false
	for _, n := range all {
		ctx, cancel := sched.WithTimeout(ctx, time.Second)
		defer cancel()
		v, err := p.View(ctx, n)
		switch {
		case err != nil:
			return fmt.Sprintf("%s does not respond: %v", n.Name, err)
		case v.Leader == "" && p.Unnamed:
			unnamed = true
		case v.Leader == "":
			return n.Name + " reports no leader"
		case leader != "" && v.Leader != leader:
			return fmt.Sprintf("%s follows %s, others follow %s", n.Name, v.Leader, leader)
		case len(v.Voters) < len(all): // there may be more voters if some nodes stay down
			if lacking = cmp.Or(lacking, fmt.Sprintf("%s reports %d of %d voters", n.Name, len(v.Voters), len(all))); !p.Unnamed {
				return lacking
			}
		}
		leader = cmp.Or(v.Leader, leader)
		if err := p.Serves(ctx, n); err != nil {
			return fmt.Sprintf("%s is not serving: %v", n.Name, err)
		}
	}
	if unnamed {
		return ""
	}
	return lacking
}
