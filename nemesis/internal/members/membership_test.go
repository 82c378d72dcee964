package members

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

func TestMembershipIsChangedAndHealed(t *testing.T) {
	need.Full(t)
	for _, answers := range []struct {
		name         string
		lose, refuse int
	}{{"", 0, 0}, {" with lost answers", 1, 0}, {" with refusals", 0, 2}} {
		for _, want := range []struct {
			target           string
			injected, healed string // the members after Inject and after Heal
			up               bool   // whether the node runs between the two
			wiped            int
		}{
			{Replace, "n1, n2, n3-2, n4, n5", "n1, n2, n3-2, n4, n5", true, 1},
			{Shrink, "n1, n2, n4, n5", "n1, n2, n3-2, n4, n5", false, 1},
			{Promote, "n1, n2, n4, n5; learners n3-2", "n1, n2, n3-2, n4, n5", true, 1},
			{Wipe, "n1, n2, n3, n4, n5", "n1, n2, n3, n4, n5", false, 2},
		} {
			t.Run(want.target+answers.name, func(t *testing.T) {
				c := newElectorate(t, 5)
				for _, kind := range []changeKind{removeMember, giveVote} {
					c.lose[kind], c.refuse[kind] = answers.lose, answers.refuse
				}
				f := faulttest.MakeFault(t, Change, history.PlannedFault{Target: want.target, Args: map[string]string{"node": "n3"}})
				e := faulttest.Inject(t, f, c)
				_, up := c.Host("n3")
				if !e.Proven || !slices.Equal(e.Nodes, []string{"n3"}) || formatMembers(c.members) != want.injected || up != want.up {
					t.Errorf("inject: %+v; the members are %s, n3 is up: %t", e, formatMembers(c.members), up)
				}
				e = faulttest.Heal(t, f, c)
				if _, up := c.Host("n3"); !e.Proven || formatMembers(c.members) != want.healed || !up || len(c.wiped) != want.wiped {
					t.Errorf("heal: %+v; the members are %s, n3 is up: %t, wiped %v", e, formatMembers(c.members), up, c.wiped)
				}
				c.checkHealed(t)
				if again := faulttest.Heal(t, f, c); !again.Skipped {
					t.Errorf("heal again: %+v", again)
				}
			})
		}
	}
}

func TestGrow(t *testing.T) {
	c := newElectorate(t, 5)
	f := faulttest.MakeFault(t, Change, history.PlannedFault{Target: Grow})
	if e := faulttest.Inject(t, f, c); !e.Skipped || !strings.Contains(e.Summary, "--spares") {
		t.Errorf("without a spare: %+v", e)
	}
	c.spares = []string{"n6"}
	e := faulttest.Inject(t, f, c)
	if !e.Proven || formatMembers(c.members) != "n1, n2, n3, n4, n5, n6-1" {
		t.Errorf("inject: %+v; the members are %s", e, formatMembers(c.members))
	}
	e = faulttest.Heal(t, f, c)
	if _, up := c.Host("n6"); !e.Proven || up {
		t.Errorf("heal: %+v, up %t", e, up)
	}
	c.checkHealed(t)
}

// If a node does not join in time, Inject fails, and Heal finishes or reverts the change.
func TestHealAfterFailedInject(t *testing.T) {
	for _, target := range []string{Replace, Promote, Grow} {
		t.Run(target, func(t *testing.T) {
			t.Parallel()
			c := newElectorate(t, 5)
			c.spares, c.stuck = []string{"n6"}, true
			f := faulttest.MakeFault(t, Change, history.PlannedFault{Target: target})
			soon, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			if e, err := f.Inject(soon, c, faulttest.Random()); err == nil || e.Proven {
				t.Fatalf("inject: %+v, %v", e, err)
			}
			if len(c.Board().Taken()) != 1 {
				t.Errorf("taken: %v", c.Board().Taken())
			}
			// Now the node becomes a member, as it asked when it was started.
			c.stuck = false
			c.members = append(c.members, f.(*membership).member())
			if e := faulttest.Heal(t, f, c); !e.Proven {
				t.Errorf("heal: %+v", e)
			}
			c.checkHealed(t)
		})
	}
}

