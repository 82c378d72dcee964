//go:build linux

package nemesis

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/lossyfs"
)

// servingCluster returns stores on lossy disks that count their crash points.
func servingCluster(t *testing.T, n int) *faulttest.DiskCluster {
	t.Helper()
	c := faulttest.NewDiskCluster(t, n)
	for _, node := range c.Nodes() {
		faulttest.Check(t, SetStage(t.Context(), c, node, history.StageServing))
	}
	return c
}

// runText runs a plan, and returns the evidence of its injections and heals by fault.
func runText(t *testing.T, c Cluster, text string) (r *Runner, injected, healed map[int]history.Evidence) {
	t.Helper()
	r = &Runner{Cluster: c}
	injected, healed = runTextOn(t, r, text)
	return r, injected, healed
}

// runTextOn is runText with a given runner.
func runTextOn(t *testing.T, r *Runner, text string) (injected, healed map[int]history.Evidence) {
	t.Helper()
	plan, err := Expand(text, 1, time.Minute)
	faulttest.Check(t, err)
	n := &notes{start: time.Now()}
	r.Record, r.Log = n, slog.New(slog.DiscardHandler)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	faulttest.Check(t, r.Run(ctx, plan))
	injected, healed = make(map[int]history.Evidence), make(map[int]history.Evidence)
	for _, e := range n.evidence {
		if e.Step == history.StepInject {
			injected[e.Fault] = e
		} else {
			healed[e.Fault] = e
		}
	}
	if len(n.events) != 2*len(n.evidence) {
		t.Errorf("%d steps have %d events in the history", len(n.evidence), len(n.events))
	}
	return injected, healed
}

func TestPowerFailsBetweenAWriteAndItsSync(t *testing.T) {
	c := servingCluster(t, 2)
	r, injected, _ := runText(t, c, "before sync:synced by n2 plus 10ms power one for 1ms\nafter sync:synced by n1 power one for 1ms")
	// The store writes 100 bytes before each sync, and never syncs its other file.
	for id, want := range map[int]struct {
		node  string
		files float64
	}{1: {"n2", 2}, 2: {"n1", 1}} {
		e := injected[id]
		if !e.Proven || !slices.Equal(e.Nodes, []string{want.node}) || e.Measures["lost_files"] != want.files || e.Event.Passed || e.Event.File != "synced" {
			t.Errorf("fault %d: %+v", id, e)
		}
	}
	tried := slices.DeleteFunc(r.Points(c.Nodes()), func(p history.PointCount) bool { return p.Tried["power"] != 1 })
	if len(tried) != 2 || tried[0].Call != "sync" || tried[0].Count == 0 {
		t.Errorf("the tried points are %+v", tried)
	}
}

func TestFaultsOnOneCall(t *testing.T) {
	c := servingCluster(t, 1)
	_, injected, healed := runText(t, c, "lane a before write disk-slow one mode=call for 30ms\n"+
		"lane a before sync disk-error one op=call for 1ms\nlane a after write pause one for 1ms")
	if !injected[1].Proven || healed[1].Measures["held_ms"] <= 0 {
		t.Errorf("the stall: %+v, %+v", injected[1], healed[1])
	}
	if !injected[2].Proven || !strings.Contains(healed[2].Summary, "n1 had exited and was restarted") {
		t.Errorf("the error: %+v, %+v", injected[2], healed[2])
	}
	if e := injected[3]; !e.Proven || e.Event.Passed {
		t.Errorf("the pause: %+v", e)
	}
}

func TestATriggerThatNeverFires(t *testing.T) {
	c := servingCluster(t, 1)
	_, injected, _ := runText(t, c, "after rename within 20ms kill one for 1ms\nafter rename latest 20ms kill one for 1ms")
	if e := injected[1]; !e.Unfired || !e.Skipped || e.Proven || len(e.Nodes) > 0 {
		t.Errorf("within: %+v", e)
	}
	if e := injected[2]; e.Unfired || !e.Proven || e.Event != nil && !e.Event.Nearest {
		t.Errorf("latest: %+v", e)
	}
}

