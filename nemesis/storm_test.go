package nemesis

import (
	"slices"
	"testing"
	"time"

	"rift/harness/history"
)

func stormTest(seed int64, engine string) history.Test {
	return history.Test{Seed: seed, Nodes: 3, Time: history.Duration(20 * time.Second), Pace: "600ms", Engine: engine}
}

const stormFaults = "partition,kill,power,pause,delay,hold-traffic,close-connections,disk-slow,transfer,membership"

func TestStormsAreValidPlansOfTheChosenFaults(t *testing.T) {
	for _, flag := range []string{stormFaults + ",clock", "kill", "partition:halves,pause:one", "kill:all,hold-traffic:pair"} {
		choices := choicesOf(t, flag)
		for seed := range int64(100) {
			test := stormTest(seed, []string{history.Native, ""}[seed%2])
			plan := Storm(test, choices)
			if again, err := Expand(Text(plan), 1, time.Duration(test.Time)); err != nil || Text(again) != Text(plan) || !HasStorm(plan) {
				t.Fatalf("%v in\n%s", err, Text(plan))
			}
			if Text(Storm(test, choices)) != Text(plan) {
				t.Fatalf("seed %d gives two plans", seed)
			}
			if err := Fit(plan, Setting{Test: test, Abilities: []string{AbilityReplace, AbilityMembership, AbilityLearners, AbilityTransfer}}); err != nil &&
				!slices.ContainsFunc(plan, func(f history.PlannedFault) bool { return f.Target == Grow || f.Target == "wipe" }) {
				t.Fatal(err)
			}
			for _, f := range plan {
				named := f.Lane == history.TourLane || f.Lane == history.StormLanes+"restarts" || atUnsyncedSend(f.Trigger)
				if !slices.ContainsFunc(choices, func(c Choice) bool { return c.Kind.Name == f.Kind && (named || slices.Contains(c.Targets, f.Target)) }) {
					t.Fatalf("%s was not asked for in %s", f, flag)
				}
			}
		}
	}
	if kinds := ScenarioKinds(Storms, choicesOf(t, "delay,clock")); len(kinds) > 0 {
		t.Errorf("no fault can take a leader away, but storms have %v", kinds)
	}
}

func TestAStormEndsWithAMajorityAndATour(t *testing.T) {
	lanes := make(map[string]bool)
	for seed := range int64(100) {
		var end history.Duration
		var after []string
		plan := Storm(stormTest(seed, history.Native), choicesOf(t, stormFaults))
		for _, f := range plan {
			if lanes[f.Lane] = true; f.Lane == rotationLane {
				continue // the runner waits for its end
			} else if rages(f) {
				if end = max(end, f.At+f.For); f.Trigger != nil {
					end = max(end, f.At+f.Trigger.Within+f.For)
				}
			} else if after = append(after, f.Kind+" "+f.Target); f.At < end {
				t.Fatalf("seed %d: %s begins before the storm ends at %s", seed, f, end)
			}
		}
		has := func(lane string) bool {
			return slices.ContainsFunc(plan, func(f history.PlannedFault) bool { return f.Lane == lane })
		}
		if has(history.MajorityLane) == has(history.StormLanes+"members") {
			t.Errorf("seed %d: a majority must serve unless the members change:\n%s", seed, Text(plan))
		}
		if want := []string{"transfer n1", "transfer n2", "transfer n3", "power all"}; !slices.Equal(after[len(after)-len(want):], want) {
			t.Errorf("seed %d ends with %q", seed, after)
		}
	}
	for _, l := range append(stormLanes, stormLane{name: "links"}, stormLane{name: "rotation"}, stormLane{name: "restarts"}, stormLane{name: "unsynced-n3"}) {
		if !lanes[history.StormLanes+l.name] {
			t.Errorf("no storm has the lane %s", l.name)
		}
	}
}

func TestOnlyUnmodifiedProgramsInTheSimulationRotate(t *testing.T) {
	for seed := range int64(50) {
		plan := Storm(stormTest(seed, ""), choicesOf(t, stormFaults))
		if slices.ContainsFunc(plan, func(f history.PlannedFault) bool { return f.Trigger.AtMessage() }) {
			t.Fatalf("seed %d waits for a message:\n%s", seed, Text(plan))
		}
	}
}
