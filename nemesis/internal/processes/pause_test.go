//go:build linux

package processes

import (
	"errors"
	"testing"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/internal/proc"
)

func TestPauseStopsAndResumes(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 3)
	f := faulttest.MakeFault(t, Pause, history.PlannedFault{Target: fault.Majority})
	e := faulttest.Inject(t, f, c)
	if !e.Proven || len(e.Nodes) != 2 || e.Measures["threads"] < 4 {
		t.Fatalf("inject: %+v, want 2 nodes with 2 processes each", e)
	}
	for _, node := range c.Nodes() {
		paused := !c.Board().Free(node)
		for _, pid := range familyOf(t, c, node) {
			if all, stopped := threadsOf(t, pid); (stopped == all) != paused {
				t.Errorf("%s: paused %t, process %d has %d of %d threads stopped", node, paused, pid, stopped, all)
			}
		}
	}
	if healed := faulttest.Heal(t, f, c); !healed.Proven || len(healed.Nodes) != 2 {
		t.Errorf("heal: %+v", healed)
	}
	for _, node := range c.Nodes() {
		for _, pid := range familyOf(t, c, node) {
			if _, stopped := threadsOf(t, pid); stopped > 0 {
				t.Errorf("%s: process %d has %d threads stopped after the heal", node, pid, stopped)
			}
		}
	}
	if again := faulttest.Heal(t, f, c); !again.Skipped || c.Board().Taken() != nil {
		t.Errorf("heal again: %+v, board %v", again, c.Board().Taken())
	}
}

// TestPauseIsHealedAgainWhereItFailed has SIGCONT fail once, for one node of two.
func TestPauseIsHealedAgainWhereItFailed(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 2)
	f := faulttest.MakeFault(t, Pause, history.PlannedFault{Target: fault.All})
	faulttest.Inject(t, f, c)
	first := f.(*stopFault).stopped[0].stopper.Value().(*processStopper)
	held := first.processes[0].FD
	first.processes[0].FD = -1
	if e, err := f.Heal(t.Context(), c); err == nil || e.Proven || c.Board().Free("n1") || !c.Board().Free("n2") {
		t.Errorf("heal without a signal: %+v, error %v, board %v", e, err, c.Board().Taken())
	}
	first.processes[0].FD = held
	if e := faulttest.Heal(t, f, c); !e.Proven || len(e.Nodes) != 1 || c.Board().Taken() != nil {
		t.Errorf("heal again: %+v, board %v", e, c.Board().Taken())
	}
	for _, pid := range familyOf(t, c, "n1") {
		if _, stopped := threadsOf(t, pid); stopped > 0 {
			t.Errorf("process %d has %d threads stopped after the heal", pid, stopped)
		}
	}
}

func familyOf(t *testing.T, c *faulttest.ProcessCluster, node string) []int {
	t.Helper()
	h, _ := c.Host(node)
	pids, err := proc.Family(h.PID)
	if err != nil || len(pids) != 2 {
		t.Fatalf("%s: processes %v, want two; error %v", node, pids, err)
	}
	return pids
}

func threadsOf(t *testing.T, pid int) (all, stopped int) {
	t.Helper()
	p, err := proc.Open(pid)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	return p.Threads()
}

func TestPauseOutlivesItsNode(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	f := faulttest.MakeFault(t, Pause, history.PlannedFault{Target: fault.All})
	faulttest.Inject(t, f, c)
	if err := c.Kill(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	if e := faulttest.Heal(t, f, c); !e.Proven {
		t.Errorf("heal: %+v", e)
	}
}

// endedStopper stops a node that has just ended.
type endedStopper struct {
	processStopper
	looks int
}

func (*endedStopper) stop() error { return nil }

func (s *endedStopper) threads() (all, stopped int, err error) {
	s.looks++
	return 0, 0, nil
}

var newEndedStopper = stopperFunc("test.ended", func(fault.Host) (stopper, error) { return new(endedStopper), nil })

func TestPauseDoesNotWaitForANodeThatHasEnded(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	f := faulttest.MakeFault(t, Pause, history.PlannedFault{Target: fault.All}).(*stopFault)
	f.newStopper = newEndedStopper
	e := faulttest.Inject(t, f, c)
	if looks := f.stopped[0].stopper.Value().(*endedStopper).looks; e.Proven || looks != 1 {
		t.Errorf("after %d looks: %+v", looks, e)
	}
	faulttest.Heal(t, f, c)
}

func TestAgentResumesWithoutHarness(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	agent := faulttest.ThroughAgent(t, c)
	f := faulttest.MakeFault(t, Pause, history.PlannedFault{Target: fault.All})
	if e := faulttest.Inject(t, f, agent); !e.Proven {
		t.Fatalf("inject: %+v", e)
	}
	agent.Abandon()
	for _, pid := range familyOf(t, c, "n1") {
		if all, stopped := threadsOf(t, pid); all == 0 || stopped > 0 {
			t.Errorf("process %d has %d of %d threads stopped", pid, stopped, all)
		}
	}
	if e, err := f.Heal(t.Context(), agent); e.Proven || !errors.Is(err, remote.ErrLost) {
		t.Errorf("heal on a lost machine: %+v, %v", e, err)
	}
}
