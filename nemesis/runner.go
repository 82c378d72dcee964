package nemesis

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
)

// HealTime is the default time limit for healing one fault.
const HealTime = 30 * time.Second

// Recorder records what faults do. The harness owns the clock.
type Recorder interface {
	Now() time.Duration  // since the run's start
	Event(op history.Op) // an event of a nemesis lane, without index and time
	Evidence(e history.Evidence)
}

// A Runner injects and heals the faults of a plan, on real and on simulated clusters.
type Runner struct {
	Cluster  Cluster
	Record   Recorder
	Log      *slog.Logger
	HealTime time.Duration // time limit for healing one fault; 0 means HealTime
	// Rest lets the system recover. Run calls it when a fault is due and none has been in force
	// since the given time, and postpones the rest of the plan by as long as the call takes. If it
	// is nil, faults come at their planned times.
	Rest func(ctx context.Context, since time.Duration)
	// Failovers, if not nil, lets faults last until a failover. Otherwise they keep their times.
	Failovers Failovers
	// Serial postpones the plan while an exclusive fault lasts longer than planned, as it may on a
	// slow system. It is for plans that TakeTurns has returned.
	Serial bool
	// New, if set, creates each fault in place of its kind's New. The simulation uses it for faults
	// that act on its own network, clocks and disks.
	New func(p history.PlannedFault) (Fault, error)
	// Known holds the crash points of earlier runs. Faults that wait for a crash point prefer those
	// that have not been tried.
	Known history.CrashPoints
	// Branch, if not nil, changes the faults that begin from its time on. Its seed leaves out half
	// of them, and makes the random choices of the others. A sibling changes only one.
	Branch *history.Branch
	// Pausable must be set if Pause may be called.
	Pausable bool
	// Seed decides what all faults of the run have in common.
	Seed int64

	pacing    pacing
	listeners listeners
	points    tries
	requests  requests
	pause     pause
	stormEnd  time.Duration // of the plan given to Run
	inRoutine atomic.Bool   // see endRoutine
	optional  atomic.Int64  // one more than the optional faults that are left; 0 if the plan has none

	mu       sync.Mutex
	active   map[int]*activeFault
	narrowed []history.Narrowing
	lanes    int // that have been numbered
}

// activeFault is a fault that was begun, and not yet healed.
type activeFault struct {
	mu      sync.Mutex // held during Inject, Reapply and Heal of the fault
	planned history.PlannedFault
	effects []history.Effect // of its kind
	lane    int
	fault   fault.Fault
	skipped bool          // it found no target
	inVain  time.Duration // how long it has waited for a failover that did not come
	stalled time.Duration // likewise for a write on the other nodes
	tried   atomic.Int64  // when the last attempt to inject it began, after any wait for a move
	// set before the heal takes the lock: a heal may start nodes, and Restarted must not wait for
	// it
	healing   atomic.Bool
	announced atomic.Bool // faults that wait for its start know of it
}

// Run executes a plan, with its lanes in parallel and its times counted from now. It returns when
// all faults have been healed. If the context ends or a fault cannot be healed, it heals all active
// faults immediately. The error reports failed heals; failed injections are in the evidence.
func (r *Runner) Run(ctx context.Context, plan []history.PlannedFault) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	start := r.Record.Now()
	r.requests.begin()
	for _, p := range lists.Filter(plan, rages) {
		r.stormEnd = max(r.stormEnd, start+time.Duration(p.At+p.For))
	}
	names, lanes := splitLanes(plan)
	first := r.newLanes(len(names))
	if WaitsForRareCode(plan) {
		r.inRoutine.Store(true)
	}
	if n := countOptional(plan); n > 0 {
		r.optional.Store(n + 1)
	}
	return sched.Each(ctx, len(names), func(i int) error {
		waited := false // for an event, so that the lane may be late
		for _, s := range splitSeries(lanes[names[i]], first-i) {
			if p := s.faults[0]; rages(p) && r.Record.Now()-start-r.Delay() > time.Duration(p.At+p.For) {
				continue // the one before it has taken its time
			}
			if p := &s.faults[0]; waited || p.Trigger != nil {
				p.At = max(p.At, history.Duration(r.Record.Now()-start-r.Delay()))
			}
			waited = waited || s.faults[len(s.faults)-1].Trigger != nil
			optional := countOptional(s.faults) // a branch may leave some out
			err := r.runFault(ctx, s, start)
			if err = errors.Join(err, s.wait(ctx)); err != nil {
				stop()
				return err
			}
			r.optional.Add(-optional)
		}
		return nil
	})
}

