package nemesis

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/members"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
)

// Storms is a target of [Scenario]. Its faults are those of [Storm].
const Storms = "storms"

// HasStorm reports whether a plan has faults in the lanes of a storm. Such a plan follows the rules
// of a generated one, even if it was written.
func HasStorm(plan []history.PlannedFault) bool {
	return slices.ContainsFunc(plan, history.PlannedFault.InStorm)
}

// rages reports whether a fault belongs to a storm itself, and not to what follows it.
func rages(f history.PlannedFault) bool {
	return f.InStorm() && f.Lane != history.MajorityLane && f.Lane != history.TourLane
}

// A span is a range of times, in failovers. Each order of magnitude in it is equally likely.
type span struct{ min, max float64 }

// A stormLane is a series of faults in a storm.
type stormLane struct {
	name        string
	kinds       []Kind  // it picks among those that the test has
	chance      float64 // that a storm has the lane
	length, gap span
	// aim sets a fault's target, arguments and trigger. If it is nil, the kind picks them.
	aim func(storm, *history.PlannedFault)
}

// stormLanes lists the lanes of a storm. Most storms have only a few, since one kind of fault can
// hide what another shows: a restart, for example, clears what an election has left in memory.
var stormLanes = []stormLane{
	{"cuts", []Kind{network.Partition}, 1, span{0.7, 3}, span{0.01, 1.5}, storm.cut},
	{"crashes", []Kind{processes.Kill, disks.Power, disks.Power}, 0.5, span{0.002, 1}, span{0.5, 4}, storm.crash},
	{"resets", []Kind{network.Close}, 0.4, span{0.01, 0.02}, span{0.5, 4}, storm.reset},
	{"late", []Kind{network.Hold}, 0.35, span{0.2, 3}, span{1, 5}, storm.hold},
	{"pauses", []Kind{processes.Pause}, 0.2, span{0.2, 2.5}, span{1, 5}, storm.leaderOrOne},
	{"disks", []Kind{disks.Slow}, 0.3, span{1, 5}, span{0.5, 4}, storm.slowSync},
	{"transfers", []Kind{members.Transfer}, 0.35, span{0.1, 0.5}, span{0.5, 4}, nil},
	{"members", []Kind{members.Change}, 0.35, span{1, 4}, span{0.5, 3}, storm.change},
}

// Further numbers of a storm, with times in failovers.
var (
	// A slow link widens each race of an election, and keeps several messages in flight.
	slowLinkChance, linkDelay = 0.85, span{0.005, 0.15}
	// Each node has a lane in which it loses power as it sends a message ahead of its sync.
	unsyncedLane = stormLane{"unsynced-", []Kind{disks.Power}, 0.4, span{0.002, 0.5}, span{2, 8}, nil}
	// How long a fault waits for its event, and how long each step after the storm lasts.
	eventWait, tourStep = 4.0, 0.4
)

// A storm generates the faults of one run.
type storm struct {
	*rand.Rand
	pace    time.Duration // of a failover
	choices []Choice
	nodes   []string // empty if faults must not name any
	native  bool     // its nodes are unmodified programs in the simulation
}

// Storm generates the faults of a test that overlap and never wait for a recovery, so that
// elections overlap too. The test's pace is the time of a failover. The faults that follow bring
// hidden damage to the clients: a majority must serve alone, each node leads, and all restart. The
// result depends only on the arguments.
func Storm(t history.Test, choices []Choice) []history.PlannedFault {
	choices, copies := withBases(choices)
	return copies.apply(numbered(drawStorm(t, choices)))
}

func drawStorm(t history.Test, choices []Choice) (plan []history.PlannedFault) {
	s := storm{
		Rand: history.Rand(t.Seed, "nemesis/storm"), pace: time.Duration(Slowness(t) * float64(ChainPace)), choices: choices,
		native: t.Engine == history.Native,
	}
	for i := 0; i < t.Nodes && len(t.Roles) == 0; i++ {
		s.nodes = append(s.nodes, fmt.Sprint("n", i+1))
	}
	rotor, rotates := s.pickRotor()
	lanes := s.pickLanes(rotor, rotates)
	changesMembers := slices.ContainsFunc(lanes, func(l stormLane) bool { return l.kinds[0].Name == members.Change.Name })
	// A new voter may not know of its vote yet, so a majority need not serve after a change.
	after := s.aftermath(t.Nodes, !changesMembers && len(s.nodes) > SmallCluster)
	step := min(s.failovers(tourStep), t.Time/history.Duration(2*len(after)+2))
	from, to := min(s.failovers(0.5), t.Time/8), t.Time-step*history.Duration(len(after)+1)
	if f, ok := s.fault(network.Delay, All); ok && s.Float64() < slowLinkChance && t.Nodes > 1 {
		delay := s.pick(linkDelay)
		f.Lane, f.For, f.Args = history.StormLanes+"links", to, map[string]string{"delay": delay.String(), "jitter": (delay / 2).String()}
		plan = append(plan, f)
	}
	if rotates {
		plan = append(plan, s.rotate(rotor, from, to)...)
	}
	// A cluster that never commits anything has nothing to lose. So each further lane lengthens the
	// gaps in all of them.
	calm := max(1, float64(len(lanes))/4) * (1 + s.Float64())
	for _, l := range lanes {
		l.gap = span{calm * l.gap.min, calm * l.gap.max}
		plan = append(plan, s.fill(l, from, to)...)
	}
	for i, f := range after {
		f.At, f.For = to+step*history.Duration(i), step/4
		plan = append(plan, f)
	}
	return plan
}

