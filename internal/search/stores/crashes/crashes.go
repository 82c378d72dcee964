// Package crashes plans the runs that try each crash state of a store once.
//
// A first run records the crash points of a [Setup]. Each point starts with one state, a power
// failure that loses everything. What that lost shows which other states differ from it. The later
// runs are ordinary plans, and find further points as they go, such as those of a recovery.
//
// In the simulation, a [Brancher] gives each state a short run of its own. Real nodes cannot
// return to a moment, so a [Planner] takes each run through many states in turn: the node crashes,
// recovers, takes more writes and crashes again, and the final reads check all of them. After a
// violation, the next runs try half as many of the same states, until one is left.
package crashes

import (
	"slices"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/history/crashstate"
	"rift/internal/search/trial/runspec"
)

// A Planner picks the runs of an enumeration on real nodes, and records their results.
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
			record.Setups = append(record.Setups, crashstate.Setup{Name: s.Name, KillsOnly: s.killsOnly})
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

// Finished reports whether no run is left.
func (p *Planner) Finished() bool { return len(p.tasks()) == 0 }

// Next returns the next run, and notes it in the record. It returns false if none is left.
func (p *Planner) Next() (Run, bool) {
	p.forget()
	tasks := p.tasks()
	if len(tasks) == 0 {
		return Run{}, false
	}
	if others := slices.DeleteFunc(slices.Clone(tasks), task.atStart); len(others) > 0 && !tasks[0].narrows() && p.avoidsStarts() {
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

// A Result is what became of a run.
type Result struct {
	Number  int
	Run     *history.Run // it has no records if the test could not run
	Verdict checker.Verdict
	Reason  string
	Failure string // the same for runs with the same violations
}

// Running reports whether the record has a run in progress.
func (p *Planner) Running() bool {
	return slices.ContainsFunc(p.record.Setups, func(s crashstate.Setup) bool { return s.Running })
}

// Interrupt records that the run in progress was stopped. Its states remain to be tried.
func (p *Planner) Interrupt() {
	p.record.Runs++
	p.forget()
}

// Learn records the result of the run in progress.
func (p *Planner) Learn(r Result) {
	defer p.Interrupt()
	at := slices.IndexFunc(p.setups, func(s Setup) bool { return p.recordOf(s).Running })
	if at < 0 {
		return
	}
	setup, record := p.setup(at), p.recordOf(p.setups[at])
	// A run that could not start counts too, or its setup would keep the turn.
	record.Spent += history.Duration(max(time.Second, r.Run.Length()) * time.Duration(setup.options.Nodes))
	if !record.Recorded {
		p.noteRecording(setup, record, r)
		return
	}
	p.credit(setup, record, r)
	p.discover(setup, record, r.Run)
}
