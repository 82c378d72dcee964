package custom

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"rift/harness"
	"rift/harness/custom/process"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/ops"
	"rift/internal/base/sched"
	"rift/internal/systemfile"
)

// setupFunction is the function of a client that prepares the store.
const setupFunction = "setup"

// retryTime is how long a setup step is retried if its error may be permanent.
const retryTime = 15 * time.Second

// Prepare runs the system file's setup command on the first client-facing node, then the clients'
// own setup. It returns when the nodes are ready.
func (s *System) Prepare(ctx context.Context, all []harness.Node, hosts harness.Executor, t history.Test) error {
	clients := s.serving(all)
	if err := s.runUntilSuccess(ctx, "setup", s.file.Setup, run{hosts, all, t}); err != nil {
		return err
	}
	if err := s.prepareClients(ctx, clients, t); err != nil {
		return err
	}
	if err := s.learnTopology(ctx, clients); err != nil {
		return err
	}
	s.update(func(p *progress) { p.prepared = true })
	if err := s.Form(ctx, all); err != nil {
		return err
	}
	s.learnMissing(ctx, clients, t)
	s.findRefusals(ctx, clients)
	s.update(func(p *progress) { p.running = true })
	return s.awaitMembers(ctx, clients)
}

// runUntilSuccess runs a command of the file on the first node that clients talk to.
func (s *System) runUntilSuccess(ctx context.Context, field string, c systemfile.Command, r run) error {
	if c.IsZero() {
		return nil
	}
	first := s.serving(r.all)[0]
	return s.retry(ctx, func() error {
		if err := s.exec(ctx, r.hosts, first, r.all, c, r.test); err != nil {
			return host.Blame(first.Name, fmt.Errorf("%s on %s: %w", field, first.Name, err))
		}
		return nil
	})
}

// prepareClients runs the driver's setup. The clients' setup function is tried on each node in turn
// until it succeeds.
func (s *System) prepareClients(ctx context.Context, nodes []harness.Node, t history.Test) error {
	d, ok := s.driver.(Preparer)
	switch {
	case !ok:
		return nil
	case !slices.Contains(s.file.Client.Functions, setupFunction):
		return d.Prepare(ctx, nodes, t)
	}
	return s.retry(ctx, func() error {
		err := d.Prepare(ctx, nodes, t)
		nodes = slices.Concat(nodes[1:], nodes[:1])
		return err
	})
}

// retry repeats a step until it succeeds. A definite failure, as from a store without a leader, is
// retried until ctx is done. Any other error may be the step's own fault, and is final after
// retryTime.
func (s *System) retry(ctx context.Context, step func() error) error {
	const between = 250 * time.Millisecond
	defer s.setWaiting(nil)
	var last error
	for since := time.Now(); ; {
		err := step()
		switch {
		case err == nil || errors.Is(err, process.ErrNeverWorked):
			return err
		case ctx.Err() != nil && last != nil:
			return last
		case errors.Is(err, harness.ErrDidNotHappen) && !errors.As(err, new(ops.Misconfigured)):
			since = time.Now()
		case time.Since(since) >= s.retryTime:
			return fmt.Errorf("%w (tried for %s)", err, s.retryTime)
		}
		last = err
		s.setWaiting(err)
		if !sched.Sleep(ctx, between) {
			return err
		}
	}
}

// learnTopology detects whether several nodes accept writes. Servers that never formed a cluster
// look the same and would violate every guarantee, so such nodes must prove that they share data.
func (s *System) learnTopology(ctx context.Context, nodes []harness.Node) error {
	if !s.mayAllLead() || len(nodes) < 2 {
		return nil
	}
	leaders := slices.DeleteFunc(slices.Clone(nodes), func(n harness.Node) bool {
		v, err := s.View(ctx, n)
		return err != nil || v.State != harness.StateLeader && v.State != history.Up
	})
	if len(leaders) < 2 {
		return nil
	}
	s.update(func(p *progress) { p.manyLeaders = true })
	ctx, cancel := context.WithTimeout(ctx, s.retryTime)
	defer cancel()
	if err := s.replicate(ctx, leaders); err != nil {
		return fmt.Errorf("%s and %s both accept writes, but %w; join the nodes into one cluster with `run:` or `init:`, or set `nodes: 1`",
			leaders[0].Name, leaders[1].Name, err)
	}
	return nil
}

// mayAllLead reports whether a node's view shows only that it accepts writes, not who leads.
func (s *System) mayAllLead() bool { return s.file.Client.Protocol().AllMayLead }
