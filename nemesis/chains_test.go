package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
)

func choicesOf(t *testing.T, flag string) []Choice {
	t.Helper()
	choices, err := ParseChoices(strings.Split(flag, ","))
	if err != nil {
		t.Fatal(err)
	}
	return choices
}

// checkChains checks that a plan has only the faults of some choices, and can be read as text.
func checkChains(t *testing.T, plan []history.PlannedFault, choices []Choice) {
	t.Helper()
	if again, err := Expand(Text(plan), 1, time.Hour); err != nil || Text(again) != Text(plan) || !HasChains(plan) {
		t.Fatalf("%v in\n%s", err, Text(plan))
	}
	for _, f := range plan {
		if !slices.ContainsFunc(choices, func(c Choice) bool { return c.Kind.Name == f.Kind && slices.Contains(c.Targets, f.Target) }) {
			t.Fatalf("%s was not asked for", f)
		}
	}
}

func TestChainsAreValidPlansOfTheChosenFaults(t *testing.T) {
	for _, flag := range []string{
		"partition,kill,power,pause,hold-thread,hold-traffic,transfer,clock", "kill", "partition:halves,pause:one", "kill:all,hold-traffic:pair",
	} {
		choices := choicesOf(t, "scenario:chains,"+flag)
		for seed := range int64(20) {
			checkChains(t, Stretch(Schedule(seed, time.Minute, choices), 0.3+float64(seed)/7), choices)
		}
	}
	if kinds := ScenarioKinds(Chains, choicesOf(t, "hold-thread,clock")); len(kinds) > 0 {
		t.Errorf("no fault can begin a chain, but chains have %v", kinds)
	}
}

// ranChains returns two chains, and the evidence of a run in which a fault began every second and
// lasted for 1.5 s.
func ranChains(t *testing.T) (plan []history.PlannedFault, evidence []history.Evidence) {
	t.Helper()
	plan, err := Expand(`
		lane chain at 1s kill one for 1s
		lane chain at 2s partition isolate-leader for 4s until next
		then on rare-message nth 2 within 2s hold-traffic one mode=message for 1s
		then on rare-sync since heal latest 2s kill one for 1s`, 1, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range plan {
		e := history.Evidence{Fault: f.ID, Step: history.StepInject, Time: time.Duration(f.ID) * time.Second, Nodes: []string{"n2"}, Proven: true}
		if f.Trigger != nil {
			e.Event = &history.Event{Node: "n2", Time: e.Time, Code: "vote+0x1f"}
		}
		evidence = append(evidence, e, history.Evidence{Fault: f.ID, Step: history.StepHeal, Time: e.Time + 1500*time.Millisecond})
	}
	return plan, evidence
}

func TestAChainIsRepeatedByItsCodeAndNotByItsNodes(t *testing.T) {
	plan, evidence := ranChains(t)
	chain, healed := ChainUntil(plan, evidence, 3500*time.Millisecond)
	const want = "lane chain at 0s partition isolate-leader for 4s until next\n" +
		"lane chain at 0s then on rare-message:vote+0x1f nth 2 within 2s hold-traffic one mode=message for 1s\n"
	if Text(chain) != want || healed || plan[2].Trigger.Match != "" {
		t.Errorf("healed is %t, and the chain is\n%s", healed, Text(chain))
	}
	if whole, healed := ChainUntil(plan, evidence, time.Minute); len(whole) != 3 || !healed {
		t.Errorf("at the end, healed is %t, and the chain is\n%s", healed, Text(whole))
	}
	for flag, allowed := range map[string]bool{"partition,hold-traffic,kill": true, "partition,kill": false} {
		choices := choicesOf(t, flag)
		aimed := AimedChains(history.Rand(1, ""), time.Minute, choices, func() Aim { return Aim{Chain: slices.Clone(chain), Code: "install"} })
		if checkChains(t, aimed, choices); strings.Contains(Text(aimed), ":install") != allowed {
			t.Errorf("with %s:\n%s", flag, Text(aimed))
		}
	}
}

func TestTheFaultsOfAChainOverlapInThePlanThatRan(t *testing.T) {
	plan, evidence := ranChains(t)
	ran, err := Expand(Ran(plan, evidence, 0), 1, time.Minute)
	if err != nil || len(ran) != 4 {
		t.Fatalf("%v in\n%s", err, Ran(plan, evidence, 0))
	}
	if held := ran[2].Trigger; ran[1].At != history.Duration(2*time.Second) || held.Then || held.Node != "n2" || held.Nth != 2 {
		t.Errorf("got\n%s", Text(ran))
	}
}

func TestInvalidChains(t *testing.T) {
	for text, want := range map[string]string{
		"on rare-code since heal kill one for 1s":           `needs "then"`,
		"then on rare-code since start kill one for 1s":     "must be heal",
		"on rare-code nth 2 kill one for 1s":                `use "on function"`,
		"on rare-sync hold-traffic one mode=message for 1s": "needs a message",
		"at 1s partition isolate-one for 1s until tomorrow": "failover or next",
	} {
		if _, err := Expand(text, 1, time.Minute); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}
