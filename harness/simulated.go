package harness

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// virtualHosts are Hosts whose machines are simulated, by either engine. Their runs go through the
// same phases as all others, in virtual time.
type virtualHosts interface {
	// Attach is called before the set-up. It adapts the fault runner to the simulated nodes.
	Attach(c *Cluster, faults *nemesis.Runner, record *Recorder)
}

// allowHolds lets a simulation hold the nodes' threads in their code, until stop is called.
func (c *Cluster) allowHolds() (stop func()) {
	if h, ok := c.hosts.(interface{ AllowHolds() (stop func()) }); ok {
		return h.AllowHolds()
	}
	return func() {}
}

// hung returns the nodes in which a simulation sees an endless loop or a deadlock.
func (c *Cluster) hung() (all []history.Hang) {
	h, ok := c.hosts.(interface{ Hang(node string) string })
	if !ok {
		return nil
	}
	for _, node := range namesOf(c.Belonging()) {
		if how := h.Hang(node); how != "" {
			all = append(all, history.Hang{Node: node, How: how})
		}
	}
	return all
}

// virtual reports whether the cluster's machines are simulated.
func (c *Cluster) virtual() bool {
	_, ok := c.hosts.(virtualHosts)
	return ok
}

// A simulator is a Hosts whose nodes run inside this process. Time is that of the scheduler that
// the run's context carries.
type simulator interface {
	virtualHosts
	// Connect returns the system with clients that use the simulated network.
	Connect() Simulated
	// SyncDisks makes everything durable that the nodes have written.
	SyncDisks()
	// Terminate asks a node to shut down, as SIGTERM does.
	Terminate(node string)
	// EndedEarly reports whether the simulator has canceled the run because it found a violation.
	EndedEarly() bool
}

// simulated reports whether the cluster's nodes run inside this process.
func (c *Cluster) simulated() bool {
	_, ok := c.hosts.(simulator)
	return ok
}

// declared returns the system as the caller gave it. In a simulation c.system is the result of
// Simulated.Over, which lacks the methods of a type that embeds another system.
func (c *Cluster) declared() System {
	if c.original != nil {
		return c.original
	}
	return c.system
}

// pollUntilFormed replaces System.Form in a simulation, since Form may wait in real time.
func pollUntilFormed(ctx context.Context, s Simulated, nodes []Node) error {
	const interval = 100 * time.Millisecond
	for {
		missing := s.Missing(ctx, nodes)
		if missing == "" {
			return nil
		}
		if !sched.Sleep(ctx, interval) {
			return fmt.Errorf("wait for the nodes to form a cluster: %s: %w", missing, context.Cause(ctx))
		}
	}
}

// shutDownPhase asks every node to shut down, and waits until all have exited. Only simulated runs
// have this phase, since a slow shutdown on a real machine proves nothing.
func (r *run) shutDownPhase(ctx context.Context, s simulator) {
	const limit, interval = 30 * time.Second, 10 * time.Millisecond
	end := r.phase.begin(history.ShutDownPhase, 0)
	nodes := namesOf(r.cluster.All())
	for _, node := range nodes {
		s.Terminate(node)
	}
	running := func() []string {
		return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool {
			_, up := r.Hosts.Host(node)
			return !up
		})
	}
	waiting, cancel := sched.WithTimeout(ctx, limit)
	defer cancel()
	for len(running()) > 0 && sched.Sleep(waiting, interval) {
	}
	switch left := running(); {
	case len(left) == 0:
		end("")
	case ctx.Err() == nil:
		end(fmt.Sprintf("%s did not exit within %s", strings.Join(left, ", "), limit))
	}
}
