package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/network"
	"rift/nemesis/lossyfs"
)

// Times of a fault with a trigger.
const (
	// How long a call stays blocked for a fault that does not take effect, perhaps because it needs
	// that very thread. Kills, pauses and faults on the call itself never do, so they get as long
	// as a busy machine may need.
	blockTime     = time.Second
	busyBlockTime = 10 * time.Second
	// how long a call of a node that has just started stays blocked, until its starter releases it
	handOverTime = time.Second
	// between a skipped injection and the next wait
	rearmTime = 100 * time.Millisecond
)

// triggered is a fault that waits for an event.
type triggered struct {
	*Runner
	*activeFault
	series  *series // of which it is the first
	random  *rand.Rand
	armed   func()         // called when the fault has begun to wait, perhaps more than once
	missed  string         // why the last event could not be used
	held    []string       // nodes that it does not watch while other faults hold them
	opened  bool           // the history has the invocation of the injection
	traps   *network.Traps // of the last wait for a message
	request *network.Trap  // the last request or response that it has caught
}

// runTriggered waits for the event of a series' first fault, injects the fault, and heals it when
// its time is up or the context ends. The wait ends with waiting, which must be ctx or derived from
// it.
func (r *Runner) runTriggered(ctx, waiting context.Context, s *series, armed func()) error {
	p := s.faults[0]
	a, err := r.create(p, s.lane)
	if err != nil {
		return err
	}
	t := &triggered{Runner: r, activeFault: a, series: s, random: history.Rand(p.Seed, "nemesis/trigger"), armed: armed}
	defer t.closeTraps()
	if p.Trigger.Within > 0 {
		var cancel context.CancelFunc
		waiting, cancel = r.limitWait(waiting, *p.Trigger)
		defer cancel()
	}
	crashes := slices.Contains(a.effects, history.EffectKill) && slices.Contains(a.effects, history.EffectDown)
	if crashes || p.Trigger.Then && disks.FailsCall(p) {
		r.Cluster.Board().Urge(p.ID)
	}
	began := r.Record.Now()
	for waiting.Err() == nil {
		o, err := t.await(waiting)
		if errors.Is(err, lossyfs.ErrStageOver) {
			t.missed = "; the " + p.Trigger.Stage + " ended first"
			break
		}
		if err != nil {
			t.finish(began, history.Evidence{}, fmt.Errorf("wait %s: %w", p.Trigger, err))
			return r.heal(ctx, a)
		}
		if o != nil && t.fire(ctx, o) {
			return t.last(ctx)
		}
		if t.request != nil {
			t.request.Close()
		}
		sched.Sleep(waiting, rearmTime)
	}
	if p.Trigger.Anyway && ctx.Err() == nil {
		node := s.node
		if p.Trigger.Others {
			if others := t.watched(ctx); len(others) > 0 {
				node = others[t.random.IntN(len(others))]
			}
		}
		r.beforeInjection(ctx, s, node)
		t.open()
		r.add(a)
		r.countTurn(1)
		near := ctx
		if node != "" && !p.Trigger.AtRare() {
			near = fault.OnOccasion(ctx, fault.Occasion{Fault: p.ID, Node: node})
		}
		e, err := r.inject(near, a, r.Record.Now()+time.Duration(p.For/2))
		if !p.Trigger.SinceHeal || p.Trigger.Within > noWait {
			e.Summary = fmt.Sprintf("%s (planned %s, which did not occur in time)", e.Summary, p.Trigger)
		}
		t.finish(time.Duration(a.tried.Load()), e, err)
		return t.last(ctx)
	}
	waited := (r.Record.Now() - began).Round(time.Millisecond)
	e := fault.Skip(fmt.Sprintf("never fired: waited %s to inject %s%s", waited, p.Trigger, t.missed))
	e.Unfired = true
	t.finish(r.Record.Now(), e, nil)
	return r.heal(ctx, a)
}

// last keeps an injected fault in force for its time, and heals it.
func (t *triggered) last(ctx context.Context) error {
	defer t.endTurn(t.planned)
	return t.keepFirst(ctx, t.series, t.activeFault, time.Duration(t.tried.Load())+time.Duration(t.planned.For))
}

// fire injects the fault on an occasion. It returns false if the fault found no target, and should
// wait again.
func (t *triggered) fire(ctx context.Context, o *occasion) bool {
	defer o.unblock()
	if t.paused() {
		t.missed = "; the last time, faults were paused"
		return false
	}
	if !t.awaitNode(ctx, o) {
		t.held = append(t.held, o.Node)
		t.missed = fmt.Sprintf("; the last time, another fault held %s", o.Node)
		return false
	}
	if o.trap != nil {
		o.trap.Follow(ctx, t.Cluster)
	}
	if !sched.Sleep(ctx, time.Duration(t.planned.Trigger.Delay)) {
		return false
	}
	t.beforeInjection(ctx, t.series, o.Node)
	t.open()
	t.add(t.activeFault)
	t.countTurn(1)
	e, err := t.injectOn(ctx, o)
	if e.Skipped && err == nil {
		t.remove(t.activeFault)
		t.countTurn(-1)
		t.missed = "; the last time, it was skipped: " + e.Summary
		return false
	}
	o.unblock()
	when := o.Text
	switch trigger := t.planned.Trigger; {
	case trigger.Stall:
		when += ", with its disk stalled for " + trigger.Delay.String()
	case trigger.Delay > 0:
		when += ", plus " + trigger.Delay.String()
	}
	switch {
	case o.Passed && o.message != nil:
		when += " (the message had to pass before the fault took effect)"
	case o.Passed && o.function != nil:
		when += " (the thread had to continue before the fault took effect)"
	case o.Passed:
		when += " (the call had to continue before the fault took effect)"
	}
	if e.Summary != "" {
		when += ": " + e.Summary
	}
	e.Event, e.Summary = &o.Event, when
	if e.Proven && err == nil && o.Request != "" && o.message != nil {
		t.hitRequest(ctx, o)
	}
	if e.Proven && err == nil && o.trap != nil {
		t.points.try(o.Point, action(t.planned.Kind, len(e.Nodes), len(t.Cluster.Nodes())))
	}
	t.finish(time.Duration(t.tried.Load()), e, err)
	return true
}

