package processes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
)

// stopFault stops nodes for a while; their sockets stay open. Pause and Freeze differ only in how
// they stop a node.
type stopFault struct {
	planned    history.PlannedFault
	state      string // of the nodes: "paused"
	newStopper remote.Func[fault.Host, remote.Ref[stopper]]
	stopped    []stoppedNode // claimed, and not yet seen to resume
}

type stoppedNode struct {
	name    string
	stopper remote.Ref[stopper]
}

// Inject stops the nodes, and waits until all of their threads are seen stopped.
func (f *stopFault) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	hosts, err := fault.TakeHosts(ctx, c, f.planned, f.state, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(hosts) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	var (
		e     history.Evidence
		errs  []error
		start = time.Now()
	)
	for _, h := range hosts {
		e.Nodes = append(e.Nodes, h.Node)
		s, err := f.newStopper.Call(ctx, h.Machine, h)
		if err != nil {
			c.Board().Release(h.Node, f.planned.ID)
			errs = append(errs, fmt.Errorf("%s: %w", h.Node, err))
			continue
		}
		f.stopped = append(f.stopped, stoppedNode{h.Node, s})
		if err := stopNode.Do(s); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", h.Node, err))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return e, fmt.Errorf("%s: %w", f.planned.Kind, err)
	}
	fault.InForce(ctx)
	var threads, stopped int
	fault.Seen(ctx, func() bool {
		threads, stopped, e.Proven, err = f.count()
		return stopped == threads || err != nil // do not wait for a node that has exited
	})
	if err != nil {
		return e, fmt.Errorf("%s: %w", f.planned.Kind, err)
	}
	e.Applied = time.Since(start)
	took := fault.Milliseconds(e.Applied)
	e.Measures = map[string]float64{"stopped_ms": took, "threads": float64(threads)}
	e.Summary = fmt.Sprintf("%s %s; after %.1f ms, %d of %d threads were stopped", f.state, fault.Named(f.planned.Target, e.Nodes), took, stopped, threads)
	return e, nil
}

// count counts the threads of all nodes, and reports whether every node has some and all are
// stopped.
func (f *stopFault) count() (threads, stopped int, all bool, err error) {
	all = true
	for _, n := range f.stopped {
		count, err := countThreads.Get(n.stopper)
		if err != nil {
			return threads, stopped, false, fmt.Errorf("%s: %w", n.name, err)
		}
		all = all && count.All > 0 && count.Stopped == count.All
		threads, stopped = threads+count.All, stopped+count.Stopped
	}
	return threads, stopped, all, nil
}

// Heal resumes the nodes and waits until they are running. The error names those that are still
// stopped; the next call retries them. A node that exited while stopped counts as healed.
func (f *stopFault) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if len(f.stopped) == 0 {
		return fault.Skip("nothing was " + f.state), nil
	}
	var e history.Evidence
	start := time.Now()
	failed := make([]error, len(f.stopped))
	for i, n := range f.stopped {
		e.Nodes = append(e.Nodes, n.name)
		failed[i] = resumeNode.Do(n.stopper)
	}
	e.Applied = time.Since(start)
	var left []stoppedNode
	for i, n := range f.stopped {
		if failed[i] == nil {
			failed[i] = awaitRunning(ctx, n.stopper)
		}
		if failed[i] != nil {
			failed[i] = fmt.Errorf("%s is still %s: %w", n.name, f.state, failed[i])
			left = append(left, n)
			continue
		}
		_ = n.stopper.Close() // the node was seen to run
		c.Board().Release(n.name, f.planned.ID)
	}
	f.stopped = left
	if err := errors.Join(failed...); err != nil {
		return e, err
	}
	took := fault.Milliseconds(time.Since(start))
	e.Proven = true
	e.Measures = map[string]float64{"running_ms": took}
	e.Summary = fmt.Sprintf("resumed %s; all threads were running after %.1f ms", fault.Joined(e.Nodes), took)
	return e, nil
}

// awaitRunning waits until no process of a node is stopped any more.
func awaitRunning(ctx context.Context, s remote.Ref[stopper]) (err error) {
	var running bool
	fault.Seen(ctx, func() bool {
		running, err = isResumed.Get(s)
		return running || errors.Is(err, remote.ErrLost)
	})
	if !running && err == nil {
		err = fmt.Errorf("some threads are still stopped %s after resuming", fault.ProofTime)
	}
	return err
}

// stopper stops the processes of one node. All its methods may be called again.
type stopper interface {
	// stop starts stopping the processes; threads shows when they have stopped.
	stop() error
	// resume resumes the processes, ignoring those that have exited.
	resume() error
	// threads counts the node's threads, and those of them that are stopped.
	threads() (all, stopped int, err error)
	// resumed reports whether nothing is stopped any more.
	resumed() (bool, error)
	close()
}

// stopperFunc registers a function that creates a stopper on a node's machine. Releasing the
// stopper resumes the node.
func stopperFunc(name string, of func(fault.Host) (stopper, error)) remote.Func[fault.Host, remote.Ref[stopper]] {
	return remote.NewFunc(name, func(ctx context.Context, h fault.Host) (remote.Ref[stopper], error) {
		s, err := of(h)
		if err != nil {
			return remote.Ref[stopper]{}, err
		}
		return remote.Keep(ctx, s, func() error {
			defer s.close()
			return s.resume()
		}), nil
	})
}

type threadCount struct{ All, Stopped int }

var (
	stopNode     = remote.NewAction("stopper.stop", stopper.stop)
	resumeNode   = remote.NewAction("stopper.resume", stopper.resume)
	isResumed    = remote.NewGetter("stopper.resumed", stopper.resumed)
	countThreads = remote.NewGetter("stopper.threads", func(s stopper) (n threadCount, err error) {
		n.All, n.Stopped, err = s.threads()
		return n, err
	})
)