func TestOnlyATriggeredKillHitsASharedNode(t *testing.T) {
	c := servingCluster(t, 1)
	const holder = 99
	faulttest.Check(t, c.Board().Claim("n1", holder, "held"))
	if _, injected, _ := runText(t, c, "after sync within 20ms kill one for 1ms"); !injected[1].Unfired {
		t.Errorf("a node that is not shared: %+v", injected[1])
	}
	c.Board().Share("n1", holder)
	_, injected, _ := runText(t, c, "kill one for 1ms\nafter sync kill one for 1ms")
	if c.Board().Free("n1") || !c.Board().Reclaim("n1", holder) || !injected[2].Proven {
		t.Errorf("the board has %v after %+v", c.Board().Taken(), injected[2])
	}
	if !injected[1].Skipped {
		t.Errorf("a timed kill: %+v", injected[1])
	}
}

// agentDisks reaches the nodes and disks of a cluster through an agent.
type agentDisks struct {
	faulttest.AgentCluster
	disk remote.Ref[*lossyfs.FS]
}

func (c agentDisks) RemoteDisk(string) (remote.Ref[*lossyfs.FS], bool) { return c.disk, true }

var (
	agentsDisk *lossyfs.FS
	keepDisk   = remote.NewFunc("test.disk", func(ctx context.Context, _ remote.None) (remote.Ref[*lossyfs.FS], error) {
		return remote.Keep(ctx, agentsDisk, nil), nil
	})
)

func TestATriggerThroughAnAgent(t *testing.T) {
	here := servingCluster(t, 1)
	c := agentDisks{AgentCluster: faulttest.ThroughAgent(t, here)}
	h, _ := c.Host("n1")
	agentsDisk = here.Disk("n1")
	var err error
	c.disk, err = keepDisk.Call(t.Context(), h.Machine, remote.None{})
	faulttest.Check(t, err)
	r, injected, _ := runText(t, c, "before sync power one for 1ms\nafter rename within 10ms power one for 1ms")
	if e := injected[1]; !e.Proven || e.Measures["lost_files"] != 2 || !injected[2].Unfired || len(r.Points(c.Nodes())) == 0 {
		t.Errorf("%+v", injected)
	}
}

// chatty is a cluster with logs, and with a list of leaders to report.
type chatty struct {
	*faulttest.ProcessCluster
	dir    string
	leader chan string
}

func (c chatty) LogPath(node string) string { return filepath.Join(c.dir, node) }

func (c chatty) Leader(ctx context.Context) (string, error) {
	select {
	case leader := <-c.leader:
		return leader, nil
	case <-ctx.Done():
		return "", fault.ErrNoLeader
	}
}

func TestLogLinesLeadersAndFaultsAreEvents(t *testing.T) {
	c := chatty{faulttest.NewProcessCluster(t, 3), t.TempDir(), make(chan string, 3)}
	c.leader <- "n1"
	c.leader <- "n1"
	r := &Runner{Cluster: c}
	defer sched.Start(t.Context(), func(ctx context.Context) {
		// The new leader is paused at once, so the fault that waits for that must be ready.
		for listening := false; !listening && sched.Sleep(ctx, time.Millisecond); {
			r.listeners.mu.Lock()
			listening = len(r.listeners.all) > 0
			r.listeners.mu.Unlock()
		}
		c.leader <- "n3"
	})()
	faulttest.Check(t, os.WriteFile(c.LogPath("n1"), []byte("compacting 0\n"), 0o644)) // too early
	log, err := os.Create(c.LogPath("n2"))
	faulttest.Check(t, err)
	defer log.Close()
	defer sched.Start(t.Context(), func(ctx context.Context) {
		for sched.Sleep(ctx, time.Millisecond) {
			_, _ = log.WriteString("idle\ncompacting 7\n")
		}
	})()
	injected, _ := runTextOn(t, r, "lane a on fault:pause kill n1 for 1ms\n"+
		`on log:"compacting \\d" nth 2 kill one for 1ms`+"\non leader-change pause leader for 1ms")
	for id, want := range map[int]string{
		1: "n1 at the start of pause (fault 3) on n3", 2: `n2 when n2 logged "compacting 7"`, 3: "n3 when the leader changed from n1 to n3",
	} {
		if e := injected[id]; e.Event == nil || strings.Join(e.Nodes, ",")+" "+e.Event.Text != want {
			t.Errorf("fault %d: %+v, want %s", id, e, want)
		}
	}
}