func TestMembershipKeepsAMajority(t *testing.T) {
	c := newElectorate(t, 5)
	for _, node := range []string{"n4", "n5"} {
		if err := c.Board().Claim(node, 99, "paused"); err != nil {
			t.Fatal(err)
		}
	}
	for _, target := range []string{Replace, Shrink, Promote} {
		f := faulttest.MakeFault(t, Change, history.PlannedFault{Target: target, Args: map[string]string{"node": "n3"}})
		e := faulttest.Inject(t, f, c)
		if !e.Skipped || e.Summary != "remove n3: no majority: only n1, n2 of the voters n1, n2, n3, n4, n5 can be reached" {
			t.Errorf("%s: %+v", target, e)
		}
		if e := faulttest.Heal(t, f, c); !e.Skipped || !c.Board().Free("n3") {
			t.Errorf("%s: heal %+v, board %v", target, e, c.Board().Taken())
		}
	}
	if e := faulttest.Inject(t, faulttest.MakeFault(t, Change, history.PlannedFault{Target: Replace, Args: map[string]string{"node": "n4"}}), c); !e.Skipped {
		t.Errorf("a node that another fault has taken: %+v", e)
	}
}

func TestMembershipOnTheLeader(t *testing.T) {
	c := newElectorate(t, 5)
	f := faulttest.MakeFault(t, Change, history.PlannedFault{Target: Shrink, Args: map[string]string{"node": "leader"}})
	if e := faulttest.Inject(t, f, c); !e.Proven || !slices.Equal(e.Nodes, []string{"n1"}) {
		t.Errorf("inject: %+v", e)
	}
	faulttest.Heal(t, f, c)
	c.checkHealed(t)
}

func TestMembershipRefusesBadPlans(t *testing.T) {
	for want, p := range map[string]history.PlannedFault{
		`invalid membership target "all": must be one of replace, shrink, promote, grow, wipe, expel, demote, secede`: {Target: "all"},
		`invalid membership argument "who": must be node`:                                                             {Target: Replace, Args: map[string]string{"who": "n1"}},
		`invalid membership argument node "": must be one, leader or a node name`:                                     {Target: Replace, Args: map[string]string{"node": ""}},
		`invalid membership argument node "leader": grow adds a spare node, so it must be one or the name of a spare node`: {
			Target: Grow, Args: map[string]string{"node": "leader"},
		},
	} {
		p.Kind = "membership"
		if _, err := Change.New(p); err == nil || err.Error() != want {
			t.Errorf("%+v: %v, want %s", p, err, want)
		}
	}
	if err := Change.Able(faulttest.NewProcessCluster(t, 1)); err == nil {
		t.Error("Able returned no error for a cluster without Membership")
	}
}

// Every drawn fault is valid, and its length is within the range.
func TestDrawnFaultsAreValid(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for _, k := range []fault.Kind{Change, Transfer, LeaderKill} {
		for range 300 {
			p := k.Draw(r, k.Targets)
			p.Kind = k.Name
			if _, err := k.New(p); err != nil || p.For < history.Duration(transferMin) || p.For > history.Duration(leaderKillMax) {
				t.Fatalf("%+v: %v", p, err)
			}
		}
	}
}

func TestAMajorityKeepsIntactData(t *testing.T) {
	for _, target := range []string{Wipe, Replace} {
		for _, want := range []struct {
			nodes   int
			damaged string
			skipped bool
		}{{3, "n2", true}, {3, "n3", false}, {5, "n2", false}} {
			c := newElectorate(t, want.nodes)
			faulttest.Check(t, c.Board().Damage(want.damaged, 99, want.nodes))
			f := faulttest.MakeFault(t, Change, history.PlannedFault{Target: target, Args: map[string]string{"node": "n3"}})
			if e := faulttest.Inject(t, f, c); e.Skipped != want.skipped {
				t.Errorf("%s n3 with %+v: %+v", target, want, e)
			}
			faulttest.Heal(t, f, c)
		}
	}
}
