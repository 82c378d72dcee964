package provoke

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/nemesis"
)

// A Plan describes the faults of one run.
type Plan struct {
	Store
	Work  Work
	Hit   Hit
	Known *Knowledge
	// Bulk means that the clients write in bulk, as they must if the store keeps a long log.
	Bulk bool
	// Turn counts the earlier runs with this work and hit. It picks the fault that provokes.
	Turn int
}

// A span is a range of times.
type span struct{ min, max time.Duration }

// pick returns a random time. Each order of magnitude is equally likely.
func (s span) pick(r *rand.Rand) history.Duration {
	d := float64(s.min) * math.Pow(float64(s.max)/float64(s.min), r.Float64())
	return history.Duration(time.Duration(d).Round(time.Millisecond))
}

var (
	// The store serves for this long between two repetitions, so that it has something to lose.
	gap = span{300 * time.Millisecond, time.Second}
	// While a crash blocks one thread for this long, the others get ahead of it.
	headStart = span{2 * time.Millisecond, 200 * time.Millisecond}
	// lengths has those of the faults that provoke each activity.
	lengths = map[Activity]span{
		Admin: {10 * time.Millisecond, 20 * time.Millisecond}, Restart: {50 * time.Millisecond, 2 * time.Second},
		Failover: {time.Second, 3 * time.Second}, CatchUp: {2 * time.Second, 3 * time.Second}, Membership: {3 * time.Second, 6 * time.Second},
		Stall: {2 * time.Second, 5 * time.Second}, Cancel: {5 * time.Millisecond, 10 * time.Millisecond},
	}
)

const (
	// The healthy cluster shows for this long which code and file calls are routine.
	warmUp = history.Duration(1500 * time.Millisecond)
	// workTime is how long a hit waits for its point.
	workTime = history.Duration(1500 * time.Millisecond)
)

// Generate returns as many repetitions as begin within some time, and how long they take.
func (p Plan) Generate(r *rand.Rand, limit time.Duration) (faults []history.PlannedFault, length time.Duration) {
	g := generator{Plan: p, Rand: r}
	at, gap := min(warmUp, history.Duration(limit/4)), gap
	if p.Work.Activity == Cancel && p.Hit.Name == "" { // the store needs no time to recover
		gap = brief
	}
	for ; at < history.Duration(limit); at += gap.pick(r) {
		repetition, took := g.repetition()
		for _, f := range repetition {
			f.At += at
			faults = append(faults, f)
		}
		at += took
	}
	return faults, time.Duration(at)
}

// A generator generates the repetitions of a plan.
type generator struct {
	Plan
	*rand.Rand
	left history.CrashPoints // the work's file calls that have yet to get their turn
}

// repetition returns the faults that provoke and hit the work once, and their usual duration.
func (g *generator) repetition() (faults []history.PlannedFault, took history.Duration) {
	node := g.anyNode()
	if g.Work.Activity != Serving {
		f := g.provocation(g.Work, node)
		if faults, took = append(faults, f), f.For; f.Target != node { // any node may do the work
			node = nemesis.One
		}
	}
	if g.Work.Activity == CatchUp {
		took += 2 * workTime
	} else if g.Work.Activity == Stall {
		took += workTime
	}
	if g.Hit.Name != "" {
		f := g.hit(node)
		if g.Work.Activity != Restart { // the work may begin or continue long after its cause
			f.Trigger.Within += min(took, 2*workTime)
		}
		faults, took = append(faults, f), took+f.For
	}
	if restart := g.kind(kill); (g.Hit.at == beforeChange || g.Hit.at == inCode) && restart.Name != "" && g.IntN(2) == 0 {
		// What the hit has done to the files shows only if a restart comes before they are
		// rewritten.
		if !g.KeepsQuorum {
			node = nemesis.All
		}
		f := g.fault(g.Rand, restart, node)
		f.At, f.For = took+gap.pick(g.Rand), brief.pick(g.Rand)
		faults, took = append(faults, f), f.At+f.For
	}
	if cut := g.kind(cut); g.Work.Activity == CatchUp && g.Hit.Name == "" && g.FailsOver && !g.Bulk && cut.Name != "" {
		// Clients may notice what the node has missed only once it leads.
		f := g.provocation(Work{Activity: Failover, kinds: []nemesis.Kind{cut}}, node)
		f.At = took - workTime
		faults, took = append(faults, f), max(took, f.At+f.For)
	}
	return faults, took
}

// anyNode returns the target for a random node.
func (g *generator) anyNode() string {
	if g.HasRoles { // faults and operations may not apply to all
		return nemesis.One
	}
	return fmt.Sprint("n", 1+g.IntN(g.Nodes))
}