// stormKinds returns the kinds of fault that storms have among some choices. It returns none if no
// choice can take a leader away.
func stormKinds(choices []Choice) (kinds []string) {
	s := storm{choices: choices}
	if len(s.available(takers)) == 0 {
		return nil
	}
	all := []Kind{network.Delay}
	for _, l := range stormLanes {
		all = append(all, l.kinds...)
	}
	return lists.AddOnce(nil, lists.Map(s.available(all), func(k Kind) string { return k.Name })...)
}

// takers lists the kinds of fault that take a leader away, the most revealing first.
var takers = []Kind{network.Partition, processes.Pause, processes.Kill, disks.Power}

// pickLanes returns the lanes of a storm, with only the kinds of fault that it can have. A rotation
// takes the place of the first. It needs the nodes that it has left, so it has fewer others.
func (s storm) pickLanes(r rotor, rotates bool) (lanes []stormLane) {
	first, share := stormLanes[0], 1.0
	if first.kinds = s.available(first.kinds); rotates {
		first, share = s.restarts(r), 0.3
	} else if len(first.kinds) == 0 { // it causes most elections
		first.kinds, first.aim = s.available(takers), storm.leaderOrOne
	}
	if s.Float64() < first.chance && len(first.kinds) > 0 {
		lanes = append(lanes, first)
	}
	for _, l := range stormLanes[1:] {
		if l.kinds = s.available(l.kinds); s.Float64() < share*l.chance && len(l.kinds) > 0 {
			lanes = append(lanes, l)
		}
	}
	if _, ok := s.fault(disks.Power, One); !ok || !s.native || len(s.nodes) < 2 || s.Float64() >= share*unsyncedLane.chance {
		return lanes
	}
	for _, node := range s.nodes {
		l := unsyncedLane
		l.name, l.aim = l.name+node, func(s storm, f *history.PlannedFault) {
			f.Target, f.Args = node, map[string]string{"loss": "all"}
			f.Trigger = &history.Trigger{On: history.OnUnsyncedSend, Nth: s.IntN(3), Within: s.failovers(eventWait)}
		}
		lanes = append(lanes, l)
	}
	return lanes
}

// fill generates the faults of a lane between two times.
func (s storm) fill(l stormLane, from, to history.Duration) (faults []history.PlannedFault) {
	for at := from + s.pick(span{l.gap.min / 2, l.gap.max / 2}); at < to; {
		c, _ := s.choice(l.kinds[s.IntN(len(l.kinds))])
		f := s.from(c, c.Targets)
		if l.aim != nil {
			l.aim(s, &f)
		}
		f.Lane, f.At, f.For = history.StormLanes+l.name, at, min(s.pick(l.length), to-at)
		if at += f.For + s.pick(l.gap); f.Trigger != nil { // the faults that are due during its wait are left out
			if f.Trigger.Within = min(f.Trigger.Within, to-f.At-f.For); f.Trigger.Within <= 0 {
				break
			}
		}
		faults = append(faults, f)
	}
	return faults
}

// aftermath generates the faults that follow a storm, without their times.
func (s storm) aftermath(nodes int, majority bool) (faults []history.PlannedFault) {
	add := func(lane string, k Kind, target string) bool {
		f, ok := s.fault(k, target)
		if f.Lane = lane; ok {
			faults = append(faults, f)
		}
		return ok
	}
	if majority {
		_ = add(history.MajorityLane, processes.Kill, s.oneOf(Leader, One)) || add(history.MajorityLane, network.Partition, IsolateOne)
	}
	for i := range min(nodes, 5) {
		if len(s.nodes) > 1 && add(history.TourLane, members.Transfer, One) {
			faults[len(faults)-1].Target = s.nodes[i]
		} else if i > 0 && add(history.TourLane, processes.Kill, Leader) {
			faults[len(faults)-1].UntilFailover = true
		}
	}
	_ = add(history.TourLane, disks.Power, All) || add(history.TourLane, processes.Kill, All)
	return faults
}