// awaitNode reports whether the fault may use a blocked call. It may not if it needs the node for
// itself, and another fault holds that.
func (t *triggered) awaitNode(ctx context.Context, o *occasion) bool {
	if o.trap == nil && o.function == nil {
		return true
	}
	if o.Point.Stage != history.StageServing {
		// The node may be faster than the cluster or fault that is starting it.
		fault.Seen(ctx, func() bool { _, up := t.Cluster.Host(o.Node); return up })
		ctx, cancel := sched.WithTimeout(ctx, handOverTime)
		defer cancel()
		fault.Seen(ctx, func() bool { return t.canHit(o.Node) })
	}
	return t.canHit(o.Node) || !exclusive(t.planned) && !disks.OnCall(t.planned)
}

func (t *triggered) canHit(node string) bool {
	_, up := t.Cluster.Host(node)
	return up && t.Cluster.Board().FreeFor(node, t.planned.ID)
}

// injectOn makes one attempt to inject the fault, and limits how long that blocks a call or
// message.
func (t *triggered) injectOn(ctx context.Context, o *occasion) (history.Evidence, error) {
	if !o.blocks() {
		return t.inject(t.occasionContext(ctx, o, nil), t.activeFault, t.Record.Now()+time.Duration(t.planned.For/2))
	}
	limit := blockTime
	kills := slices.Contains(t.effects, history.EffectKill) && exclusive(t.planned)
	if kills || slices.Contains(t.effects, history.EffectPause) || disks.OnCall(t.planned) {
		limit = busyBlockTime
	}
	var inForce atomic.Bool
	defer sched.Start(ctx, func(ctx context.Context) {
		if sched.Sleep(ctx, limit) && !inForce.Load() {
			o.Passed = o.unblock()
		}
	})()
	ctx = t.occasionContext(network.WithTrap(disks.WithTrap(ctx, o.trap), o.message), o, func() {
		inForce.Store(true)
		o.unblock()
	})
	return t.inject(ctx, t.activeFault, 0)
}

func (t *triggered) occasionContext(ctx context.Context, o *occasion, unblock func()) context.Context {
	return fault.OnOccasion(ctx, fault.Occasion{Fault: t.planned.ID, Node: o.Node, Leads: o.leads, Unblock: unblock})
}

// open records the invocation of the injection, once.
func (t *triggered) open() {
	if !t.opened {
		t.opened = true
		t.invoke(t.activeFault, history.StepInject)
	}
}

// finish records the injection.
func (t *triggered) finish(began time.Duration, e history.Evidence, err error) {
	t.open()
	t.record(t.activeFault, history.StepInject, began, e, err)
}

// Arm makes faults wait for their events, ignoring their times, and returns when the first of each
// lane is waiting. It is for the first start, which no plan has a time for. The caller must call
// stop, which ends the waits and returns when the faults that have fired are healed. Its error
// reports failed heals.
func (r *Runner) Arm(ctx context.Context, plan []history.PlannedFault) (stop func() error) {
	waiting, cancel := context.WithCancel(ctx)
	names, lanes := splitLanes(plan)
	first := r.newLanes(len(names))
	errs, done := make([]error, len(names)), make([]<-chan struct{}, len(names))
	for i, name := range names {
		ready, armed := context.WithCancel(ctx)
		done[i] = sched.Go(ctx, func() {
			defer armed()
			for _, p := range lanes[name] {
				s := &series{faults: []history.PlannedFault{p}, lane: first - i}
				if errs[i] = r.runTriggered(ctx, waiting, s, armed); errs[i] != nil {
					return
				}
			}
		})
		sched.Join(ctx, ready.Done())
	}
	return func() error {
		cancel()
		for _, d := range done {
			sched.Join(ctx, d)
		}
		return errors.Join(errs...)
	}
}

// addNearest adds to the evidence of a timed kill the last file call before it. Among several nodes
// it prefers a rare call.
func (r *Runner) addNearest(a *activeFault, e *history.Evidence) {
	if e.Event != nil || !e.Proven || !slices.Contains(a.effects, history.EffectKill) || !exclusive(a.planned) {
		return
	}
	score := func(call *history.Event) time.Duration {
		if fellInto(*call, e.Time) {
			return call.Time + time.Second
		}
		return call.Time
	}
	for _, node := range e.Nodes {
		if call := disks.LastCall(r.Cluster, node, r.Record.Now); call != nil && (e.Event == nil || score(call) > score(e.Event)) {
			e.Event = call
		}
	}
}

// fellInto reports whether a fault at a time came so soon after a rare call that the node was
// probably still at the same work.
func fellInto(call history.Event, at time.Duration) bool {
	const soon = 50 * time.Millisecond
	return call.Rare && call.Lead > 0 && at-call.Time < soon
}

// noWait is the wait of a trigger that only makes its fault follow the heal of another.
const noWait = history.Duration(time.Millisecond)
