// Package crashes plans the runs that try each crash state of a store once.
//
// A first run records the crash points of a [Setup]. Each point starts with one state, a power
// failure that loses everything. What that lost shows which other states differ from it. Every
// later run is an ordinary plan that goes through many states in turn: the node crashes, recovers,
// takes more writes and crashes again, and the final reads check all of them. The runs find further
// points as they go, such as those of a recovery. After a violation, the next runs try half as many
// of the same states, until one is left.
//
//	p := crashes.NewPlanner(setups, &record)
//	for run, ok := p.Next(); ok; run, ok = p.Next() {
//		// Run the test, and load its directory.
//		p.Learn(result)
//	}
package crashes

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/harness/runspec"
	"rift/internal/history/crashstate"
)

// A Planner picks the runs of an enumeration, and records their results.
type Planner struct {
	setups []Setup
	record *crashstate.Enumeration
}

// NewPlanner returns a planner that continues a record. The record keeps the setups that it has,
// and gets the others.
func NewPlanner(setups []Setup, record *crashstate.Enumeration) *Planner {
	p := &Planner{setups, record}
	record.Setups = slices.DeleteFunc(record.Setups, func(r crashstate.Setup) bool {
		return !r.Recorded && !slices.ContainsFunc(setups, func(s Setup) bool { return s.Name == r.Name })
	})
	for _, s := range setups {
		if p.recordOf(s) == nil {
			record.Setups = append(record.Setups, crashstate.Setup{Name: s.Name})
		}
	}
	p.dropHopeless()
	return p
}

func (p *Planner) recordOf(s Setup) *crashstate.Setup {
	if at := slices.IndexFunc(p.record.Setups, func(r crashstate.Setup) bool { return r.Name == s.Name }); at >= 0 {
		return &p.record.Setups[at]
	}
	return nil
}

// setup returns the setup at an index, with the faults that its record allows.
func (p *Planner) setup(i int) Setup {
	s := p.setups[i]
	if p.recordOf(s).KillsOnly {
		s.kinds = slices.DeleteFunc(slices.Clone(s.kinds), func(kind string) bool { return kind == power })
	}
	return s
}

// A Run is a test that has yet to start.
type Run struct {
	Options runspec.Options // with its plan, but without a seed
	States  int             // how many it tries; 0 if it records a setup
}

// A task is a state to try, or a setup to record.
type task struct {
	setup  int
	record *crashstate.Setup
	point  *crashstate.Point // nil: the task is to record the setup
	state  *crashstate.State
	rank   int           // lower ranks go first
	cost   time.Duration // of load; within a rank, cheaper tasks go first
}

// slow is the cost from which a task waits for the next rank.
const slow = time.Second

