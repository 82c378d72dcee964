package harness

import (
	"context"
	"errors"
	"fmt"
	"time"

	"rift/internal/base/sched"
	"rift/nemesis"
)

// exitInterval is how often a forming cluster is checked for nodes that have exited.
const exitInterval = 100 * time.Millisecond

// form waits for a new cluster to form. It fails as soon as a node exits, and logs a warning if
// the wait is long.
func (c *Cluster) form(ctx context.Context, nodes []Node) error {
	defer c.reportWaiting()()
	ports := portWatch{cluster: c}
	err := c.formWhileUp(ctx, nodes, func(now time.Time) { ports.look(nodes, now) })
	if errors.Is(err, nemesis.ErrEndedAtOnce) {
		return err
	}
	return ports.explain(err)
}

// formAgain waits until the nodes serve after faults. It fails at once if a node exits meanwhile.
func (c *Cluster) formAgain(ctx context.Context, nodes []Node) error {
	return c.formWhileUp(ctx, nodes, func(time.Time) {})
}

// awaitFirst lets the system wait for the first node of a role before the others start. If that
// node exits meanwhile, form reports it.
func (c *Cluster) awaitFirst(ctx context.Context, first Node) {
	if s, ok := c.system.(interface{ AwaitFirst(context.Context, Node) }); ok {
		_ = c.whileUp(ctx, []Node{first}, func(time.Time) {}, func(ctx context.Context) error {
			s.AwaitFirst(ctx, first)
			return nil
		})
	}
}

// formWhileUp waits for the cluster to form, unless a node exits. It calls tick once a second.
func (c *Cluster) formWhileUp(ctx context.Context, nodes []Node, tick func(now time.Time)) error {
	return c.whileUp(ctx, nodes, tick, func(ctx context.Context) error {
		if s, ok := c.system.(Simulated); ok && c.simulated() {
			return pollUntilFormed(ctx, s, nodes)
		}
		return c.system.Form(ctx, nodes)
	})
}

// whileUp calls wait, and cancels it if a node exits. It calls tick once a second.
func (c *Cluster) whileUp(ctx context.Context, nodes []Node, tick func(now time.Time), wait func(context.Context) error) (err error) {
	forming, stop := context.WithCancel(ctx)
	defer stop()
	formed := sched.Go(ctx, func() { err = wait(forming) })
	for poll := 1; !sched.WaitFor(context.WithoutCancel(ctx), formed, exitInterval); poll++ {
		if poll%int(time.Second/exitInterval) == 0 {
			tick(sched.Now(ctx))
		}
		for _, n := range nodes {
			if _, up := c.hosts.Host(n.Name); !up {
				stop()
				sched.Join(ctx, formed)
				return fmt.Errorf("start %s: %w", n.Name, nemesis.ErrEndedAtOnce)
			}
		}
	}
	return err
}

// reportWaiting logs what the system is waiting for, at growing intervals, until stop is called.
func (c *Cluster) reportWaiting() (stop func()) {
	s, ok := c.system.(interface{ Waiting() string })
	if !ok {
		return func() {}
	}
	return sched.Start(context.Background(), func(ctx context.Context) {
		for wait := 6 * time.Second; sched.Sleep(ctx, wait); wait *= 2 {
			if what := s.Waiting(); what != "" {
				c.log.Warn("still waiting for the cluster: " + what)
			}
		}
	})
}
