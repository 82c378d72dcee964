package disks

import (
	"context"
	"errors"
	"fmt"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// exitTime is how long a node may take to exit after its last disk error. It may finish its
// clients' requests first.
const exitTime = 6 * time.Second

// A requestWatcher is a cluster with clients.
type requestWatcher interface {
	// WatchRequests is described at [rift/harness.Cluster.WatchRequests].
	WatchRequests(node, kind string) (stuck func() bool)
}

// revive restarts a node that a disk fault has stopped, and describes what it did. After a failed
// call, a node may exit, or may keep running but refuse all work until it is restarted. revive
// skips a node that another fault has taken.
func revive(ctx context.Context, c fault.Cluster, node string, p history.PlannedFault, failed bool) (string, error) {
	stuck := func() bool { return false }
	if w, ok := c.(requestWatcher); ok && failed {
		stuck = w.WatchRequests(node, p.Kind)
	}
	exited := failed && lifecycle.Ends(ctx, c, node, exitTime)
	h, up := c.Host(node)
	if up && (exited || !stuck()) { // another fault may have restarted it
		return "", nil
	}
	// The lack of a quorum is no reason to leave the node down.
	if err := c.Board().Claim(node, p.ID, "restarting"); err != nil && (up || !errors.Is(err, board.ErrQuorum)) {
		return "", nil
	}
	defer c.Board().Release(node, p.ID)
	what := node + " had exited"
	if up {
		what = fmt.Sprintf("%s had served no request for %s", node, exitTime)
		if err := shutDown(ctx, c, h); err != nil {
			return "", errors.Join(errors.New(what), err)
		}
	}
	if _, err := lifecycle.Start(ctx, c, node); err != nil {
		return "", errors.Join(errors.New(what), err)
	}
	if c.Board().Kept(node) != "" {
		return what + lifecycle.StayDown(c.Board(), []string{node}), nil
	}
	return what + " and was restarted", nil
}

func shutDown(ctx context.Context, c fault.Cluster, h fault.Host) error {
	exited, err := lifecycle.Signal(ctx, c, h, lifecycle.StopSignal(h))
	if err != nil {
		return err
	}
	return lifecycle.KillRest(ctx, c, h, exited)
}