// HasOptional reports whether a plan given to Run has optional faults.
func (r *Runner) HasOptional() bool { return r.optional.Load() > 0 }

// Exhausted reports whether the plan given to Run has optional faults, and all of them have been
// healed or have given up.
func (r *Runner) Exhausted() bool { return r.optional.Load() == 1 }

func countOptional(plan []history.PlannedFault) int64 {
	return int64(lists.Count(plan, func(p history.PlannedFault) bool { return p.Trigger.MayMiss() }))
}

// Hold injects all faults at once, ignoring their times, and returns when each has been attempted.
// The caller must call release to heal them, even if the context has ended. Its error reports
// failed heals.
func (r *Runner) Hold(ctx context.Context, plan []history.PlannedFault) (release func() error) {
	first := r.newLanes(len(plan))
	held := make([]*activeFault, len(plan))
	invalid := sched.Each(ctx, len(plan), func(i int) (err error) {
		held[i], err = r.begin(ctx, plan[i], first-i, r.Record.Now()+time.Duration(plan[i].For/2))
		return err
	})
	return func() error {
		return errors.Join(invalid, sched.Each(ctx, len(held), func(i int) error {
			if held[i] == nil {
				return nil
			}
			return r.heal(ctx, held[i])
		}))
	}
}

// newLanes gives numbers to n lanes: first, first-1 and so on.
func (r *Runner) newLanes(n int) (first int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	first = -1 - r.lanes
	r.lanes += n
	return first
}

func splitLanes(plan []history.PlannedFault) (names []string, lanes map[string][]history.PlannedFault) {
	lanes = make(map[string][]history.PlannedFault)
	for _, p := range plan {
		if _, seen := lanes[p.Lane]; !seen {
			names = append(names, p.Lane)
		}
		lanes[p.Lane] = append(lanes[p.Lane], p)
	}
	return names, lanes
}

// runFault injects the first fault of a series on schedule, and heals it on schedule or when the
// context ends.
func (r *Runner) runFault(ctx context.Context, s *series, start time.Duration) error {
	if p := s.faults[0]; !r.awaitTurn(ctx, p, start+time.Duration(p.At)) {
		return nil
	}
	p, kept := r.inBranch(ctx, s)
	if !kept {
		if p.Trigger == nil {
			r.endTurn(p)
		}
		return nil
	}
	if p.Trigger != nil {
		return r.runTriggered(ctx, ctx, s, func() {})
	}
	defer r.endTurn(p)
	if r.paused() {
		return nil
	}
	r.beforeInjection(ctx, s, "")
	at, length, extra := start+r.Delay()+time.Duration(p.At), time.Duration(p.For), r.extraWait(p)
	a, err := r.begin(ctx, p, s.lane, at+length/2+extra)
	if err != nil {
		return err
	}
	if (extra > 0 || p.InStorm()) && !a.skipped { // it lasts its time, however long it has waited
		at = max(at, time.Duration(a.tried.Load()))
	}
	return r.keepFirst(ctx, s, a, at+length)
}

// begin creates a fault and tries to inject it, until the latest time. It returns an error only if
// the fault is invalid. A fault whose injection failed must be healed too.
func (r *Runner) begin(ctx context.Context, p history.PlannedFault, lane int, latest time.Duration) (*activeFault, error) {
	a, err := r.create(p, lane)
	if err != nil {
		return nil, err
	}
	r.add(a)
	// the evidence has the error
	_ = r.step(a, history.StepInject, func() (history.Evidence, error) { return r.inject(ctx, a, latest) })
	return a, nil
}

