package processes

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

func TestRestartGoesRound(t *testing.T) {
	for _, signal := range []string{"term", "kill"} {
		t.Run(signal, func(t *testing.T) {
			c := faulttest.NewProcessCluster(t, 3)
			before := faulttest.PIDs(c)
			f := faulttest.MakeFault(t, Restart, history.PlannedFault{Target: fault.All, Args: map[string]string{"signal": signal, "rounds": "2"}})
			e := faulttest.Inject(t, f, c)
			if !e.Proven || len(e.Nodes) != 1 || e.Measures[e.Nodes[0]+"_down_ms"] <= 0 {
				t.Fatalf("inject: %+v, want the first node restarted", e)
			}
			faulttest.Await(t, "two rounds", func() bool { return sched.Closed(f.(*restart).rolling.ended) })
			healed := faulttest.Heal(t, f, c)
			if !healed.Proven || !slices.Equal(healed.Nodes, c.Nodes()) || healed.Measures["restarts"] != 6 || c.Board().Taken() != nil {
				t.Errorf("heal: %+v, board %v", healed, c.Board().Taken())
			}
			for i, pid := range faulttest.PIDs(c) {
				if pid == 0 || pid == before[i] {
					t.Errorf("%s: process %d before and %d after", c.Nodes()[i], before[i], pid)
				}
			}
		})
	}
}

func TestRestartLeavesNodesOfOtherFaultsAlone(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 2)
	faulttest.Check(t, c.Board().Claim("n1", 99, "paused"))
	before := faulttest.PIDs(c)
	f := faulttest.MakeFault(t, Restart, history.PlannedFault{Target: fault.All})
	faulttest.Inject(t, f, c)
	if e := faulttest.Heal(t, f, c); !slices.Equal(e.Nodes, []string{"n2"}) || faulttest.PIDs(c)[0] != before[0] {
		t.Errorf("heal: %+v; processes %v before, %v after", e, before, faulttest.PIDs(c))
	}
	faulttest.Check(t, c.Board().Claim("n2", 99, "paused"))
	if e := faulttest.Inject(t, faulttest.MakeFault(t, Restart, history.PlannedFault{Target: fault.All}), c); !e.Skipped {
		t.Errorf("inject: %+v, want it skipped", e)
	}
}

func TestRestartKeepsAQuorum(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 3)
	before := faulttest.PIDs(c)
	var lagging atomic.Bool // whether restarted nodes are still recovering
	lagging.Store(true)
	c.Board().KeepQuorum(c.Nodes, func(node string) bool {
		h, up := c.Host(node)
		return up && (slices.Contains(before, h.PID) || !lagging.Load())
	})
	rolling := faulttest.MakeFault(t, Restart, history.PlannedFault{Target: fault.All})
	first := faulttest.Inject(t, rolling, c).Nodes[0]
	other := slices.DeleteFunc(c.Nodes(), func(node string) bool { return node == first })[0]
	if e := faulttest.Inject(t, faulttest.MakeFault(t, Restart, history.PlannedFault{ID: 7, Target: other}), c); !e.Skipped {
		t.Errorf("a restart during the recovery of %s: %+v, want it skipped", first, e)
	}
	lagging.Store(false)
	faulttest.Await(t, "the round", func() bool { return sched.Closed(rolling.(*restart).rolling.ended) })
	if e := faulttest.Heal(t, rolling, c); !slices.Equal(e.Nodes, c.Nodes()) || c.Board().Taken() != nil {
		t.Errorf("heal: %+v, board %v; want all nodes restarted", e, c.Board().Taken())
	}
}

func TestRestartKeepsWhatItCannotStart(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 1)
	noStart := errors.New("no start today")
	f := faulttest.MakeFault(t, Restart, history.PlannedFault{Target: fault.All})
	if _, err := f.Inject(t.Context(), faulttest.Unstartable{ProcessCluster: c, Err: noStart}, faulttest.Random()); !errors.Is(err, noStart) {
		t.Errorf("inject: %v", err)
	}
	if _, err := f.Heal(t.Context(), faulttest.Unstartable{ProcessCluster: c, Err: noStart}); !errors.Is(err, noStart) || c.Board().Free("n1") {
		t.Errorf("heal: %v, board %v", err, c.Board().Taken())
	}
	if e := faulttest.Heal(t, f, c); !e.Proven || !c.Board().Free("n1") || !strings.HasPrefix(e.Summary, "no restart completed") {
		t.Errorf("heal again: %+v", e)
	}
}

func TestRestartThatIsHealedEarlyStops(t *testing.T) {
	c := faulttest.NewProcessCluster(t, 3)
	f := faulttest.MakeFault(t, Restart, history.PlannedFault{Target: fault.All, Args: map[string]string{"rounds": "100"}})
	faulttest.Inject(t, f, c)
	if e := faulttest.Heal(t, f, c); !e.Proven || e.Measures["restarts"] >= 300 || c.Board().Taken() != nil {
		t.Errorf("heal: %+v, board %v", e, c.Board().Taken())
	}
	if again := faulttest.Heal(t, f, c); again.Measures["restarts"] == 0 {
		t.Errorf("heal again: %+v", again)
	}
}

func TestArgumentsOfRestartsAreChecked(t *testing.T) {
	for _, test := range []struct {
		kind      fault.Kind
		arg, want string
		values    []string
	}{
		{CrashLoop, "up", "invalid crash-loop argument up %q: must be a duration from 200ms to 10s", []string{"", "0s", "11s", "long"}},
		{Restart, "rounds", "invalid restart argument rounds %q: must be an integer from 1 to 100", []string{"", "0", "101", "many"}},
		{Restart, "signal", "invalid restart argument signal %q: must be one of term, kill", []string{"hup", "TERM"}},
	} {
		for _, value := range test.values {
			p := history.PlannedFault{Kind: test.kind.Name, Target: fault.All, Args: map[string]string{test.arg: value}}
			_, err := test.kind.New(p)
			if want := fmt.Sprintf(test.want, value); err == nil || err.Error() != want {
				t.Errorf("%v, want %s", err, want)
			}
		}
	}
}
