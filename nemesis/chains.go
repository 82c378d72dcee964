package nemesis

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/members"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
)

// Chains is a target of [Scenario], for the simulation of unmodified programs. A chain begins with
// a fault that makes the cluster react. Each further fault waits for rare code or a rare message,
// and so hits a node in the middle of its reaction to the faults before.
const Chains = "chains"

// HasChains reports whether a plan has chains: faults in their lane, some of which wait for rare
// code. Such a plan follows the rules of a generated one, even if it was written.
func HasChains(plan []history.PlannedFault) bool {
	return slices.ContainsFunc(plan, func(f history.PlannedFault) bool { return f.Lane == history.ChainLane && f.Trigger.AtRare() })
}

// Slowness returns the factor by which a test stretches the generated times of its chains or its
// storm. Its pace is the time of a failover.
func Slowness(t history.Test) float64 {
	const least = 0.1 // or the plan would be huge
	return max(least, cmp.Or(t.Pace.Fixed(), ChainPace).Seconds()/ChainPace.Seconds())
}

// ChainPace is the time of a failover that the generated times of [Chains] suit.
const ChainPace = time.Second

// chainKinds lists the kinds of fault in chains, each as often as its share says.
var chainKinds = []string{
	network.Partition.Name, network.Partition.Name, network.Partition.Name, network.Hold.Name, network.Hold.Name,
	processes.HoldThread.Name, processes.HoldThread.Name, processes.Pause.Name, processes.Kill.Name, processes.Kill.Name, disks.Power.Name,
	members.Transfer.Name, members.Transfer.Name,
}

// The times of a chain. The cluster may not notice a brief fault, and reacts to a long one.
var (
	briefFault = fault.Span{Min: ChainPace / 100, Max: ChainPace / 2}
	longFault  = fault.Span{Min: ChainPace, Max: 4 * ChainPace}
)

const (
	chainWait = 2 * ChainPace // for the next event
	// The clients of a healthy cluster show for this long which of its code is routine.
	routineTime = 3 * ChainPace
)

// A chainer generates the chains of one run.
type chainer struct {
	*rand.Rand
	all    []Choice
	takers []Choice // those that take a node away
}

// newChainer returns a chainer for those choices that suit chains. It has none unless some choice
// can take a node away.
func newChainer(r *rand.Rand, choices []Choice) chainer {
	c := chainer{Rand: r}
	for _, kind := range chainKinds {
		c.all = append(c.all, lists.Filter(choices, func(c Choice) bool {
			return c.Kind.Name == kind && (!holds(kind) || slices.Contains(c.Targets, One))
		})...)
	}
	if c.takers = lists.Filter(c.all, func(c Choice) bool { return takesNodes(c.Kind) && !holds(c.Kind.Name) }); len(c.takers) == 0 {
		c.all = nil
	}
	return c
}

// holds reports whether a kind of fault in a chain only postpones the work that it hits.
func holds(kind string) bool { return kind == network.Hold.Name || kind == processes.HoldThread.Name }

func crashes(kind string) bool { return kind == processes.Kill.Name || kind == disks.Power.Name }

// drawChains generates the faults of [Chains].
func drawChains(r *rand.Rand, length time.Duration, choices []Choice) []history.PlannedFault {
	c := newChainer(r, choices)
	// A restart clears what earlier faults have left in a node's memory, so some runs have none.
	if without := newChainer(r, lists.Filter(choices, func(c Choice) bool { return !crashes(c.Kind.Name) })); r.IntN(3) == 0 && without.all != nil {
		c = without
	}
	return c.fill(length, c.chain)
}

// fill fills a main phase with chains. A chain takes as long as its events do, and the next one
// follows at once, so their planned times are only the earliest.
func (c chainer) fill(length time.Duration, next func() []history.PlannedFault) (plan []history.PlannedFault) {
	const perFault = history.Duration(ChainPace / 2)
	for at := history.Duration(min(routineTime, length/4)); at < history.Duration(length) && c.all != nil; {
		chain := next()
		for _, f := range chain {
			f.At = at
			plan = append(plan, f)
		}
		at += max(chain[0].For+perFault, perFault*history.Duration(len(chain)))
	}
	return plan
}

// chain generates one chain. Independent choices would seldom repeat the same idea often enough,
// so most chains follow a pattern.
func (c chainer) chain() []history.PlannedFault {
	switch chain := []history.PlannedFault{c.opener()}; c.IntN(8) {
	case 0, 1:
		return c.relay(chain)
	case 2, 3, 4, 5:
		return c.interruptions(chain)
	default:
		return c.extend(chain, 2+c.IntN(4))
	}
}

// relay moves the first fault of a chain from node to node, each time in the middle of a
// transition. A majority always remains, but never the same one for long.
func (c chainer) relay(chain []history.PlannedFault) []history.PlannedFault {
	choice := lists.First(c.takers, func(c Choice) bool { return c.Kind.Name == chain[0].Kind })
	for range 3 + c.IntN(5) {
		last, f := &chain[len(chain)-1], c.link(choice)
		if f.Trigger.Within = history.Duration(3 * ChainPace); last.Trigger != nil && c.IntN(4) == 0 {
			f.Trigger.On, f.Trigger.Match, f.Trigger.Nth = last.Trigger.On, history.SameCode, last.Trigger.Nth
		}
		if slices.Contains(choice.Targets, IsolateOne) {
			f.Target, f.Args = IsolateOne, nil
		}
		last.For, last.UntilNext = history.Duration(longFault.Max), true
		chain = append(chain, f)
	}
	return chain
}

