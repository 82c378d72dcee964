package members

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

func TestTransfer(t *testing.T) {
	c := newElectorate(t, 5)
	for _, p := range []history.PlannedFault{{Target: Anyone}, {Target: fault.One}, {Target: "n4"}} {
		before, err := c.Standing(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		e := faulttest.Inject(t, faulttest.MakeFault(t, Transfer, p), c)
		after, _ := c.Standing(t.Context())
		if !e.Proven || !slices.Equal(e.Nodes, []string{after.Leader}) || before.Leader == after.Leader {
			t.Errorf("%s from %s to %s: %+v", p.Target, before.Leader, after.Leader, e)
		}
		if p.Target == "n4" && after.Leader != "n4" {
			t.Errorf("the leader is %s, want n4", after.Leader)
		}
	}
}

func TestTransferWithoutEffect(t *testing.T) {
	c := newElectorate(t, 3)
	leader, _ := c.Leader(t.Context())
	f := faulttest.MakeFault(t, Transfer, history.PlannedFault{Target: Anyone})
	c.transferErr = fmt.Errorf("%w: no other voter answers", ErrRefused)
	if e := faulttest.Inject(t, f, c); !e.Skipped {
		t.Errorf("refused: %+v", e)
	}
	c.transferErr = errors.New("the connection broke")
	if e, err := f.Inject(faulttest.Brief(t), c, faulttest.Random()); e.Proven || e.Skipped || !errors.Is(err, c.transferErr) {
		t.Errorf("the leader has not changed: %+v, %v", e, err)
	}
	if c.transfers != 3 {
		t.Errorf("%d requests, want one that was refused and two that failed", c.transfers)
	}
	for _, to := range []string{leader, "n9"} {
		named := faulttest.MakeFault(t, Transfer, history.PlannedFault{Target: to})
		if e := faulttest.Inject(t, named, c); !e.Skipped {
			t.Errorf("to %s: %+v", to, e)
		}
	}
	if _, err := Transfer.New(history.PlannedFault{Kind: "transfer", Target: Anyone, Args: map[string]string{"to": "n1"}}); err == nil {
		t.Error("an unknown argument was accepted")
	}
	if e := faulttest.Heal(t, f, c); !e.Skipped {
		t.Errorf("heal: %+v", e)
	}
}

func leaderKillPlan(every, down string) history.PlannedFault {
	return history.PlannedFault{Target: fault.Leader, Args: map[string]string{"every": every, "down": down}}
}

func TestLeaderKillKeepsAMajority(t *testing.T) {
	c := newElectorate(t, 3)
	before := faulttest.PIDs(c.ProcessCluster)
	f := faulttest.MakeFault(t, LeaderKill, leaderKillPlan("100ms", "150ms"))
	if e := faulttest.Inject(t, f, c); !e.Proven || !slices.Equal(e.Nodes, []string{"n1"}) {
		t.Fatalf("inject: %+v", e)
	}
	lowest := 3
	faulttest.Await(t, "three terms have passed, and the first killed node is up again", func() bool {
		up := 0
		for _, node := range c.Nodes() {
			if _, runs := c.Host(node); runs {
				up++
			}
		}
		lowest = min(lowest, up)
		s, _ := c.Standing(t.Context())
		return s.Term > 3 && faulttest.PIDs(c.ProcessCluster)[0] != before[0]
	})
	if lowest < 2 {
		t.Errorf("only %d of 3 nodes were up", lowest)
	}
	e := faulttest.Heal(t, f, c)
	if !e.Proven || e.Measures["kills"] < 3 {
		t.Errorf("heal: %+v", e)
	}
	for i, pid := range faulttest.PIDs(c.ProcessCluster) {
		if pid == 0 {
			t.Errorf("%s is down after the heal", c.Nodes()[i])
		}
	}
	if taken := c.Board().Taken(); taken != nil {
		t.Errorf("taken: %v", taken)
	}
}

func TestLeaderKillSkipsWithoutAMajority(t *testing.T) {
	c := newElectorate(t, 3)
	if err := c.Board().Claim("n3", 99, "paused"); err != nil {
		t.Fatal(err)
	}
	f := faulttest.MakeFault(t, LeaderKill, leaderKillPlan("1s", "1s"))
	if e := faulttest.Inject(t, f, c); !e.Skipped || e.Summary != "killing n1 would leave only 1 of 3 nodes up, which is not a majority" {
		t.Errorf("inject: %+v", e)
	}
	if e := faulttest.Heal(t, f, c); !e.Skipped {
		t.Errorf("heal: %+v", e)
	}
}

func TestLeaderKillRefusesBadPlans(t *testing.T) {
	for want, p := range map[string]history.PlannedFault{
		`invalid leader-kill target "one": must be leader`:                                      {Target: fault.One},
		`missing leader-kill argument every: must be a duration from 100ms to 1h0m0s`:           {Target: fault.Leader, Args: map[string]string{"down": "1s"}},
		`invalid leader-kill argument down "never": must be a duration from 100ms to 1h0m0s`:    leaderKillPlan("1s", "never"),
		`invalid leader-kill argument "how" (did you mean "down"?): must be one of every, down`: {Target: fault.Leader, Args: map[string]string{"how": "hard"}},
		`invalid leader-kill argument every "1ms": must be a duration from 100ms to 1h0m0s`:     leaderKillPlan("1ms", "1s"),
	} {
		p.Kind = "leader-kill"
		if _, err := LeaderKill.New(p); err == nil || err.Error() != want {
			t.Errorf("%+v: %v, want %s", p, err, want)
		}
	}
}
