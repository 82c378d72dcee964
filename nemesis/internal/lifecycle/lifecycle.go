// Package lifecycle kills and restarts nodes, and verifies through their processes that they have
// exited and are running. Start with Kill and Start.
package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
)

// RefuseTime is how long a node may take to detect damaged data and exit.
const RefuseTime = 2 * time.Second

// Ends reports whether a node exits by itself within a time limit. If it does, Ends returns once
// the cluster has noticed.
func Ends(ctx context.Context, c fault.Cluster, node string, within time.Duration) bool {
	h, up := c.Host(node)
	if !up {
		return true
	}
	if h.PID == 0 {
		return goesDown(ctx, c, node, within)
	}
	p, err := proc.Hold(ctx, h.Machine, h.PID)
	if err != nil {
		return true
	}
	defer p.Close()
	return p.Ended(ctx, within) && fault.Seen(ctx, func() bool {
		now, up := c.Host(node)
		return !up || now.PID != h.PID
	})
}

// goesDown is Ends for a simulated node, which has no process to watch.
func goesDown(ctx context.Context, c fault.Cluster, node string, within time.Duration) bool {
	const interval = 5 * time.Millisecond
	ctx, cancel := sched.WithTimeout(ctx, within)
	defer cancel()
	for sched.Sleep(ctx, interval) {
		if _, up := c.Host(node); !up {
			return true
		}
	}
	return false
}

// StayDown returns a suffix for a summary that names the nodes which stay down for the rest of the
// run. It is empty if there are none.
func StayDown(b *board.Board, nodes []string) string {
	var said strings.Builder
	for _, node := range nodes {
		if why := b.Kept(node); why != "" {
			fmt.Fprintf(&said, "; %s stays down: %s", node, why)
		}
	}
	return said.String()
}

// killTime bounds how long one kill may take.
const killTime = 15 * time.Second

// ErrEndedBefore reports that a node had already exited when it was to be killed.
var ErrEndedBefore = errors.New("it had already exited")

// Kill kills one node and returns how long it took until its process had exited.
func Kill(ctx context.Context, c fault.Cluster, h fault.Host) (time.Duration, error) {
	if h.PID == 0 {
		start := sched.Now(ctx)
		err := c.Kill(ctx, h.Node)
		return sched.Since(ctx, start), err
	}
	p, err := proc.Hold(ctx, h.Machine, h.PID)
	if err != nil {
		return 0, fmt.Errorf("kill %s: %w", h.Node, err)
	}
	defer p.Close()
	if p.Ended(ctx, 0) {
		return 0, fmt.Errorf("kill %s: process %d: %w", h.Node, h.PID, ErrEndedBefore)
	}
	start := sched.Now(ctx)
	// An abandoned kill could still take effect after the heal has seen the node running.
	ctx, cancel := sched.WithTimeout(context.WithoutCancel(ctx), killTime)
	defer cancel()
	if err := c.Kill(ctx, h.Node); err != nil {
		return 0, fmt.Errorf("kill %s: %w", h.Node, err)
	}
	if !p.Ended(ctx, fault.ProofTime) {
		return 0, fmt.Errorf("kill %s: process %d is still running %s after SIGKILL", h.Node, h.PID, fault.ProofTime)
	}
	return sched.Since(ctx, start), nil
}

// Restore restores nodes concurrently, and releases them on the board. It returns how long the
// slowest took, and the nodes that it could not restore.
func Restore(ctx context.Context, c fault.Cluster, id int, nodes []string, restore func(node string) (time.Duration, error)) (slowest time.Duration, left []string, err error) {
	took := make([]time.Duration, len(nodes))
	failed := make([]error, len(nodes))
	err = sched.Each(ctx, len(nodes), func(i int) error {
		took[i], failed[i] = restore(nodes[i])
		return failed[i]
	})
	for i, node := range nodes {
		if failed[i] != nil {
			left = append(left, node)
			continue
		}
		c.Board().Release(node, id)
	}
	return slices.Max(took), left, err
}

// ErrEndedAtOnce reports that a node's process exited immediately after it was started.
var ErrEndedAtOnce = errors.New("it exited immediately; see its log")

func init() { remote.KnownErrors(ErrEndedAtOnce) }

// Start starts a node unless it is running, and returns how long that took. A node that keeps
// exiting immediately is left down without an error: the harness restarts it once all faults are
// healed, and the checkers evaluate that attempt.
func Start(ctx context.Context, c fault.Cluster, node string) (time.Duration, error) {
	const between = 200 * time.Millisecond
	for until := sched.Now(ctx).Add(startTime); ; {
		took, err := tryStart(ctx, c, node)
		if !errors.Is(err, ErrEndedAtOnce) {
			return took, err
		}
		if sched.Now(ctx).After(until) || !sched.Sleep(ctx, between) {
			return took, nil
		}
	}
}

// StartAgain starts a node that exited by itself. A node with damaged data may refuse to start.
// That is not an error: the board records that it stays down.
func StartAgain(ctx context.Context, c fault.Cluster, node string) error {
	_, err := tryStart(ctx, c, node)
	return err
}

// runNode is tryStart for a node that must run. The process that was killed was seen to end, so
// one that runs is another.
func runNode(ctx context.Context, c fault.Cluster, node string) (time.Duration, error) {
	start := sched.Now(ctx)
	if _, up := c.Host(node); !up {
		if err := c.Start(ctx, node); err != nil {
			return 0, fmt.Errorf("start %s: %w", node, err)
		}
	}
	h, up := c.Host(node)
	if !up {
		return 0, fmt.Errorf("start %s: %w", node, ErrEndedAtOnce)
	}
	if h.PID == 0 {
		return 0, nil
	}
	p, err := proc.Hold(ctx, h.Machine, h.PID)
	if err != nil {
		return 0, fmt.Errorf("start %s: %w", node, err)
	}
	defer p.Close()
	if p.Ended(ctx, 0) {
		// The cluster learns of the exit a little later, and callers ask it which nodes are down.
		ctx, cancel := sched.WithTimeout(ctx, time.Second)
		defer cancel()
		fault.Seen(ctx, func() bool { now, up := c.Host(node); return !up || now.PID != h.PID })
		return 0, fmt.Errorf("start %s: process %d: %w", node, h.PID, ErrEndedAtOnce)
	}
	return sched.Since(ctx, start), nil
}

// startTime is how long Start retries a node that exits immediately.
const startTime = 3 * time.Second

// tryStart is Start with a single attempt. See StartAgain for nodes with damaged data.
func tryStart(ctx context.Context, c fault.Cluster, node string) (time.Duration, error) {
	took, err := runNode(ctx, c, node)
	if !c.Board().Damaged(node) || err != nil && !errors.Is(err, ErrEndedAtOnce) {
		return took, err
	}
	if err != nil || Ends(ctx, c, node, RefuseTime) {
		c.Board().Refused(node)
	}
	return took, nil
}
