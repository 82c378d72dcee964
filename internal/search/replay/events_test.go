package replay

import (
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// TestByEvents has two pauses of the leader. The second is active when a trigger fires on its node.
// Pacing has made the main phase longer than planned.
func TestByEvents(t *testing.T) {
	const second = history.Duration(time.Second)
	run := &history.Run{
		Test:   history.Test{Time: 5 * second},
		Phases: []history.Phase{{Name: history.MainPhase, End: 20 * time.Second}},
		Plan: history.Plan{Faults: []history.PlannedFault{
			{ID: 1, Lane: "pause", Kind: "pause", Target: "leader", At: second, For: second, Seed: 11},
			{ID: 2, Lane: "pause", Kind: "pause", Target: "leader", At: 5 * second, For: second, Seed: 12},
		}},
	}
	hit := func(id int, at time.Duration, event *history.Event) {
		kind := run.Plan.Faults[id-1].Kind
		run.Evidence = append(run.Evidence,
			history.Evidence{Fault: id, Kind: kind, Step: history.StepInject, Time: at, Nodes: []string{"n2"}, Proven: true, Event: event},
			history.Evidence{Fault: id, Kind: kind, Step: history.StepHeal, Time: at + time.Second, Proven: true})
	}
	hit(1, time.Second, nil)
	hit(2, 5*time.Second, nil)
	if faults, err := ByEvents(run); faults != nil || err != nil {
		t.Fatalf("without events: got %v, %v", faults, err)
	}

	trigger := &history.Trigger{On: history.OnAfter, Call: "rename", Within: 4 * second}
	run.Plan.Faults = append(run.Plan.Faults,
		history.PlannedFault{ID: 3, Lane: "kill", Kind: "kill", Target: "one", At: 4 * second, For: second, Seed: 13, Trigger: trigger},
		history.PlannedFault{ID: 4, Lane: "kill", Kind: "kill", Target: "one", At: 9 * second, For: second, Seed: 14, Trigger: trigger})
	at := 5500 * time.Millisecond
	hit(3, at, &history.Event{
		Node: "n2", Time: at, Lead: time.Second, Nth: 1,
		Point: history.CrashPoint{When: history.OnAfter, Call: "rename", Path: "#.tmp", Stage: history.StageServing},
	})
	run.Evidence = append(run.Evidence, history.Evidence{Fault: 4, Kind: "kill", Step: history.StepInject, Skipped: true, Unfired: true})
	faults, err := ByEvents(run)
	if err != nil || len(faults) != 3 {
		t.Fatalf("got %v, %v", faults, err)
	}
	if plan := runspec.TimedPlan(run); !strings.Contains(plan, "at 5.5s kill n2") {
		t.Errorf("for the simulation, the kill must be timed:\n%s", plan)
	}
	for _, f := range faults {
		want := map[int64]string{11: "leader", 12: "n2", 13: "n2"}[f.Seed]
		if f.Target != want || (f.Trigger != nil) != (f.Seed == 13) {
			t.Errorf("the fault with seed %d is %v; want the target %s", f.Seed, f, want)
		}
	}
}

// TestARelapseFollowsItsCrash has a kill at the 40th write of the recovery from another.
func TestARelapseFollowsItsCrash(t *testing.T) {
	const second = history.Duration(time.Second)
	run := &history.Run{Test: history.Test{Time: 10 * second}, Phases: []history.Phase{{Name: history.MainPhase, End: 10 * time.Second}}}
	for i, event := range []history.Event{
		{Time: 4 * time.Second, Point: history.CrashPoint{Stage: history.StageServing}},
		{Time: 5500 * time.Millisecond, Point: history.CrashPoint{Stage: history.StageRecovery}, Lead: 500 * time.Millisecond, Nth: 40},
	} {
		event.Node, event.Point.When, event.Point.Call, event.Point.Path = "n2", history.OnBefore, "write", "db"
		run.Plan.Faults = append(run.Plan.Faults,
			history.PlannedFault{ID: i + 1, Lane: "kill", Kind: "kill", Target: "one", For: second, Trigger: &history.Trigger{On: history.OnPoint}})
		run.Evidence = append(run.Evidence,
			history.Evidence{Fault: i + 1, Kind: "kill", Step: history.StepInject, Time: event.Time, Nodes: []string{"n2"}, Proven: true, Event: &event},
			history.Evidence{Fault: i + 1, Kind: "kill", Step: history.StepHeal, Time: event.Time + time.Second, Nodes: []string{"n2"}, Proven: true})
	}
	faults, err := ByEvents(run)
	const want = `at 4s before write:db by n2 during serving within 3s kill n2 for 1s
at 4s before write:db nth 40 by n2 during recovery latest 2s kill n2 for 1s
`
	if got := nemesis.Text(faults); err != nil || got != want {
		t.Fatalf("got %v and\n%s", err, got)
	}
	c := inRounds(faults, run)
	if all := c.AllFaults(); c.Rounds < 4 || len(all) != 2*c.Rounds || c.Time > 30*time.Second || time.Duration(all[len(all)-1].At) >= c.Time {
		t.Errorf("the replay is %+v", c)
	}
}

func TestReplicasThatDifferOnlyAtTheEndGetMoreRounds(t *testing.T) {
	faults := []history.PlannedFault{{Kind: "kill", For: history.Duration(time.Second), Trigger: &history.Trigger{On: history.OnBefore, Call: "write"}}}
	for revision, want := range map[uint64]time.Duration{7: 30 * time.Second, 6: 90 * time.Second} {
		run := &history.Run{
			Test:   history.Test{Time: history.Duration(10 * time.Second)},
			Phases: []history.Phase{{Name: history.MainPhase, End: 10 * time.Second}},
			Views:  []history.View{{Time: time.Minute, Applied: 9, Revision: 7, StateHash: "a"}, {Time: time.Minute, Applied: 9, Revision: revision, StateHash: "a"}},
		}
		if got := inRounds(faults, run).Time; got != want || Diverged(run) != 0 {
			t.Errorf("at revision %d, the replay takes %s, want %s", revision, got, want)
		}
	}
}