// interruptions interrupts the reaction to the first fault of a chain, and then takes the leader
// away, so that the nodes have to continue with what is left of it.
func (c chainer) interruptions(chain []history.PlannedFault) []history.PlannedFault {
	from := lists.Filter(c.all, func(c Choice) bool {
		return c.Kind.Name != network.Partition.Name && c.Kind.Name != processes.Pause.Name
	})
	if len(from) == 0 {
		from = c.all
	}
	f := c.link(c.oneOf(from))
	if chain[0].For = max(chain[0].For, c.length(longFault)); f.Kind != members.Transfer.Name {
		f.Trigger.SinceHeal = c.IntN(4) > 0
	}
	switch {
	case holds(f.Kind):
		f.For = max(c.length(longFault), c.length(longFault))
		return append(chain, f, c.overtaker(f))
	case crashes(f.Kind) && c.IntN(2) == 0:
		return append(chain, f, c.overtaker(f))
	}
	return c.add(chain, f)
}

// opener generates a fault that makes the cluster react. Most are partitions, since a node that is
// cut off continues on its own, and so has more to reconcile.
func (c chainer) opener() history.PlannedFault {
	choice := c.takers[0]
	if c.IntN(2) == 0 {
		choice = c.oneOf(c.takers)
	}
	return c.fault(choice, c.IntN(4) > 0)
}

// add adds a fault to a chain. Half of the long holds and transfers are overtaken by another.
func (c chainer) add(chain []history.PlannedFault, f history.PlannedFault) []history.PlannedFault {
	if holds(f.Kind) && f.For >= history.Duration(longFault.Min) && c.IntN(2) == 0 {
		return append(chain, f, c.overtaker(f))
	}
	if f.Kind == members.Transfer.Name && c.IntN(2) == 0 {
		return append(chain, f, following(f, c.opener(), history.Duration(fault.Between(c.Rand, 0, 3*ChainPace/2))))
	}
	return append(chain, f)
}

// extend adds n faults to a chain, of only a few kinds.
func (c chainer) extend(chain []history.PlannedFault, n int) []history.PlannedFault {
	from := make([]Choice, 1+c.IntN(3))
	for i := range from {
		from[i] = c.oneOf(c.all)
	}
	for range n {
		if last := chain[len(chain)-1]; last.For < history.Duration(longFault.Min) && c.IntN(2) == 0 { // little may follow it
			chain = append(chain, following(last, c.opener(), last.For+c.length(briefFault)))
		}
		f, last := c.link(c.oneOf(from)), &chain[len(chain)-1]
		switch n := c.IntN(4); {
		case last.For < history.Duration(longFault.Min):
		case n < 2: // it hits the catch-up
			f.Trigger.SinceHeal = true
		case n == 2: // a majority remains, but not the same one
			last.UntilNext = true
		}
		chain = c.add(chain, f)
	}
	return chain
}

// link generates a fault that waits for the reaction to the one before it.
func (c chainer) link(choice Choice) history.PlannedFault {
	f := c.fault(choice, false)
	t := history.Trigger{On: history.OnRareMessage, Then: true, Within: history.Duration(chainWait), Anyway: true}
	brief := c.IntN(5) == 0 && f.Kind != network.Partition.Name
	switch {
	case f.Kind == network.Hold.Name:
		t.Anyway, f.Args = false, map[string]string{"mode": "message"}
	case f.Kind == processes.HoldThread.Name:
		t.On, f.Args = history.OnRareCode, nil
	case crashes(f.Kind) && c.IntN(4) > 0:
		t.On, brief = history.OnRareSync, c.IntN(3) > 0
	case f.Kind == members.Transfer.Name:
		brief = true
	case c.IntN(2) == 0:
		t.On = history.OnRareCode
	}
	if f.Trigger = &t; brief {
		f.For = c.length(briefFault)
	}
	if t.On != history.OnRareCode && c.IntN(3) == 0 { // the rest of a transition may run routine code
		t.Nth = 2 + c.IntN(1+c.IntN(5))
	}
	return f
}

// overtaker generates a fault that takes the leader away while another has interrupted some work,
// so that this is out of date when it continues.
func (c chainer) overtaker(hold history.PlannedFault) history.PlannedFault {
	f := following(hold, c.fault(c.oneOf(c.takers), true), 0)
	if f.For = min(f.For, max(hold.For*2/3, history.Duration(longFault.Min))); crashes(f.Kind) {
		f.For = c.length(briefFault)
	}
	return f
}

// following returns a fault that comes some time after the start of the one before it.
func following(before, f history.PlannedFault, delay history.Duration) history.PlannedFault {
	f.Trigger = &history.Trigger{On: history.OnFault, Match: before.Kind, Then: true, Delay: delay, Within: history.Duration(chainWait)}
	return f
}

// fault generates a long fault on the leader, or on any one node. Some partitions cut only a part
// of a node's links.
func (c chainer) fault(choice Choice, leader bool) history.PlannedFault {
	var target string
	switch cuts := choice.Kind.Name == network.Partition.Name; {
	case cuts && c.IntN(4) == 0:
		target = []string{network.Bridge, network.Bridge, network.OneWay}[c.IntN(3)]
	case cuts && leader:
		target = IsolateLeader
	case cuts:
		target = IsolateOne
	case leader:
		target = Leader
	default:
		target = One
	}
	targets := choice.Targets
	if allowed := scenarioTarget(target, choice); allowed != "" {
		targets = []string{allowed}
	}
	f := choice.Kind.Draw(c.Rand, targets)
	f.Kind, f.Lane, f.Seed, f.Trigger, f.For = choice.Kind.Name, history.ChainLane, int64(c.Uint64()>>12), nil, c.length(longFault)
	return f
}

func (c chainer) oneOf(from []Choice) Choice { return from[c.IntN(len(from))] }

func (c chainer) length(s fault.Span) history.Duration {
	return history.Duration(fault.LogUniform(c.Rand, s.Min, s.Max))
}