// create creates a fault. It returns an error if the fault is invalid.
func (r *Runner) create(p history.PlannedFault, lane int) (*activeFault, error) {
	kind, err := Find(p.Kind)
	if err != nil {
		return nil, err
	}
	if r.New != nil {
		kind.New = r.New
	}
	made, err := kind.New(p)
	if err != nil {
		return nil, err
	}
	a := &activeFault{planned: p, effects: kind.Effects, lane: lane, fault: made}
	if own, ok := made.(fault.Reporter); ok {
		own.Report(func(step string, took time.Duration, e history.Evidence, err error) {
			r.record(a, step, r.Record.Now()-took, e, err)
		})
	}
	return a, nil
}

// inject injects a fault. If it finds no target, because other lanes hold its nodes or there is no
// leader, it retries until the latest time. It releases the lock between attempts, since a node
// that is being started waits for it.
func (r *Runner) inject(ctx context.Context, a *activeFault, latest time.Duration) (history.Evidence, error) {
	const again = 100 * time.Millisecond
	random := rand.New(rand.NewPCG(uint64(a.planned.Seed), uint64(a.planned.ID)))
	attempt := func() { a.tried.Store(int64(r.Record.Now())) }
	ctx = fault.OnPicked(fault.OnMoment(ctx, attempt), func(nodes []string) { r.announce(a, nodes) })
	for {
		sched.Lock(ctx, &a.mu)
		attempt()
		narrowing := history.Narrowing{Fault: a.planned.ID}
		e, err := a.fault.Inject(fault.WithNarrowing(r.aimed(ctx, a), &narrowing), r.Cluster, random)
		a.mu.Unlock()
		if errors.Is(err, fault.ErrNoLeader) || errors.Is(err, ErrQuorum) || errors.Is(err, ErrNoMove) {
			e, err = fault.Skip(err.Error()), nil
		}
		e = r.addSpared(a, e, &narrowing)
		if !e.Skipped || err != nil || r.Record.Now() > latest || !r.waitUntil(ctx, r.Record.Now()+again) || r.paused() {
			if a.skipped = e.Skipped; !e.Skipped && err == nil {
				r.announce(a, e.Nodes) // if it has not used Pick
				r.noteNarrowing(narrowing)
			}
			return e, err
		}
	}
}

// addSpared adds to the evidence the nodes that a fault spared to keep a quorum. A skipped fault
// releases its claims on the board.
func (r *Runner) addSpared(a *activeFault, e history.Evidence, n *history.Narrowing) history.Evidence {
	board := r.Cluster.Board()
	if nodes := board.Spared(a.planned.ID); len(nodes) > 0 {
		e.Summary += "; spared to keep a quorum: " + fault.Joined(nodes)
		n.Quorum = slices.ContainsFunc(nodes, func(node string) bool { return !slices.Contains(e.Nodes, node) })
	}
	if e.Skipped {
		board.Relieve(a.planned.ID)
	}
	return e
}

func (r *Runner) heal(ctx context.Context, a *activeFault) error {
	limit := cmp.Or(r.HealTime, HealTime)
	if slow, ok := a.fault.(fault.Slow); ok {
		limit = max(limit, slow.HealTime())
	}
	if rages(a.planned) { // the other faults may hold up a change of members
		limit += max(0, r.stormEnd-r.Record.Now())
	}
	ctx, cancel := sched.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	a.healing.Store(true)
	sched.Lock(ctx, &a.mu)
	defer a.mu.Unlock()
	err := r.step(a, history.StepHeal, func() (history.Evidence, error) { return r.untilHealed(ctx, a) })
	r.remove(a)
	if err != nil {
		return fmt.Errorf("heal fault %d (%s): %w", a.planned.ID, a.planned, err)
	}
	r.Cluster.Board().Relieve(a.planned.ID)
	return nil
}

// untilHealed retries a heal until it is verified, or the context ends.
func (r *Runner) untilHealed(ctx context.Context, a *activeFault) (history.Evidence, error) {
	const again = 200 * time.Millisecond
	for {
		e, err := a.fault.Heal(ctx, r.Cluster)
		if err == nil && (e.Proven || e.Skipped) || errors.Is(err, remote.ErrLost) || !r.waitUntil(ctx, r.Record.Now()+again) {
			return e, err
		}
	}
}

