package sim

import (
	"container/heap"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/link"
	"rift/internal/history/tape"
)

// A world holds the virtual time and the future events. Only one goroutine at a time runs in it.
type world struct {
	ctx    context.Context
	seed   int64
	branch *history.Branch // may be nil
	now    time.Duration   // time since the beginning
	agenda agenda
	count  uint64     // number of events that were planned
	ties   *rand.Rand // orders simultaneous events
	net    *network
	tape   *tape.Tape // may be nil

	tasks   []*task
	current *task  // the task that is running
	changed bool   // a task may have become ready
	cancel  func() // cancels the tasks' context
	stopped error  // why the run was canceled
}

// newWorld returns a world at its beginning. It checks the context between events.
func newWorld(ctx context.Context, t history.Test, c link.Conditions) *world {
	w := &world{ctx: ctx, seed: t.Seed, branch: t.Branch, cancel: func() {}}
	w.ties, w.net = w.rand("sim/ties"), newNetwork(w, c)
	return w
}

// rand returns one of the world's random streams.
func (w *world) rand(stream string) *rand.Rand { return w.branch.Rand(w.seed, stream, w.Now) }

// event is something that happens at a virtual time.
type event struct {
	at   time.Duration
	turn uint64 // random; simultaneous events happen in the order of turn
	seq  uint64 // if turns are equal, the event that was planned first happens first
	do   func() // nil after the event was cancelled
}

// at plans an event at a time. If the time is in the past, the event happens next.
func (w *world) at(t time.Duration, do func()) *event { return w.plan(t, w.ties.Uint64(), do) }

// observe is like after, for an event that only looks at the run. It draws no random number, so the
// run is the same without it.
func (w *world) observe(d time.Duration, do func()) *event { return w.plan(w.now+d, 0, do) }

func (w *world) plan(t time.Duration, turn uint64, do func()) *event {
	w.count++
	e := &event{at: max(t, w.now), turn: turn, seq: w.count, do: do}
	heap.Push(&w.agenda, e)
	return e
}

// after plans an event after a delay.
func (w *world) after(d time.Duration, do func()) *event { return w.at(w.now+d, do) }

// Schedule plans an event that is never canceled.
func (w *world) Schedule(d time.Duration, do func()) { w.after(d, do) }

// cancel cancels an event. It does nothing if the event is nil or has happened.
func (e *event) cancel() {
	if e != nil {
		e.do = nil
	}
}

// errDeadlock reports that tasks are waiting although no event is left.
var errDeadlock = errors.New("the simulation is deadlocked")

// until runs tasks and events until the condition holds.
func (w *world) until(holds func() bool) error {
	for w.runTasks(); !holds(); w.runTasks() {
		if err := w.ctx.Err(); err != nil && w.stopped == nil {
			w.stop(err)
			continue
		}
		if len(w.agenda) == 0 {
			return fmt.Errorf("%w at %s", errDeadlock, w.now)
		}
		e := heap.Pop(&w.agenda).(*event)
		if e.do == nil {
			continue
		}
		w.now = e.at
		e.do()
	}
	return nil
}

// agenda is a heap of events, the next one first.
type agenda []*event

func (a agenda) Len() int { return len(a) }

func (a agenda) Less(i, j int) bool {
	x, y := a[i], a[j]
	switch {
	case x.at != y.at:
		return x.at < y.at
	case x.turn != y.turn:
		return x.turn < y.turn
	}
	return x.seq < y.seq
}

func (a agenda) Swap(i, j int) { a[i], a[j] = a[j], a[i] }

// Push appends an event.
func (a *agenda) Push(x any) { *a = append(*a, x.(*event)) }

// Pop removes the last event.
func (a *agenda) Pop() any {
	last := len(*a) - 1
	e := (*a)[last]
	(*a)[last] = nil
	*a = (*a)[:last]
	return e
}