// provocation returns the fault that provokes some work, on a node if that is where it happens.
func (g *generator) provocation(w Work, node string) history.PlannedFault {
	kind, target := w.kinds[g.Turn%len(w.kinds)], cmp.Or(w.target, node)
	switch {
	case w.Activity == Failover, w.Activity == Stall:
		target = nemesis.Leader
	case w.Activity == Membership && w.target == "":
		targets := g.targetsOf(kind)
		target = targets[g.IntN(len(targets))]
	case w.Activity == Admin && !slices.Contains(kind.Targets, nemesis.One):
		target = kind.Targets[0]
	}
	f := g.fault(g.Rand, kind, target)
	if w.Activity == Stall {
		f.Args = map[string]string{"mode": "stall"}
	} else if w.Activity == Cancel {
		f.Args = map[string]string{"mode": "reset"}
	}
	f.For, f.UntilFailover = lengths[w.Activity].pick(g.Rand)*history.Duration(g.Known.effort(w, g.Bulk)), w.Activity == Failover
	return f
}

// fault returns a fault with random arguments. If the leader is not known, one node stands in.
func (s Store) fault(r *rand.Rand, kind nemesis.Kind, target string) history.PlannedFault {
	targets := map[string]string{nemesis.One: nemesis.One, nemesis.Leader: nemesis.Leader}
	if kind.Base == cut {
		targets = map[string]string{nemesis.One: nemesis.IsolateOne, nemesis.Leader: nemesis.IsolateLeader}
	}
	if target == nemesis.Leader && !s.CanAim(kind.Name, targets[target]) {
		target = nemesis.One
	}
	f := kind.Draw(r, []string{cmp.Or(targets[target], target)})
	f.Kind, f.Lane = kind.Name, history.ProvokeLane
	return f
}

// hit returns the fault that hits the work of a node.
func (g *generator) hit(node string) history.PlannedFault {
	t, target := g.point(), node
	crashes := g.Hit.Crashes() && !g.Hit.FailsDisk()
	switch {
	case g.Nodes == 1:
	case crashes && !g.KeepsQuorum && g.IntN(3) == 0: // no peer can then repair the node
		if target = nemesis.All; node != nemesis.One {
			t.Node = node
		}
	case g.Work.Activity == Serving && g.IntN(3) > 0:
		target = nemesis.Leader
	case t.AtRare(): // the other nodes take part in the work too
		target = nemesis.One
	}
	if crashes && t.AtCall() && g.IntN(2) == 0 {
		t.Delay, t.Stall = headStart.pick(g.Rand), g.IntN(2) == 0
	}
	t.Then, t.SinceHeal, t.Within = g.Work.Activity != Serving, g.Work.followsHeal(), workTime
	t.Anyway = g.Hit.at == anyEvent || g.Hit.at == inCode
	f := g.fault(g.Rand, g.Hit.kind, target)
	if f.Trigger, f.For = &t, g.Hit.length.pick(g.Rand); g.Hit.args != nil {
		f.Args = g.Hit.args
	}
	return f
}

// point returns the trigger for the next hit. Each of the work's own file calls gets a turn before
// any gets another. Some hits go to its rare code, or to the routine calls that it makes too.
func (g *generator) point() history.Trigger {
	const fewMessages = 6
	own, routine := g.Hit.usable(g.Known.Calls(g.Work)), g.Hit.usable(g.Known.Routine)
	if !g.HasDisk {
		own, routine = nil, nil
	}
	onlyCalls, reacts := g.Hit.at == beforeChange || g.Hit.at == beforeRead, g.SeesCode && g.Work.Activity != Serving
	oneIn := 4
	if g.Work.Activity == Serving { // its rare calls may not come in time, since nothing provokes them
		oneIn = 2
	}
	switch {
	case len(own) > 0 && (g.IntN(oneIn) > 0 || onlyCalls && len(routine) == 0):
		if len(g.left) == 0 {
			shuffled := lists.Map(g.Perm(len(own)), func(i int) history.PointCount { return own[i] })
			g.left = lists.InTurns(shuffled, func(p history.PointCount) string { return p.Call })
		}
		next := g.left[0]
		g.left = g.left[1:]
		return g.atCall(next)
	case len(routine) > 0 && (onlyCalls || g.IntN(2) == 0):
		return g.atCall(g.frequent(routine))
	case g.Hit.at == atMessage && reacts:
		return history.Trigger{On: history.OnRareMessage}
	case g.Hit.at == inCode || reacts:
		return history.Trigger{On: history.OnRareCode}
	}
	t := history.Trigger{On: []string{history.OnSend, history.OnReceive}[g.IntN(2)], Nth: 1 + g.IntN(fewMessages)}
	if g.Nodes == 1 {
		t.Peer = nemesis.Clients
	}
	return t
}

// frequent picks one of some file calls, with a chance in proportion to how often it is made.
func (g *generator) frequent(calls history.CrashPoints) (picked history.PointCount) {
	total := 0
	for _, p := range calls {
		count := max(1, p.Count)
		if total += count; g.IntN(total) < count {
			picked = p
		}
	}
	return picked
}

// atCall returns the trigger for a file call, or for one of the next few like it.
func (g *generator) atCall(p history.PointCount) history.Trigger {
	const most = 16
	t := history.Trigger{On: p.When, Call: p.Call, Match: nemesis.Literal(p.Path)}
	if nth := int(math.Pow(float64(1+min(p.Burst, most)), g.Float64())); nth > 1 && g.IntN(2) == 0 {
		t.Nth = nth
	}
	return t
}
