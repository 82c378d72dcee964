package provoke

import (
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/replication"
	"rift/nemesis"
)

func storeOf(nodes int) Store {
	s := Store{Nodes: nodes, CanAim: func(string, string) bool { return true }, HasDisk: true, SeesCode: true, FailsOver: true}
	for _, k := range slices.Concat(nemesis.Kinds, nemesis.SimulatedKinds) {
		k, _ = nemesis.Find(k.Name)
		s.Kinds = append(s.Kinds, k)
	}
	return s
}

func workOf(s Store, a Activity) Work {
	return lists.First(s.Works(), func(w Work) bool { return w.Activity == a })
}

func call(call, path string, first time.Duration) history.PointCount {
	return history.PointCount{CrashPoint: history.CrashPoint{When: history.OnBefore, Call: call, Path: path, Stage: history.StageServing}, First: first}
}

// probe returns a run that provokes some work after 2 s, and hits it after 4 s.
func probe(calls ...history.PointCount) *history.Run {
	run := &history.Run{Points: calls}
	for i, trigger := range []*history.Trigger{nil, {Then: true}} {
		run.Plan.Faults = append(run.Plan.Faults, history.PlannedFault{ID: i + 1, Lane: history.ProvokeLane, Trigger: trigger})
		run.Evidence = append(run.Evidence, history.Evidence{Fault: i + 1, Step: history.StepInject, Proven: true, Time: time.Duration(2+2*i) * time.Second})
	}
	return run
}

func TestEveryPlanIsValidAndKeepsAQuorumIfItMust(t *testing.T) {
	known := &Knowledge{Routine: history.CrashPoints{call("sync", "a [b]/#", 0), call("read", "table", 0)}}
	for seed := range int64(12) {
		s, r := storeOf(1+2*int(seed%3)), history.Rand(seed, "test")
		s.SeesCode, s.HasRoles, s.KeepsQuorum = seed%2 == 0, seed%4 == 0, seed > 5 && s.Nodes > 1
		for _, w := range s.Works() {
			for _, h := range s.Hits() {
				p := Plan{Store: s, Work: w, Hit: h, Known: known, Turn: r.IntN(3)}
				faults, length := p.Generate(r, 10*time.Second)
				read, err := nemesis.Expand(nemesis.Text(faults), seed, length)
				stops := func(f history.PlannedFault) bool { return nemesis.StopsQuorum(f, s.Nodes) }
				if err != nil || len(read) != len(faults) || !nemesis.Provokes(read) || s.KeepsQuorum && slices.ContainsFunc(read, stops) {
					t.Fatalf("seed %d, %s during %s: %v\n%s", seed, h.Name, w.Name, err, nemesis.Text(faults))
				}
			}
		}
	}
}

func TestEachFileCallOfSomeWorkIsHitBeforeAnyIsHitAgain(t *testing.T) {
	s, known := storeOf(3), new(Knowledge)
	w, own := workOf(s, Failover), []string{"term", "vote", "vote.tmp"}
	run := probe(call("sync", "log", time.Second), call("sync", "timer", 3*time.Second), call("sync", "caused by the hit", 5*time.Second))
	for _, path := range own {
		run.Points = append(run.Points, call("write", path, 3*time.Second))
	}
	known.Observe(run)
	known.Learn(w, run, replication.Events{Failovers: 1})
	known.Observe(probe(call("sync", "timer", time.Second))) // so it is routine after all

	faults, _ := Plan{Store: s, Work: w, Hit: s.Hits()[0], Known: known}.Generate(history.Rand(1, "test"), time.Minute)
	var hit []string
	for _, f := range faults {
		if f.Trigger.AtCall() && f.Trigger.Call == "write" {
			hit = append(hit, f.Trigger.Match)
		}
	}
	if len(known.Calls(w)) != len(own) || len(hit) < len(own) || !slices.Equal(slices.Sorted(slices.Values(hit[:len(own)])), own) {
		t.Errorf("the work has the calls %v, and the plan hits %v", known.Calls(w), hit)
	}
}

func TestANodeStaysAwayLongerUntilItNeedsASnapshot(t *testing.T) {
	for name, tt := range map[string]struct{ snapshots, factors []int }{
		"at once":          {[]int{1, 0}, []int{1, 1}},
		"the second time":  {[]int{0, 1, 0}, []int{3, 3, 3}},
		"it never has one": {[]int{0, 0, 0, 0}, []int{3, 5, 1, 1}},
	} {
		s := storeOf(3)
		p := Plan{Store: s, Work: workOf(s, CatchUp), Known: new(Knowledge)}
		absence := func() int {
			faults, _ := p.Generate(history.Rand(1, "test"), time.Second)
			return int(faults[0].For)
		}
		usual := absence()
		for i, snapshots := range tt.snapshots {
			if p.Known.Learn(p.Work, probe(), replication.Events{Snapshots: snapshots}); absence() != tt.factors[i]*usual {
				t.Errorf("%s: after %d runs, it stays away %d times as long", name, i+1, absence()/usual)
			}
		}
	}
}
