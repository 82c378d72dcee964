package pick

import (
	"math/rand/v2"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// A choice is what a style picks its faults from. Its methods return a value of --nemesis, or nil
// if the candidates do not allow the style.
type choice struct {
	candidates []string       // as --nemesis takes them; without crash points
	points     []string       // what --nemesis needs for crash points; nil if the run can have none
	sweeps     bool           // the run can have a message sweep
	failsOver  bool           // it has several nodes, and is not known to wait in vain for a failover
	seesCode   bool           // its faults can wait for rare code
	unpromised faultclass.Set // those for which the store promises nothing
	staged     []string       // the groups of scenarios that other runs have
	turn       uint64         // how many runs of the style came before
	random     *rand.Rand
}

// crashKinds lists the kinds of fault that can wait for a crash point.
var crashKinds = []string{"kill", "power", "disk-slow", "disk-error"}

// newChoice returns the choice among some candidates. If the user has named them, crash points get
// only the kinds of fault among them. disk reports whether the nodes can have a lossy disk.
func newChoice(candidates []string, named, disk bool) choice {
	c := choice{candidates: slices.DeleteFunc(slices.Clone(candidates), func(kind string) bool { return kind == nemesis.CrashPoints })}
	switch crashes := c.where(func(kind string) bool { return slices.Contains(crashKinds, nemesis.BaseOf(kind)) }); {
	case !named && len(c.candidates) < len(candidates):
		c.points = []string{nemesis.CrashPoints}
	case named && disk && len(crashes) > 0:
		c.points = append([]string{nemesis.CrashPoints}, crashes...)
	}
	return c
}

// where returns the candidates that match.
func (c choice) where(matches func(candidate string) bool) []string {
	return slices.DeleteFunc(slices.Clone(c.candidates), func(candidate string) bool { return !matches(candidate) })
}

// only returns the candidates of some kinds, and those that every swarm has.
func (c choice) only(kinds ...string) []string {
	return c.where(func(candidate string) bool {
		kind, err := nemesis.Find(kindOf(candidate))
		return slices.Contains(kinds, kindOf(candidate)) || err == nil && kind.Continual
	})
}

// kindOf returns the built-in kind of fault that a candidate is or copies, or else its name.
func kindOf(candidate string) string { return nemesis.BaseOf(nameOf(candidate)) }

// nameOf returns a candidate without its targets.
func nameOf(candidate string) string {
	kind, _, _ := strings.Cut(candidate, ":")
	return kind
}

func (c choice) admin() []string { return c.where(nemesis.Admin) }

func (c choice) all() []string { return c.candidates }

func (choice) none() []string { return []string{runspec.NoFaults} }

// promised returns the candidates that would not excuse a violation.
func (c choice) promised() []string {
	return c.where(func(candidate string) bool { return !c.unpromised.Has(nemesis.ClassOf(nameOf(candidate))) })
}

func (c choice) crashPoints() []string {
	if c.points == nil {
		return nil
	}
	return slices.Concat(c.points, c.admin())
}

func (c choice) messages() []string {
	switch {
	case !c.sweeps:
		return nil
	case !slices.Contains(c.candidates, "kill"):
		return []string{nemesis.MessageSweep + ":" + nemesis.WithoutKills}
	}
	return []string{nemesis.MessageSweep}
}

// lag adds admin operations to two of three runs, and crash points to one of those.
func (c choice) lag() []string {
	if !slices.Contains(c.candidates, "partition") || !slices.Contains(c.candidates, "pause") {
		return nil
	}
	return slices.Concat([][]string{{nemesis.Lag}, c.admin(), c.points}[:1+c.turn%3]...)
}

// bursts picks a few kinds of fault for bursts.
func (c choice) bursts() []string {
	from := slices.DeleteFunc(burstKinds.cards(), func(kind string) bool {
		return !slices.ContainsFunc(c.candidates, func(candidate string) bool { return kindOf(candidate) == kind })
	})
	if len(from) == 0 {
		return nil
	}
	picked := make([]string, 2+c.random.IntN(4))
	for i := range picked {
		picked[i] = from[c.random.IntN(len(from))]
	}
	return slices.Concat([]string{nemesis.Burst}, c.only(picked...), c.admin())
}

// scenarioGroups returns the faults of some groups of [nemesis.Scenario].
func scenarioGroups(groups ...string) func(choice) []string {
	return func(c choice) []string {
		kinds := slices.Concat(lists.Map(groups, c.kindsOf)...)
		if len(kinds) == 0 {
			return nil
		}
		return append([]string{nemesis.Scenario + ":" + strings.Join(groups, "+")}, c.only(kinds...)...)
	}
}

// scenarioGroup is like scenarioGroups, but adds admin operations to all runs after the first.
func scenarioGroup(group string) func(choice) []string {
	return func(c choice) []string {
		faults := scenarioGroups(group)(c)
		if faults == nil || c.turn == 0 {
			return faults
		}
		return append(faults, c.admin()...)
	}
}

// takeovers lists the kinds of fault that cause a failover, the most revealing first.
var takeovers = []string{"partition", "pause", "kill"}

// takeover returns the first candidate that can cause a failover by itself, or "".
func (c choice) takeover() string {
	return lists.First(takeovers, func(kind string) bool { return len(choice{candidates: c.only(kind)}.kindsOf("failovers")) > 0 })
}

// firstFailover takes the leader away until it has been replaced.
func (c choice) firstFailover() []string {
	return among(scenarioGroups("failovers"), c.takeover())(c)
}

// failovers leaves power failures out of its first run.
func (c choice) failovers() []string {
	if c.turn == 0 {
		c.candidates = c.where(func(candidate string) bool { return nemesis.ClassOf(nameOf(candidate)) != faultclass.Power })
	}
	return scenarioGroup("failovers")(c)
}

// plainFaults only cuts off, pauses and kills nodes. The cluster is healthy between these faults,
// so that even a workload's rare operations succeed in a short run.
func (c choice) plainFaults() []string {
	if c.candidates = c.only(takeovers...); c.failsOver && len(c.kindsOf("failovers")) > 0 {
		return scenarioGroups("failovers", "restarts")(c)
	}
	return scenarioGroup("restarts")(c)
}

// overlaps leaves changes of membership and admin operations out of its first run.
func (c choice) overlaps() []string {
	if c.turn == 0 {
		return among(scenarioGroup(nemesis.Overlaps), takeovers...)(c)
	}
	c.candidates = append(c.only(append([]string{"membership"}, takeovers...)...), c.admin()...)
	return scenarioGroup(nemesis.Overlaps)(c)
}

// chains needs the simulation, and a fault that takes a node away. It leaves out the faults that
// would excuse a violation, since a retry without them would seldom reach the same state.
func (c choice) chains() []string {
	if c.candidates = c.promised(); !c.seesCode {
		return nil
	}
	return scenarioGroups(nemesis.Chains)(c)
}

// kindsOf returns the kinds of fault that a group of scenarios would have.
func (c choice) kindsOf(group string) []string {
	choices, _ := nemesis.ParseChoices(c.candidates) // they are those of a test
	return nemesis.ScenarioKinds(group, choices)
}

// eachFault gives each portion of the faults a turn.
func (c choice) eachFault() []string {
	portions := c.portions()
	if len(portions) == 0 {
		return nil
	}
	return append([]string{nemesis.Scenario + ":" + nemesis.EachFault}, portions[c.turn%uint64(len(portions))]...)
}

// portions divides the candidates that no basic scenario has into as many as fit into a short run.
// Those that may keep a store from recovering come last, and those that damage files stay apart,
// since they would cast doubt on what the others find.
func (c choice) portions() (all [][]string) {
	const most = 6
	staged := slices.Concat(lists.Map(c.staged, c.kindsOf)...)
	var harmless, others, damaging []string
	for _, candidate := range c.candidates {
		switch kind, _ := nemesis.Find(kindOf(candidate)); { // it is that of a test
		case slices.Contains(staged, kind.Name), needsObjects(candidate):
		case slices.Contains(kind.Effects, history.EffectDamage):
			damaging = append(damaging, candidate)
		case kind.Harmless:
			harmless = append(harmless, candidate)
		default:
			others = append(others, candidate)
		}
	}
	for _, left := range [][]string{append(harmless, others...), damaging} {
		if count := (len(left) + most - 1) / most; count > 0 {
			all = slices.AppendSeq(all, slices.Chunk(left, (len(left)+count-1)/count))
		}
	}
	return all
}
