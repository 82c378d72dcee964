package harness

import (
	"context"
	"sync/atomic"
	"time"

	"rift/harness/gen"
	"rift/harness/history"
	"rift/harness/internal/sparetime"
	"rift/internal/base/sched"
	"rift/nemesis"
)

const (
	// maxOutage is how long a system may have been unhealthy when the next fault hits it without
	// waiting. Faults during a recovery find bugs, but a system that never recovers proves nothing.
	maxOutage = 5 * time.Second
	// serveTime is how long a system that was waited for serves before the next fault.
	serveTime, scenarioServeTime = time.Second, 300 * time.Millisecond
	// minRestBudget is the least time that a run may spend waiting. A longer run may double.
	minRestBudget = time.Minute
)

// paced reports whether the faults of the run wait for the system. The faults of a written plan
// keep their times unless it is adaptive, and so do faults among listed operations.
func (r *run) paced() bool {
	t := r.Test
	return (t.Pace == history.AutoPace || t.Pace.Fixed() > 0 || t.Pace.Failover() > 0) && (t.Plan == "" || nemesis.IsAdaptive(r.Plan.Faults)) && t.Ops == nil
}

// rest lets the system recover before the next fault. No fault has been in force since the given
// time. Nodes that have exited by themselves are started again, as a supervisor would.
func (r *run) rest(ctx context.Context, since time.Duration) {
	started, _ := r.cluster.startDown(ctx, r.cluster.Nodes()) // the recovery reports nodes that fail
	r.noteRestarts(started)
	if r.comparesQuietly() {
		r.restAfterChain(ctx, since)
		return
	}
	if fixed := r.Test.Pace.Fixed(); fixed > 0 {
		sched.Sleep(ctx, since+fixed-r.record.Now())
		return
	}
	healthy := func() time.Duration { return min(r.driver.lastSuccess(), r.watcher.lastComplete()) }
	outage, serve := maxOutage, serveTime
	if nemesis.HasScenarios(r.Test) || nemesis.Provokes(r.Plan.Faults) { // each is meant for a store that serves
		if outage, serve = 0, scenarioServeTime; nemesis.HasScenarios(r.Test) { // provoked work needs all nodes
			healthy = r.driver.lastSuccess
		}
		r.failovers.awaitRejoins(ctx)
	}
	if r.stuck > 0 || healthy() > since || r.record.Now()-healthy() < outage {
		return
	}
	if r.awaitHealth(ctx, func() bool { return healthy() > since }) {
		sched.Sleep(ctx, serve)
	}
}

// awaitHealth waits for a condition between two faults, and reports whether it has come true. It
// gives up if a node is down. If that takes too long, later faults no longer wait.
func (r *run) awaitHealth(ctx context.Context, healthy func() bool) bool {
	limit := quiesceTime
	if s, ok := r.cluster.system.(Operated); ok && s.OperatorAfter() > 0 { // and the cluster must then start
		limit += s.OperatorAfter() + quiesceTime
	}
	budget := max(time.Duration(r.Test.Time), minRestBudget, limit) - (r.faults.Delay() - r.failovers.waited())
	waiting, cancel := sched.WithTimeout(ctx, min(budget, limit))
	defer cancel()
	polls := 0
	lacksNode := func() bool { // asking the simulation costs as much as an operation
		const every = 5
		polls++
		return polls%every == 1 && len(r.cluster.down()) > 0
	}
	if !r.awaitQuietly(waiting, func() bool { return healthy() || !r.callOperator(ctx) && lacksNode() }) {
		r.stuck = r.record.Now()
	}
	return healthy()
}

// awaitQuietly waits for a condition, and returns false if the context ends first. A long wait
// throttles the clients, unless their operations are listed with their times.
func (r *run) awaitQuietly(ctx context.Context, done func() bool) bool {
	const interval, long = 50 * time.Millisecond, time.Second
	throttled := r.Test.Ops != nil
	for began := r.record.Now(); !done(); {
		if !throttled && r.record.Now()-began >= long {
			defer r.driver.throttle.begin()()
			throttled = true
		}
		if !sched.Sleep(ctx, interval) {
			return false
		}
	}
	return true
}