// tasks returns what is left to do, in order.
func (p *Planner) tasks() (all []task) {
	led := false
	for i := range p.setups {
		s := p.setup(i)
		record, behind := p.recordOf(s), s.rank
		if !led && len(record.Points) > 0 { // it stands in for the first setup if that has failed
			behind, led = 0, true
		}
		if !record.Recorded {
			all = append(all, task{setup: i, record: record, rank: behind, cost: s.quiet})
		}
		for j := range record.Points {
			point := &record.Points[j]
			for k := range point.States {
				state := &point.States[k]
				t := task{i, record, point, state, behind + s.rankOf(point, state), costOf(point, state)}
				switch {
				case state.Narrowing:
					t.rank = narrowingRank(point)
				case state.Retry:
					t.rank = lastRank
				case state.Outcome != crashstate.Untried:
					continue
				case t.cost > slow:
					t.rank++
				}
				all = append(all, t)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b task) int {
		return cmp.Or(a.rank-b.rank, cmp.Compare(a.usage(), b.usage()), a.rarity()-b.rarity(), cmp.Compare(a.cost, b.cost))
	})
	return all
}

// atStart reports whether the task is a state of a first start.
func (t task) atStart() bool { return t.point != nil && t.point.Stage == history.StageStart }

// usage makes the setups take turns within a rank. The nth gets an nth of the time of the first.
func (t task) usage() time.Duration {
	return (time.Duration(t.record.Spent) + usualQuiet) * time.Duration(t.setup+1)
}

// rarity puts the points that a node passes all the time first, since most real crashes fall there.
func (t task) rarity() int {
	if t.point != nil && t.point.Steady {
		return 0
	}
	return 1
}

// narrowingRank puts the states that may have caused a violation before all others. Those that take
// no other crash come first, since that other crash may be the cause.
func narrowingRank(p *crashstate.Point) int {
	if p.Stage == history.StageServing {
		return -2
	}
	return -1
}

// Narrowing reports whether the next run looks for the state behind a violation.
func (p *Planner) Narrowing() bool {
	tasks := p.tasks()
	return len(tasks) > 0 && tasks[0].rank < 0
}

// Finished reports whether no run is left.
func (p *Planner) Finished() bool { return len(p.tasks()) == 0 }

// Next returns the next run, and notes it in the record. It returns false if none is left.
func (p *Planner) Next() (Run, bool) {
	p.forget()
	tasks := p.tasks()
	if len(tasks) == 0 {
		return Run{}, false
	}
	if others := slices.DeleteFunc(slices.Clone(tasks), task.atStart); len(others) > 0 && tasks[0].rank >= 0 && p.avoidsStarts() {
		tasks = others
	}
	first := tasks[0]
	setup := p.setup(first.setup)
	first.record.Running = true
	if first.point == nil {
		return Run{Options: setup.recording(first.record.Problem == "")}, true
	}
	batch := setup.batchOf(tasks)
	return Run{Options: setup.trying(batch), States: len(batch)}, true
}

// avoidsStarts reports whether the next run should leave the first start alone. A failure there
// ends a run before its other states, so a frequent one gets only every fourth run.
func (p *Planner) avoidsStarts() bool {
	const frequent, keepOneIn = 3, 4
	return p.record.Runs%keepOneIn != 0 && slices.ContainsFunc(slices.Collect(maps.Values(p.record.FailedStarts)), func(n int) bool { return n >= frequent })
}

// forget removes the notes on the run in progress.
func (p *Planner) forget() {
	for i := range p.record.Setups {
		p.record.Setups[i].Running = false
	}
	for _, point := range p.record.Points() {
		for i := range point.States {
			point.States[i].Planned = 0
		}
	}
}

// The limits of one run. A short run keeps the store small, and a failure easy to read.
const (
	maxCost       = 8 * time.Second
	maxStates     = 30
	doubtedStates = 4 // of those that had no verdict
	// After all of its crashes together. In the simulation, an outage costs little.
	maxOutage          = 15 * time.Second
	maxSimulatedOutage = time.Minute
)

// batchOf returns the first task, and those that can share its run.
func (s Setup) batchOf(tasks []task) (batch []task) {
	first := tasks[0]
	if first.rank < 0 {
		suspects := slices.DeleteFunc(tasks, func(t task) bool { return t.rank >= 0 })
		return suspects[:(len(suspects)+1)/2]
	}
	// States that had no verdict are tried in smaller groups, and then alone.
	limit := []int{maxStates, doubtedStates, 1}[min(first.state.Doubts, 2)]
	if outage := time.Duration(first.record.Outage); outage > 0 {
		total := maxOutage
		if s.options.Engine == history.Native {
			total = maxSimulatedOutage
			if s.options.Nodes > 1 { // a store with long timeouts tends to be expensive to restart
				outage = max(outage, s.options.OpTimeout)
			}
		}
		limit = min(limit, max(1, int(total/outage)))
	}
	var cost time.Duration
	var start, early bool
	for _, t := range tasks {
		switch atStart := t.atStart(); {
		case t.setup != first.setup, t.point == nil:
		case len(batch) >= limit && (!atStart || limit <= doubtedStates): // a run has only one first start, so it should use that
		case t.state.Doubts != first.state.Doubts:
		// A node may refuse to start after a failed call, which would hide a failed recovery.
		case failsCall(t.point, t.state) != failsCall(first.point, first.state):
		case atStart && !start:
			batch, start = append(batch, t), true
		case atStart, t.rank > first.rank+1, t.point.Admin != first.point.Admin:
		case len(batch) > 0 && cost+t.cost > maxCost:
		case !t.state.Early || !early:
			batch, cost, early = append(batch, t), cost+t.cost, early || t.state.Early
		}
	}
	return batch
}
