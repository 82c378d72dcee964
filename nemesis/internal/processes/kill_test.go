package processes

import (
	"context"
	"errors"
	"slices"
	"testing"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

func TestKillEndsAndStarts(t *testing.T) {
	for _, target := range []struct {
		name string
		hit  int
	}{{fault.Leader, 1}, {fault.One, 1}, {fault.Minority, 1}, {fault.Majority, 2}, {fault.All, 3}, {"n3,n1", 2}} {
		t.Run(target.name, func(t *testing.T) {
			c := faulttest.NewProcessCluster(t, 3)
			before := faulttest.PIDs(c)
			f := faulttest.MakeFault(t, Kill, history.PlannedFault{Target: target.name})
			e := faulttest.Inject(t, f, c)
			if !e.Proven || len(e.Nodes) != target.hit {
				t.Fatalf("inject: %+v, want %d nodes proven", e, target.hit)
			}
			if target.name == fault.Leader && !slices.Equal(e.Nodes, []string{c.Leads}) {
				t.Errorf("leader is %s, but %v was killed", c.Leads, e.Nodes)
			}
			if named := fault.NamedNodes(target.name); named != nil && !slices.Equal(e.Nodes, named) {
				t.Errorf("%s were aimed at, but %v was killed", target.name, e.Nodes)
			}
			for _, node := range e.Nodes {
				if _, up := c.Host(node); up || c.Board().Free(node) {
					t.Errorf("%s: up %t, free on the board %t", node, up, c.Board().Free(node))
				}
			}
			if healed := faulttest.Heal(t, f, c); !healed.Proven || !slices.Equal(healed.Nodes, e.Nodes) {
				t.Errorf("heal: %+v", healed)
			}
			for i, pid := range faulttest.PIDs(c) {
				if killed := slices.Contains(e.Nodes, c.Nodes()[i]); (pid != before[i]) != killed || pid == 0 {
					t.Errorf("%s: killed %t, process %d before and %d after", c.Nodes()[i], killed, before[i], pid)
				}
			}
			if taken := c.Board().Taken(); taken != nil {
				t.Errorf("after the heal the board holds %v", taken)
			}
			if again := faulttest.Heal(t, f, c); !again.Skipped {
				t.Errorf("heal again: %+v", again)
			}
		})
	}
}

func TestKillSkipsTakenNodes(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	if err := c.Board().Claim("n1", 99, "paused"); err != nil {
		t.Fatal(err)
	}
	f := faulttest.MakeFault(t, Kill, history.PlannedFault{Target: fault.All})
	if e := faulttest.Inject(t, f, c); !e.Skipped || e.Summary != "no node available for target all: all are down or held by other faults (n1 paused)" {
		t.Errorf("inject: %+v", e)
	}
	if e := faulttest.Heal(t, f, c); !e.Skipped {
		t.Errorf("heal: %+v", e)
	}
}

func TestKillWithoutLeader(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	c.Leads = ""
	if _, err := faulttest.MakeFault(t, Kill, history.PlannedFault{Target: fault.Leader}).Inject(t.Context(), c, faulttest.Random()); err == nil {
		t.Error("a fault on the leader went in where nobody leads")
	}
}

// unkillable is a cluster that says that it kills, and does not.
type unkillable struct{ *faulttest.ProcessCluster }

func (unkillable) Kill(context.Context, string) error { return nil }

func TestKillDoesNotTrustTheCluster(t *testing.T) {
	need.Full(t)
	c := unkillable{faulttest.NewProcessCluster(t, 1)}
	f := faulttest.MakeFault(t, Kill, history.PlannedFault{Target: fault.All})
	if e, err := f.Inject(t.Context(), c, faulttest.Random()); err == nil {
		t.Errorf("a kill that did nothing was believed: %+v", e)
	}
}

func TestKillKeepsWhatItCannotStart(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	f := faulttest.MakeFault(t, Kill, history.PlannedFault{Target: fault.All})
	faulttest.Inject(t, f, c)
	noStart := errors.New("no start today")
	if _, err := f.Heal(t.Context(), faulttest.Unstartable{ProcessCluster: c, Err: noStart}); !errors.Is(err, noStart) {
		t.Errorf("heal: %v", err)
	}
	if c.Board().Free("n1") {
		t.Error("a node that could not be started is free on the board")
	}
	if e := faulttest.Heal(t, f, c); !e.Proven || !c.Board().Free("n1") {
		t.Errorf("heal again: %+v, board %v", e, c.Board().Taken())
	}
}

func TestAimedFaultsRefuseBadPlans(t *testing.T) {
	for _, k := range []fault.Kind{Kill, Pause} {
		if _, err := k.New(history.PlannedFault{Kind: k.Name, Target: "everything"}); err == nil {
			t.Errorf("%s: a target that does not exist was taken", k.Name)
		}
		p := history.PlannedFault{Kind: k.Name, Target: fault.One, Args: map[string]string{"how": "hard"}}
		if _, err := k.New(p); err == nil || err.Error() != "invalid "+k.Name+` argument "how": this fault takes no arguments` {
			t.Errorf("%s: %v", k.Name, err)
		}
	}
}

func TestAKillLeavesAQuorum(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 3)
	faulttest.KeepQuorum(c)
	first := faulttest.MakeFault(t, Kill, history.PlannedFault{ID: 1, Target: fault.All})
	if e := faulttest.Inject(t, first, c); len(e.Nodes) != 1 || !e.Proven {
		t.Errorf("%+v, want one node killed", e)
	}
	second := faulttest.MakeFault(t, Pause, history.PlannedFault{ID: 2, Target: fault.Majority})
	if e := faulttest.Inject(t, second, c); !e.Skipped {
		t.Errorf("with one node down, another was paused: %+v", e)
	}
	faulttest.Heal(t, first, c)
	if e := faulttest.Inject(t, second, c); len(e.Nodes) != 1 || e.Skipped {
		t.Errorf("after the heal nobody was paused: %+v", e)
	}
	faulttest.Heal(t, second, c)
}