// driveAfterFaults continues the load of the main phase for a moment, if nothing has succeeded
// since its last fault. A workload without final reads would otherwise never see what that fault
// did, and any workload would see little of a store that was slow to recover. It also continues if
// scenarios have left too little time for a verdict. It must end before the final phase, in which
// checkers rely on nobody writing.
func (r *run) driveAfterFaults(ctx context.Context) {
	last := r.driver.lastSuccess()
	unseen := last < r.faults.LastHeal() && (r.Final == nil || r.record.Now()-last >= maxOutage)
	staged := nemesis.HasScenarios(r.Test) || nemesis.IsAdaptive(r.Plan.Faults)
	storm, limit := nemesis.HasStorm(r.Plan.Faults), maxOutage
	if storm { // its load is light
		limit *= 4
	}
	tooFew := func() bool {
		return staged && r.driver.counts.OK.Load() < enoughSuccesses || storm && r.driver.lacksFunction()
	}
	if !r.paced() || len(r.driver.nodes) == 0 || !unseen && !tooFew() {
		return
	}
	ctx, cancel := sched.WithTimeout(ctx, limit+2*r.driver.opTimeout)
	defer cancel()
	now := r.record.Now() - r.loaded
	r.driver.resume(ctx, r.loaded, untilEnd{g: r.left, end: func() time.Duration {
		if tooFew() {
			return now + limit
		}
		return now + serveTime
	}}, r.Test.Concurrency)
}

// enoughSuccesses is a little more than the operations that a run needs for a verdict.
const enoughSuccesses, barelyEnough = 120, 102

// optionalOver returns a function that reports whether a plan with optional faults needs no more
// load. That is when they are used up, and enough operations have succeeded since then, and in all,
// for a verdict. It is also when nothing succeeds because a node is down, and no fault that is left
// would restart it.
func (r *run) optionalOver() func() bool {
	const since = 24
	var enough atomic.Int64
	return func() bool {
		if !r.faults.HasOptional() {
			return false
		}
		idle := r.record.Now() - max(r.loaded, r.driver.lastSuccess(), r.faults.LastHeal())
		exhausted := r.faults.Exhausted()
		if idle > serveTime && (exhausted || len(r.faults.Active()) == 0) && len(r.cluster.down()) > 0 {
			return true
		}
		if !exhausted {
			return false
		}
		ok := r.driver.counts.OK.Load()
		if r.sample.isUsed() {
			enough.CompareAndSwap(0, max(ok+history.BriefOperations, barelyEnough))
		}
		enough.CompareAndSwap(0, max(ok+since, enoughSuccesses))
		return ok >= enough.Load()
	}
}

// untilEnd is gen.Until for an end that may move.
type untilEnd struct {
	end func() time.Duration
	g   gen.Generator
}

func (u untilEnd) Next(c gen.Context) (gen.Step, gen.Generator) {
	if c.Time >= u.end() {
		return gen.Step{}, u
	}
	step, rest := u.g.Next(c)
	if step.Status == gen.Ready && step.At >= u.end() {
		return gen.Step{}, untilEnd{func() time.Duration { return 0 }, rest}
	}
	return step, untilEnd{u.end, rest}
}

func (u untilEnd) Observe(worker int, ended history.Type) gen.Generator {
	return untilEnd{u.end, gen.Observe(u.g, worker, ended)}
}

// watchOutages returns the times at which nothing succeeded although no fault was in force, all
// nodes ran, and the machine had time to spare. It records such times in the phase too if a request
// has been waiting for long. It returns when the context ends.
func (r *run) watchOutages(ctx context.Context) (spare []time.Duration) {
	for due := sched.Now(ctx).Add(sparetime.Interval); sched.Sleep(ctx, due.Sub(sched.Now(ctx))) && ctx.Err() == nil; {
		now, began := r.record.Now(), sched.Now(ctx)
		idle, waiting := now-r.driver.lastSuccess() > sparetime.Interval, r.driver.pendingSince(now-sparetime.Interval)
		resumed, _ := r.driver.throttle.stopped()
		if idle = idle && resumed == nil; (idle || waiting) && len(r.faults.Active()) == 0 && len(r.cluster.down()) == 0 && sparetime.Probe(ctx, r.Dir, due) {
			if idle {
				spare = append(spare, now)
			}
			if waiting {
				r.phase.noteSpare(now)
			}
		}
		due = began.Add(sparetime.Interval)
	}
	return spare
}
