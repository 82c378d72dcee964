package replication

import (
	"math/rand/v2"
	"testing"
	"time"

	"rift/harness/history"
)

// tour returns a model whose nodes have been cut off in turn, for as long as a run would wait.
func tour(d design, takeover time.Duration, declared history.Design, nodes ...string) *model {
	m := newModel(d, rand.New(rand.NewPCG(1, 0)))
	m.run.Test.Nodes, m.run.Test.Design, m.leaders, m.takeover = 3, declared, []string{"n1"}, takeover
	m.tracker = NewTracker(m.run.Test)
	m.pass(time.Second)
	for i, node := range nodes {
		m.isolate(i+1, node)
	}
	return m
}

func TestWhatCountsAsATryOfTheFailover(t *testing.T) {
	const never = time.Hour
	var plain history.Design
	leader, all := []string{"n1"}, []string{"n2", "n1", "n3"}
	for name, c := range map[string]struct {
		design         design
		takeover       time.Duration
		declared       history.Design
		nodes          []string
		worked, missed int
	}{
		"a named leader is replaced":             {elected, time.Second, plain, leader, 1, 0},
		"a named leader is not replaced":         {elected, never, plain, leader, 0, 1},
		"a follower is cut off":                  {elected, never, plain, []string{"n2"}, 0, 0},
		"the sole writer is replaced":            {refusing, time.Second, plain, leader, 1, 0},
		"the sole writer is not replaced":        {refusing, never, plain, leader, 0, 1},
		"writes stall without one node":          {hidden, time.Second, plain, leader, 0, 0},
		"writes continue without each node":      {hidden, time.Second, plain, all, 1, 0},
		"a hidden leader is not replaced":        {hidden, never, plain, all, 0, 1},
		"no node is needed":                      {leaderless, never, plain, all, 1, 0},
		"the primary is declared fixed":          {fixed, never, history.Design{FixedPrimary: true}, leader, 0, 0},
		"writes may need both copies":            {hidden, never, history.Design{Witnesses: []string{"n3"}}, all, 0, 0},
		"a witness does not help with elections": {elected, never, history.Design{Witnesses: []string{"n3"}}, leader, 0, 1},
	} {
		if got := TriesOf(&tour(c.design, c.takeover, c.declared, c.nodes...).run); got.Worked != c.worked || len(got.Missed) != c.missed {
			t.Errorf("%s: got %+v, want %d that worked and %d misses", name, got, c.worked, c.missed)
		}
	}
}

func TestAFailoverIsDueAfterTheRecoveryTime(t *testing.T) {
	for recovery, missed := range map[time.Duration]int{0: 0, 10 * time.Second: 1, 30 * time.Second: 0} {
		s := newScript()
		s.Test.Recovery = history.Duration(recovery)
		s.fault(1, "kill", history.StepInject, "n1")
		s.now += 20 * time.Second
		s.fault(1, "kill", history.StepHeal, "n1")
		if got := TriesOf(&s.Run); len(got.Missed) != missed {
			t.Errorf("with a recovery time of %s: got %+v", recovery, got)
		}
	}
}

func TestOnlyAHealthyMajorityOwesAFailover(t *testing.T) {
	s := newScript()
	s.fault(1, "kill", history.StepInject, "n1", "n2")
	s.now += 2 * Patience
	s.fault(1, "kill", history.StepHeal, "n1", "n2")
	if got := TriesOf(&s.Run); len(got.Missed) > 0 {
		t.Errorf("got %+v", got)
	}
}

// A store whose nodes campaign only when they start has no failover.
func TestAnElectionAfterARestartIsNoTakeover(t *testing.T) {
	s := newScript()
	s.fault(1, "pause", history.StepInject, "n1")
	s.fault(2, "kill", history.StepInject, "n2")
	s.fault(2, "kill", history.StepHeal, "n2")
	s.leads("n2", 2, "n3")
	if got := TriesOf(&s.Run); got.Worked > 0 {
		t.Errorf("got %+v", got)
	}
}

func TestAWriteDuringTheHealDoesNotShowThatANodeIsDispensable(t *testing.T) {
	for during, worked := range map[bool]int{false: 1, true: 0} {
		s := &script{Run: history.Run{Test: history.Test{Nodes: 3}}}
		for i, pair := range [][2]string{{"n1", "n2"}, {"n2", "n3"}, {"n3", "n1"}} {
			s.fault(i+1, "kill", history.StepInject, pair[0])
			if !during {
				s.op(pair[1], "write", "1")
			}
			s.fault(i+1, "kill", history.StepHeal, pair[0])
			s.Evidence[len(s.Evidence)-1].Took = 150 * time.Millisecond
			s.op(pair[1], "write", "2")
			s.later()
		}
		if got := TriesOf(&s.Run); got.Worked != worked {
			t.Errorf("with writes only during the heals (%t): got %+v", during, got)
		}
	}
}
