package crashes

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/diskmodel"
	"rift/internal/history/crashstate"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// A task is a state to try, or a setup to record.
type task struct {
	setup  int
	record *crashstate.Setup
	point  *crashstate.Point // nil: the task is to record the setup
	state  *crashstate.State
	rank   int           // lower ranks go first
	cost   time.Duration // of load; within a rank, cheaper tasks go first
}

// atStart reports whether the task is a state of a first start.
func (t task) atStart() bool { return t.point != nil && t.point.Stage == history.StageStart }

// The ranks of tasks. Each setup adds its own to those from firstRank on.
const (
	// The states that may have caused a violation go before all others. Those that take no other
	// crash come first, since that other crash may be the cause.
	servingSuspectRank = iota - 2
	suspectRank

	firstRank                   // every point once
	secondRank                  // the other crashes there, and failed syncs
	thirdRank                   // other failed calls
	lastRank                    // the states that are least likely to differ from the others
	unlikelyRank = lastRank + 2 // after those of all setups
)

// narrows reports whether the task looks for the state behind a violation.
func (t task) narrows() bool { return t.rank < firstRank }

// slow is the cost from which a task waits for the next rank.
const slow = time.Second

// tasks returns what is left to do, in order.
func (p *Planner) tasks() (all []task) {
	led, costly := false, slices.ContainsFunc(p.setups, Setup.HasPeers)
	for i := range p.setups {
		s := p.setup(i)
		record, behind := p.recordOf(s), s.rank
		if !led && len(record.Points) > 0 { // it stands in for the first setup if that has failed
			behind, led = 0, true
		}
		otherWorkload := func(other Setup) bool { return !other.requests && other.options.Workload != s.options.Workload }
		if i == 0 && s.branches() && slices.ContainsFunc(p.setups, otherWorkload) && record.FailsOften() { // that one tries the same points
			behind = lastRank
		}
		if !record.Recorded {
			all = append(all, task{setup: i, record: record, rank: behind, cost: s.quiet})
		}
		turns := s.turnsOf(record)
		for j := range record.Points {
			point := &record.Points[j]
			for k := range point.States {
				state := &point.States[k]
				t := task{i, record, point, state, behind + min(s.rankOf(point, state), turns.next(point, state)), costOf(point, state)}
				switch {
				case state.Narrowing && point.Stage == history.StageServing:
					t.rank = servingSuspectRank
				case state.Narrowing:
					t.rank = suspectRank
				case state.Retry:
					t.rank = lastRank
				case state.Outcome != crashstate.Untried:
					continue
				case costly && t.rank > firstRank && !point.Requires(k): // a cluster may not get through all
					t.rank += unlikelyRank
				case t.cost > slow:
					t.rank++
				}
				all = append(all, t)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b task) int {
		return cmp.Or(a.rank-b.rank, p.waits(a)-p.waits(b), cmp.Compare(p.usage(a), p.usage(b)), a.rarity()-b.rarity(), cmp.Compare(a.cost, b.cost))
	})
	return all
}

// turns counts the states of a setup by their kinds. A store may have hundreds of points, so the
// first state of each kind has the first rank, the second has the second, and so on.
type turns map[stateKind]int

// A stateKind is a fault in some stage. A failed call is another kind for each call.
type stateKind struct {
	fault       crashstate.Fault
	stage, call string
}

func kindOf(p *crashstate.Point, state *crashstate.State) stateKind {
	k := stateKind{fault: state.Fault, stage: p.Stage}
	if k.fault.Loss = diskmodel.Loss(state.Loss).Kind(); state.Kind == diskError {
		k.call = p.Call
	}
	return k
}

// turnsOf counts the states that have had their turns. It returns nil unless each state has a cheap
// run of its own.
func (s Setup) turnsOf(record *crashstate.Setup) turns {
	if !s.branches() || s.HasPeers() {
		return nil
	}
	t := make(turns)
	for i := range record.Points {
		for _, state := range record.Points[i].States {
			if state.Outcome != crashstate.Untried {
				t[kindOf(&record.Points[i], &state)]++
			}
		}
	}
	return t
}

// next counts a state, and returns the latest rank that it may have.
func (t turns) next(p *crashstate.Point, state *crashstate.State) int {
	if t == nil || state.Outcome != crashstate.Untried || state.Unlikely || p.Stage == history.StageStart {
		return unlikelyRank
	}
	k := kindOf(p, state)
	t[k]++
	return firstRank + t[k] - 1
}

// waits returns 1 for a task that waits for the others of its rank, and else 0. That is a further
// recording in the simulation, unless it is sure to lead to states.
func (p *Planner) waits(t task) int {
	if s := &p.setups[t.setup]; t.point == nil && s.options.Engine == history.Native && s.differs == inOptions {
		return 1
	}
	return 0
}

// usage makes the setups take turns within a rank. The nth gets an nth of the time of the first,
// unless it has a disk that can leave other states at the same points.
func (p *Planner) usage(t task) time.Duration {
	if s := &p.setups[t.setup]; s.differs == inDisk && s.branches() {
		return time.Duration(t.record.Spent) + usualQuiet
	}
	return (time.Duration(t.record.Spent) + usualQuiet) * time.Duration(t.setup+1)
}

// rarity puts the points that a node passes all the time first, since most real crashes fall there.
func (t task) rarity() int {
	if t.point != nil && t.point.Steady {
		return 0
	}
	return 1
}

// rankOf orders the states of a setup. A later occurrence of a call comes a rank after the first.
func (s Setup) rankOf(p *crashstate.Point, state *crashstate.State) int {
	if s.requests {
		return s.requestRank(state)
	}
	if state.Unlikely {
		return unlikelyRank
	}
	rank := s.faultRank(p, state.Fault)
	if state.Later {
		rank++
	}
	return min(rank, lastRank)
}

// faultRank returns the rank of a fault at the first occurrence of a point.
func (s Setup) faultRank(p *crashstate.Point, f crashstate.Fault) int {
	atSync := p.Call == lossyfs.CallSync
	if p.Stage == history.StageStart {
		return startRank(atSync, f == s.crash() || atSync && f.Kind == power)
	}
	// A kill is the opposite extreme of the first crash, and a setup with another disk exists for
	// its power failures.
	opposite := f.Kind == kill && f.Target == nemesis.One && p.Stage == history.StageServing
	switch {
	case diskmodel.Loss(f.Loss).Exact():
		return lastRank
	case f == s.crash(), opposite, s.differs == inDisk && f.Kind == power, s.branches() && !s.HasPeers() && reorders(p, f):
		return firstRank
	case f.Kind == diskError && !atSync:
		return thirdRank
	}
	return secondRank
}

// reorders reports whether a fault lets a directory change overtake earlier work, or the reverse.
// Stores commit their work with such changes, so a missing sync usually shows there.
func reorders(p *crashstate.Point, f crashstate.Fault) bool {
	return slices.Contains([]string{lossyfs.CallCreate, lossyfs.CallRename, lossyfs.CallLink, lossyfs.CallUnlink}, p.Call) &&
		slices.Contains([]diskmodel.Loss{diskmodel.Data, diskmodel.Names, diskmodel.OlderNames}, diskmodel.Loss(f.Loss))
}

// startRank ranks a state of a first start. Each takes a run of its own, so none has the first
// rank. Basic crashes at a sync come first, since most other calls find the disk still empty.
func startRank(atSync, basic bool) int {
	switch {
	case atSync && basic:
		return secondRank
	case atSync, basic:
		return thirdRank
	}
	return lastRank
}

// avoidsStarts reports whether the next run should leave the first start alone. A failure there
// ends a run before its other states, so a frequent one gets only every fourth run.
func (p *Planner) avoidsStarts() bool {
	const frequent, keepOneIn = 3, 4
	return p.record.Runs%keepOneIn != 0 && slices.ContainsFunc(slices.Collect(maps.Values(p.record.FailedStarts)), func(n int) bool { return n >= frequent })
}

// costOf estimates how much load it takes to reach a state.
func costOf(p *crashstate.Point, s *crashstate.State) time.Duration {
	const recovery, newRun = 100 * time.Millisecond, slow
	switch {
	case p.AtRequest():
		return 0
	case p.Stage == history.StageStart:
		return newRun
	case s.Early:
		return time.Duration(p.Since) + recovery
	case p.Stage == history.StageServing && len(p.Cause) > 0:
		return time.Duration(p.Wait) + timeOf(p.Cause) + recovery
	case p.Steady:
		return time.Duration(s.Nth)*time.Duration(p.Wait) + recovery
	}
	return time.Duration(p.Wait) + recovery
}

// timeOf estimates how long a series of faults waits for its first event, from its patience.
// That is twice the usual time, and about as much again for outages.
func timeOf(faults []history.PlannedFault) time.Duration {
	return time.Duration(faults[0].Trigger.Within / 4)
}