// cut isolates the leader or another node, or cuts a few links in one direction.
func (s storm) cut(f *history.PlannedFault) {
	s.retarget(f, s.oneOf(IsolateLeader, IsolateLeader, IsolateLeader, IsolateOne, IsolateOne, network.Bridge, network.OneWay))
	if c, _ := s.choice(network.Partition); len(s.nodes) > 1 && slices.Contains(c.Targets, network.OneWay) && s.IntN(6) == 0 {
		var links []string
		for range 1 + s.IntN(len(s.nodes)) {
			ends := s.Perm(len(s.nodes))
			links = lists.AddOnce(links, s.nodes[ends[0]]+">"+s.nodes[ends[1]])
		}
		f.Target, f.Args = network.Links, map[string]string{"links": strings.Join(links, " ")}
	}
}

// crash mostly hits one node. Half of the crashes wait for a file call.
func (s storm) crash(f *history.PlannedFault) {
	s.retarget(f, s.oneOf(One, One, One, One, Leader, Majority, All))
	if _, hasDisk := s.choice(disks.Power); !hasDisk || f.Target == Leader || s.IntN(2) == 0 {
		return
	}
	f.Trigger = &history.Trigger{On: history.OnBefore, Call: "sync", Nth: s.IntN(4), Within: s.failovers(eventWait / 4), Anyway: true}
	if s.IntN(2) == 0 {
		f.Trigger = &history.Trigger{On: history.OnPoint, Stage: history.StageServing, Within: s.failovers(eventWait / 2), Anyway: true}
	}
}

func (s storm) reset(f *history.PlannedFault) {
	s.retarget(f, s.oneOf(One, Leader, All))
	f.Args = map[string]string{"mode": "reset"}
}

func (s storm) hold(f *history.PlannedFault) {
	if s.leaderOrOne(f); f.Target == Leader || f.Target == One {
		f.Args = map[string]string{"direction": s.oneOf("incoming", "outgoing")}
	}
}

func (s storm) leaderOrOne(f *history.PlannedFault) { s.retarget(f, s.oneOf(Leader, One)) }

func (s storm) slowSync(f *history.PlannedFault) {
	s.retarget(f, s.oneOf(One, Majority, All))
	f.Args = map[string]string{"mode": "fsync", "delay": s.pick(span{0.01, 0.2}).String()}
}

// change picks a change of members that takes a moment. Half of them leave a learner for a while.
func (s storm) change(f *history.PlannedFault) {
	s.retarget(f, s.oneOf(members.Promote, members.Promote, members.Demote, members.Shrink, members.Grow, members.Expel))
}

// retarget gives a fault another target if the test allows that, with arguments that suit it.
func (s storm) retarget(f *history.PlannedFault, target string) {
	if aimed, ok := s.fault(Kind{Name: f.Kind}, target); ok {
		*f = aimed
	}
}

// fault generates a fault with a target, and reports whether the test allows it.
func (s storm) fault(k Kind, target string) (history.PlannedFault, bool) {
	c, ok := s.choice(k)
	if target = scenarioTarget(target, c); !ok || target == "" {
		return history.PlannedFault{}, false
	}
	return s.from(c, []string{target}), true
}

// from generates a fault of a choice, with one of some targets.
func (s storm) from(c Choice, targets []string) history.PlannedFault {
	f := c.Kind.Draw(s.Rand, targets)
	if f.Kind, f.Seed = c.Kind.Name, int64(s.Uint64()>>12); f.Trigger != nil { // its arguments may need the trigger
		f.Trigger, f.Args = nil, nil
	}
	return f
}

func (s storm) choice(k Kind) (Choice, bool) {
	return lists.Find(s.choices, func(c Choice) bool { return c.Kind.Name == k.Name })
}

// available returns those of some kinds that the test has.
func (s storm) available(kinds []Kind) []Kind {
	return lists.Filter(kinds, func(k Kind) bool { _, ok := s.choice(k); return ok })
}

func (s storm) oneOf(values ...string) string { return values[s.IntN(len(values))] }

// failovers returns the time of n failovers.
func (s storm) failovers(n float64) history.Duration {
	return history.Duration(max(time.Millisecond, time.Duration(n*float64(s.pace)).Round(time.Millisecond)))
}

func (s storm) pick(from span) history.Duration {
	return s.failovers(from.min * math.Pow(from.max/from.min, s.Float64()))
}
