package processes

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// AbilitySnapshot is the ability of a system to write a snapshot on request.
const AbilitySnapshot = "snapshot"

// Snapshotter is a cluster whose nodes can be asked to write a snapshot.
type Snapshotter interface {
	// Snapshot asks a node to write a snapshot, and waits until it is written.
	Snapshot(ctx context.Context, node string) error
	// Unfinished describes the files that exist only while a node writes a snapshot: a directory,
	// as seen from the node's machine while the node runs, and a path.Match pattern for names in
	// it. Both are empty if the system does not specify them, and ok is false if it writes no
	// snapshots on request.
	Unfinished(node string) (dir, pattern string, ok bool)
}

// KillSnapshot kills nodes while they write a snapshot.
var KillSnapshot = fault.Kind{
	Name:      "kill-snapshot",
	Doc:       "Kills a node while it is writing a snapshot, and restarts it with the partial snapshot on disk.",
	Targets:   []string{fault.Leader, fault.One},
	Class:     faultclass.Crashes,
	Harmless:  true,
	Exclusive: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill},
	How: "the node is asked for a snapshot, and killed as soon as inotify(7) reports the unfinished file; " +
		"if the system names none, it is killed part of the way through the request",
	Needs: "a system that specifies how to request a snapshot, such as a system file with an admin operation called snapshot",
	Proof: "the unfinished file existed at the kill, and still exists after the process has exited; or else the kill cut off the request",
	Draw:  fault.DrawAimed,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, []string{fault.Leader, fault.One}, nil); err != nil {
			return nil, err
		}
		return &killSnapshot{kill{planned: p}}, nil
	},
	Fits: fault.NeedsAbility(AbilitySnapshot),
	Able: ableToKillSnapshot,
}

// ableToKillSnapshot returns an error unless the snapshot directory of at least one node can be
// watched. A node without data has no such directory.
func ableToKillSnapshot(c fault.Cluster) error {
	s, err := snapshotterOf(c)
	if err != nil {
		return err
	}
	if !namesFiles(c, s) {
		return nil
	}
	var missing error
	watched := false
	for _, node := range c.Nodes() {
		h, up := c.Host(node)
		if !up {
			continue
		}
		t, err := watchSnapshots(context.Background(), s, h)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			missing = fmt.Errorf("%s: %w", node, err)
		case err != nil:
			return fmt.Errorf("%s: %w", node, err)
		default:
			t.Close()
			watched = true
		}
	}
	if !watched {
		return missing
	}
	return nil
}

// snapshotterOf is the cluster as one whose nodes write snapshots on request.
func snapshotterOf(c fault.Cluster) (Snapshotter, error) {
	s, ok := c.(Snapshotter)
	if ok {
		_, _, ok = s.Unfinished(c.Nodes()[0])
	}
	if !ok {
		return nil, errors.New("the system does not specify how to request a snapshot")
	}
	return s, nil
}

// namesFiles reports whether the system specifies the files of an unfinished snapshot.
func namesFiles(c fault.Cluster, s Snapshotter) bool {
	_, pattern, _ := s.Unfinished(c.Nodes()[0])
	return pattern != ""
}

const (
	// snapshotTries is how often a node is killed before the fault may give up: a small snapshot
	// may be done before the kill is. A long fault continues for half of its duration.
	snapshotTries = 5
	// snapshotTime bounds how long a node may take to write a snapshot, and to be ready for the
	// next after a start.
	snapshotTime = 3 * time.Second
)

// killSnapshot heals as a kill does.
type killSnapshot struct{ kill }

// Inject kills the node while it writes a snapshot. A kill that came too late is tried again, with
// a new snapshot.
func (k *killSnapshot) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	s, err := snapshotterOf(c)
	if err != nil {
		return history.Evidence{}, err
	}
	hosts, err := fault.TakeHosts(ctx, c, k.planned, "down", r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(hosts) == 0 {
		return fault.SkipTarget(c, k.planned.Target), nil
	}
	node := hosts[0].Node
	k.down = []string{node}
	if !namesFiles(c, s) {
		return k.interrupt(ctx, c, s, r)
	}
	e := history.Evidence{Nodes: []string{node}, Measures: make(map[string]float64)}
	began := time.Now()
	for try := 1; ; try++ {
		got, why, err := k.try(ctx, c, s, node)
		if err != nil {
			return e, err
		}
		if got.File == "" && try == 1 {
			c.Board().Release(node, k.planned.ID)
			k.down = nil
			return fault.Skip(fmt.Sprintf("%s did not write a snapshot: %v", node, why)), nil
		}
		if got.File == "" {
			e.Summary = fmt.Sprintf("killed %s %d times, but each time the snapshot was already complete; then it wrote no more snapshots", node, try-1)
			return e, nil
		}
		e.Measures["kills"], e.Measures["ended_ms"] = float64(try), fault.Milliseconds(got.Took)
		e.Applied = got.Took
		if e.Proven = got.Left; e.Proven {
			e.Summary = fmt.Sprintf("killed %s on attempt %d while it was writing %s; it exited %.1f ms after the file appeared, and the file is still there",
				fault.Named(k.planned.Target, e.Nodes), try, got.File, fault.Milliseconds(got.Took))
			return e, nil
		}
		if try >= snapshotTries && time.Since(began) >= time.Duration(k.planned.For)/2 {
			e.Summary = fmt.Sprintf("killed %s %d times, but each time the snapshot was already complete", node, try)
			return e, nil
		}
		if _, err := lifecycle.Start(ctx, c, node); err != nil {
			return e, err
		}
	}
}

// try requests a snapshot and kills the node when it starts writing. If it never does, why holds
// its response.
func (k *killSnapshot) try(ctx context.Context, c fault.Cluster, s Snapshotter, node string) (got attempt, why, err error) {
	h, up := c.Host(node)
	if !up {
		return got, nil, fmt.Errorf("kill %s: it had already exited", node)
	}
	t, err := watchSnapshots(ctx, s, h)
	if err != nil {
		return got, err, nil // the directory may not exist before the first snapshot
	}
	defer t.Close()
	if err := armTrigger.Do(t); err != nil {
		return got, nil, err
	}
	asking, cancel := context.WithTimeout(ctx, snapshotTime)
	asked := make(chan error, 1)
	go func() { asked <- askForSnapshots(asking, s, node) }()
	got, err = awaitTrigger.Call(asking, t, remote.None{})
	if got.File != "" {
		err = errors.Join(err, c.Kill(ctx, node)) // any processes left over
	}
	if got.File != "" && err == nil {
		got.Left, err = hasFile.Call(ctx, t, got.File)
	}
	if err != nil {
		err = fmt.Errorf("kill %s: %w", node, err)
	}
	cancel()
	return got, <-asked, err
}

// askForSnapshots requests snapshots until the context is done, and returns the last error. It
// retries because a node that has just started needs time before it can write one, and a node with
// nothing new to write reports success without writing.
func askForSnapshots(ctx context.Context, s Snapshotter, node string) error {
	const between = 50 * time.Millisecond
	last := errors.New("it reported success, but no file appeared")
	for {
		if err := s.Snapshot(ctx, node); err != nil && ctx.Err() == nil {
			last = err
		}
		if !sched.Sleep(ctx, between) {
			return last
		}
	}
}
