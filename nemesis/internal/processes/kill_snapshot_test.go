package processes

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"rift/harness/history"
	"rift/nemesis/internal/commands"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// snapshotCluster makes unfinished snapshots in a folder of the test's; the nodes know nothing of
// it.
type snapshotCluster struct {
	*faulttest.ProcessCluster
	folder   string
	snapshot func(n int) error // the n-th request, from 1
	lateFor  int               // that many kills come when the snapshot is done already

	asked int
	kills int
}

// Kill is late where the test wants it: the unfinished file has got its name.
func (c *snapshotCluster) Kill(ctx context.Context, node string) error {
	err := c.ProcessCluster.Kill(ctx, node)
	if c.kills++; c.kills <= c.lateFor {
		err = errors.Join(err, os.Rename(filepath.Join(c.folder, "7-1.tmp"), filepath.Join(c.folder, "7-1")))
	}
	return err
}

func (c *snapshotCluster) Snapshot(context.Context, string) error {
	c.asked++
	return c.snapshot(c.asked)
}

func (c *snapshotCluster) Unfinished(string) (folder, pattern string, ok bool) {
	return c.folder, "*.tmp", true
}

func newSnapshotCluster(t *testing.T, snapshot func(folder string, n int) error) *snapshotCluster {
	folder := t.TempDir()
	return &snapshotCluster{
		ProcessCluster: faulttest.NewProcessCluster(t, 3), folder: folder,
		snapshot: func(n int) error { return snapshot(folder, n) },
	}
}

func TestKillSnapshotKillsAtTheUnfinishedFile(t *testing.T) {
	c := newSnapshotCluster(t, func(folder string, n int) error {
		switch n {
		case 1:
			return errors.New("not ready")
		case 2:
			return os.WriteFile(filepath.Join(folder, "finished"), nil, 0o644)
		}
		return os.Mkdir(filepath.Join(folder, "7-1.tmp"), 0o755)
	})
	faulttest.Check(t, KillSnapshot.Able(c))
	f := faulttest.MakeFault(t, KillSnapshot, history.PlannedFault{Target: fault.Leader})
	e := faulttest.Inject(t, f, c)
	if _, up := c.Host("n2"); !e.Proven || up || c.Board().Free("n2") || e.Measures["kills"] != 1 || c.asked < 3 {
		t.Errorf("inject: %+v, up %t, asked %d times, board %v", e, up, c.asked, c.Board().Taken())
	}
	if healed := faulttest.Heal(t, f, c); !healed.Proven || c.Board().Taken() != nil {
		t.Errorf("heal: %+v, board %v", healed, c.Board().Taken())
	}
}

// The file of a snapshot that is done before the kill has gone, so that the kill shows nothing;
// only one that stays does.
func TestKillSnapshotTriesAgainWhenItWasLate(t *testing.T) {
	for name, test := range map[string]struct {
		lateFor, kills int
	}{"twice late": {2, 3}, "always late": {1000, snapshotTries}} {
		t.Run(name, func(t *testing.T) {
			c := newSnapshotCluster(t, func(folder string, _ int) error {
				return os.WriteFile(filepath.Join(folder, "7-1.tmp"), nil, 0o644)
			})
			c.lateFor = test.lateFor
			f := faulttest.MakeFault(t, KillSnapshot, history.PlannedFault{Target: fault.Leader})
			e := faulttest.Inject(t, f, c)
			if e.Proven != (test.lateFor < snapshotTries) || int(e.Measures["kills"]) != test.kills {
				t.Errorf("inject: %+v, want %d kills", e, test.kills)
			}
			if healed := faulttest.Heal(t, f, c); !healed.Proven || c.Board().Taken() != nil {
				t.Errorf("heal: %+v, board %v", healed, c.Board().Taken())
			}
		})
	}
}

func TestKillSnapshotSkipsANodeThatWritesNone(t *testing.T) {
	c := newSnapshotCluster(t, func(string, int) error { return errors.New("nothing new") })
	before := faulttest.PIDs(c.ProcessCluster)
	f := faulttest.MakeFault(t, KillSnapshot, history.PlannedFault{Target: fault.Leader})
	if e := faulttest.Inject(t, f, c); !e.Skipped || e.Summary != "n2 did not write a snapshot: nothing new" || c.Board().Taken() != nil || faulttest.PIDs(c.ProcessCluster)[1] != before[1] {
		t.Errorf("inject: %+v, board %v", e, c.Board().Taken())
	}
	c.folder = filepath.Join(c.folder, "missing")
	if e := faulttest.Inject(t, f, c); !e.Skipped {
		t.Errorf("inject: %+v, want it skipped", e)
	}
	if e := faulttest.Heal(t, f, c); !e.Skipped {
		t.Errorf("heal: %+v", e)
	}
}

func TestKillSnapshotNeedsASystemThatWritesSnapshots(t *testing.T) {
	if err := KillSnapshot.Able(faulttest.NewProcessCluster(t, 1)); err == nil {
		t.Error("a cluster that knows of no snapshots was found able")
	}
}

// gatewayCluster has nodes without a folder for snapshots.
type gatewayCluster struct {
	*snapshotCluster
	gateways []string
}

func (c gatewayCluster) Unfinished(node string) (folder, pattern string, ok bool) {
	if slices.Contains(c.gateways, node) {
		return filepath.Join(c.folder, "missing"), "*.tmp", true
	}
	return c.snapshotCluster.Unfinished(node)
}

func TestKillSnapshotNeedsOneNodeWithSnapshots(t *testing.T) {
	c := newSnapshotCluster(t, nil)
	if err := KillSnapshot.Able(gatewayCluster{c, []string{"n1", "n3"}}); err != nil {
		t.Errorf("with two gateways: %v", err)
	}
	if err := KillSnapshot.Able(gatewayCluster{c, c.Nodes()}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("with gateways only: %v", err)
	}
}

// streamingCluster names no unfinished files. Every other snapshot succeeds at once, and the rest
// end when the node does.
type streamingCluster struct {
	*faulttest.ProcessCluster
	asked int
	ended error
}

func (*streamingCluster) Unfinished(string) (folder, pattern string, ok bool) { return "", "", true }

func (c *streamingCluster) Snapshot(ctx context.Context, node string) error {
	if c.asked++; c.asked%2 == 1 {
		return nil
	}
	fault.Seen(ctx, func() bool { _, up := c.Host(node); return !up })
	return c.ended
}

func TestKillSnapshotCutsOffARequest(t *testing.T) {
	for _, tt := range []struct {
		ended  error
		proven bool
	}{{errors.New("connection reset"), true}, {commands.ErrNotSent, false}, {nil, false}} {
		c := &streamingCluster{ProcessCluster: faulttest.NewProcessCluster(t, 2), ended: tt.ended}
		faulttest.Check(t, KillSnapshot.Able(c))
		f := faulttest.MakeFault(t, KillSnapshot, history.PlannedFault{Target: fault.Leader})
		if e := faulttest.Inject(t, f, c); e.Proven != tt.proven || e.Skipped || tt.proven != (e.Measures["kills"] == 1) {
			t.Errorf("a request that ends with %v: %+v", tt.ended, e)
		}
		if e := faulttest.Heal(t, f, c); !e.Proven || c.Board().Taken() != nil {
			t.Errorf("heal: %+v, board %v", e, c.Board().Taken())
		}
	}
}
