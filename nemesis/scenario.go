package nemesis

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/scenarios"
)

// Scenario is the name of the [Choice] that injects the other choices in short scenarios, one after
// another, such as a power failure of the followers while the leader is cut off. Its targets select
// groups of scenarios. [EachFault] injects each of the other choices alone.
const Scenario = "scenario"

// EachFault is a target of [Scenario].
const EachFault = "each"

var scenario = Kind{Name: Scenario, Targets: append(scenarios.Groups(), EachFault), Named: []string{scenarios.Idle}}

// ScenarioGroups returns the targets of [Scenario].
func ScenarioGroups() []string { return slices.Concat(scenario.Targets, scenario.Named) }

var (
	// The store serves for this long after a scenario, so that the next has something to lose.
	scenarioGap = fault.Span{Min: 500 * time.Millisecond, Max: 900 * time.Millisecond}
	// How long a fault of EachFault lasts at most.
	aloneLength = fault.Span{Min: 900 * time.Millisecond, Max: 1200 * time.Millisecond}
)

// The first round of scenarios keeps its times. Each later one is faster or slower by a factor in
// this range, since stores differ in their timeouts.
const minTempo, maxTempo = 0.25, 1.5

// drawScenarios generates the faults of Scenario, if it is among the choices. It returns them, and
// the choices that it has not used.
func drawScenarios(seed int64, length time.Duration, choices []Choice) (plan []history.PlannedFault, others []Choice) {
	at := slices.IndexFunc(choices, func(c Choice) bool { return c.Kind.Name == Scenario })
	if at < 0 {
		return nil, choices
	}
	groups := choices[at].Targets
	choices = slices.DeleteFunc(slices.Clone(choices), func(c Choice) bool { return Composite(c.Kind.Name) })
	r, last := history.Rand(seed, "nemesis/scenario"), history.Duration(length-length/32)
	start := history.Duration(min(minLength, length/8))
	for first := true; start < last; first = false {
		round := drawRound(r, groups, choices)
		if len(round) == 0 {
			break
		}
		for _, faults := range round {
			tempo := 1.0
			if !first {
				tempo = minTempo * math.Pow(maxTempo/minTempo, r.Float64())
			}
			end := start
			for _, f := range Stretch(faults, tempo) {
				if f.At += start; f.At < last {
					f.For = min(f.For, last-f.At)
					plan, end = append(plan, f), max(end, endOf(f))
				}
			}
			start = end + scenarioGap.Draw(r)
		}
	}
	return plan, nil
}

// ScenarioKinds returns the kinds of fault in those scenarios of a group that some choices allow.
func ScenarioKinds(group string, choices []Choice) (kinds []string) {
	for _, f := range slices.Concat(drawRound(history.Rand(0, ""), []string{group}, choices)...) {
		if !slices.Contains(kinds, f.Kind) {
			kinds = append(kinds, f.Kind)
		}
	}
	return kinds
}

// endOf returns when a fault of a scenario is healed. It assumes that its event comes halfway
// through its wait.
func endOf(f history.PlannedFault) history.Duration {
	if f.Trigger == nil {
		return f.At + f.For
	}
	return f.At + f.Trigger.Within/2 + f.Trigger.Delay + f.For
}

// drawRound generates each scenario of some groups that the choices allow. Their times count from
// 0. Those with a kind of fault that none before them has come first, so that a short run has every
// kind.
func drawRound(r *rand.Rand, groups []string, choices []Choice) (round [][]history.PlannedFault) {
	var all, rest [][]history.PlannedFault
	for _, s := range scenarios.Of(groups) {
		if faults, ok := drawScenario(r, s, choices); ok {
			all = append(all, faults)
		}
	}
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	if slices.Contains(groups, EachFault) {
		for _, c := range choices {
			f := c.Kind.Draw(r, c.Targets)
			f.Kind, f.Lane, f.Seed, f.For = c.Kind.Name, Scenario, int64(r.Uint64()>>12), min(f.For, aloneLength.Draw(r))
			all = append(all, []history.PlannedFault{f})
		}
	}
	seen := make(map[string]bool)
	for _, faults := range all {
		before := len(seen)
		for _, f := range faults {
			seen[f.Kind] = true
		}
		if len(seen) > before {
			round = append(round, faults)
		} else {
			rest = append(rest, faults)
		}
	}
	return append(round, rest...)
}

// drawScenario generates the faults of a scenario, or returns false if the choices rule one out. A
// fault without arguments gets random ones.
func drawScenario(r *rand.Rand, plan string, choices []Choice) ([]history.PlannedFault, bool) {
	faults, err := Expand(plan, r.Int64(), fault.MaxTime)
	if err != nil {
		panic(fmt.Sprintf("invalid scenario %q: %v", plan, err))
	}
	for i := range faults {
		f := &faults[i]
		at := slices.IndexFunc(choices, func(c Choice) bool { return c.Kind.Name == f.Kind })
		if at < 0 {
			return nil, false
		}
		c := choices[at]
		if f.Target = scenarioTarget(f.Target, c); f.Target == "" {
			return nil, false
		}
		if len(f.Args) == 0 {
			f.Args = c.Kind.Draw(r, []string{f.Target}).Args
		}
	}
	return faults, true
}

// leaderless has the target that replaces another if the leader is not known.
var leaderless = map[string]string{Leader: One, fault.Followers: Majority, IsolateLeader: IsolateOne}

// scenarioTarget returns the target that a choice allows in place of a scenario's, or "".
func scenarioTarget(target string, c Choice) string {
	allows := func(target string) bool { return slices.Contains(c.Targets, target) }
	if allows(target) || target == fault.Followers && allows(Leader) {
		return target
	}
	if other := leaderless[target]; allows(other) {
		return other
	}
	return ""
}

// Stretch returns a plan whose faults begin later and last longer by a factor.
func Stretch(plan []history.PlannedFault, factor float64) []history.PlannedFault {
	stretch := func(d history.Duration) history.Duration {
		return cmp.Or(history.Duration(time.Duration(float64(d)*factor).Round(time.Millisecond)), d)
	}
	plan = slices.Clone(plan)
	for i := range plan {
		f := &plan[i]
		if f.At, f.For = stretch(f.At), stretch(f.For); f.Trigger != nil {
			trigger := *f.Trigger
			trigger.Within, f.Trigger = stretch(trigger.Within), &trigger
		}
	}
	return plan
}

