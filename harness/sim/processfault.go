package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// killSnapshot kills a node while it writes a snapshot.
type killSnapshot struct {
	base
	down []string
}

func newKillSnapshot(b base) nemesis.Fault { return &killSnapshot{base: b} }

const (
	snapshotTime  = 3 * time.Second // for a node to begin a requested snapshot
	snapshotCalls = 3               // even a small snapshot takes more disk calls
)

func (f *killSnapshot) Inject(ctx context.Context, c nemesis.Cluster, r *rand.Rand) (history.Evidence, error) {
	system, ok := f.cluster.hosts.spec.System.(harness.Snapshotter)
	if !ok {
		return history.Evidence{}, errors.New("the system cannot request a snapshot from a node")
	}
	picked, err := f.Pick(ctx, r)
	if f.down = f.Claim(picked[:min(1, len(picked))], "down"); len(f.down) == 0 {
		return f.NoTarget(), err
	}
	node := f.down[0]
	m, calls, caught := f.machine(node), r.IntN(snapshotCalls), ""
	m.disk.onMkdir = func(dir string) {
		if matches, _ := path.Match(path.Join(dataDir, system.Unfinished()), dir); matches {
			caught = dir
			m.killInCall(calls, r)
		}
	}
	defer func() { m.disk.onMkdir = nil }()
	ctx, cancel := sched.WithTimeout(ctx, snapshotTime)
	defer cancel()
	last := errors.New("it reported one, but no file appeared")
	for m.process != nil && caught == "" && ctx.Err() == nil {
		if err := f.cluster.Snapshot(ctx, node); err != nil {
			last = err
		}
		sched.Sleep(ctx, 20*time.Millisecond)
	}
	if caught == "" && m.process != nil {
		c.Board().Release(node, f.Planned.ID)
		f.down = nil
		return nemesis.Skip(fmt.Sprintf("%s wrote no snapshot: %v", node, last)), nil
	}
	m.kill()
	if caught == "" {
		return history.Evidence{Nodes: f.down, Summary: node + " exited before it began a snapshot"}, nil
	}
	unfinished, _, _ := m.disk.find(caught)
	return history.Evidence{Nodes: f.down, Proven: unfinished != nil, Summary: fmt.Sprintf("killed %s while it was writing %s", node, path.Base(caught))}, nil
}

func (f *killSnapshot) Heal(ctx context.Context, _ nemesis.Cluster) (history.Evidence, error) {
	return f.restart(ctx, f.down)
}