// step takes one step of a fault, and records it.
func (r *Runner) step(a *activeFault, step string, do func() (history.Evidence, error)) error {
	r.invoke(a, step)
	began := r.Record.Now()
	e, err := do()
	r.record(a, step, max(began, time.Duration(a.tried.Load())), e, err)
	return err
}

// invoke records in the history that a step begins.
func (r *Runner) invoke(a *activeFault, step string) {
	r.Record.Event(a.event(history.Invoke, map[string]any{"fault": a.planned.ID, "step": step, "target": a.planned.Target}))
}

// record records a step that has been taken, and what it showed.
func (r *Runner) record(a *activeFault, step string, began time.Duration, e history.Evidence, err error) {
	p := a.planned
	e.Fault, e.Kind, e.Step, e.Time, e.Took = p.ID, p.Kind, step, began, r.Record.Now()-began
	e.Effects, e.Class = a.effects, ClassOf(p.Kind)
	if base := BaseOf(p.Kind); base != p.Kind {
		e.Base = base
	}
	if step == history.StepInject {
		r.addNearest(a, &e)
	} else if step == history.StepHeal {
		addWait(a, &e)
	}
	e.Summary = fault.NameRoles(r.Cluster, e.Nodes, e.Summary)
	if err != nil {
		e.Error, e.Proven = err.Error(), false
		if e.Summary == "" {
			e.Summary = fmt.Sprintf("%s of %s failed", step, p.Kind)
		}
	}
	event := a.event(history.Info, map[string]any{"fault": p.ID, "step": step, "nodes": e.Nodes, "proven": e.Proven})
	event.Error = e.Error
	r.Record.Event(event)
	r.Record.Evidence(e)
	r.Log.Info("fault", "step", step, "id", p.ID, "kind", p.Kind, "target", p.Target, "nodes", e.Nodes, "proven", e.Proven, "saw", e.Summary, "error", e.Error)
}

func (a *activeFault) event(t history.Type, value map[string]any) history.Op {
	b, _ := json.Marshal(value) // of strings, numbers and lists of them
	return history.Op{Process: a.lane, Type: t, F: a.planned.Kind, Value: b}
}

// Restarted injects the active faults again that the restart of a node has undone.
func (r *Runner) Restarted(ctx context.Context, node string) {
	for _, a := range r.reappliers() {
		if a.healing.Load() {
			continue
		}
		sched.Lock(ctx, &a.mu)
		if !a.healing.Load() {
			r.reapply(ctx, a, node)
		}
		a.mu.Unlock()
	}
}

func (r *Runner) reapply(ctx context.Context, a *activeFault, node string) {
	began := r.Record.Now()
	e, hit, err := a.fault.(fault.Reapplier).Reapply(ctx, r.Cluster, node)
	if hit || err != nil {
		r.record(a, history.StepReapply, began, e, err)
	}
}

// Active returns the active faults, sorted by ID.
func (r *Runner) Active() []history.PlannedFault {
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []history.PlannedFault
	for _, a := range r.active {
		list = append(list, a.planned)
	}
	sort.Slice(list, func(a, b int) bool { return list[a].ID < list[b].ID })
	return list
}

// reappliers returns the active faults that a restart undoes.
func (r *Runner) reappliers() []*activeFault {
	r.mu.Lock()
	defer r.mu.Unlock()
	var list []*activeFault
	for _, a := range r.active {
		if _, ok := a.fault.(fault.Reapplier); ok {
			list = append(list, a)
		}
	}
	return list
}

func (r *Runner) add(a *activeFault) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.active == nil {
		r.active = make(map[int]*activeFault)
	}
	r.active[a.planned.ID] = a
}

func (r *Runner) remove(a *activeFault) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.active, a.planned.ID)
}

// waitUntil waits for a time of the run. It returns false if the context ended first.
func (r *Runner) waitUntil(ctx context.Context, t time.Duration) bool {
	return sched.Sleep(ctx, t-r.Record.Now()) && ctx.Err() == nil
}
