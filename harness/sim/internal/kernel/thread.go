//go:build linux && amd64

package kernel

import (
	"hash/crc32"
	"math"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/journal"
	"rift/harness/sim/internal/tracee"
)

// A thread is a thread of a program, with the coroutine that serves it.
type thread struct {
	*tracee.Thread
	world   *World
	machine *Machine
	process *Process
	task    *task
	worker  *worker // nil for a real thread

	runnable bool // it is not waiting
	queued   bool // it is in the world's list of ready threads
	awaiting bool // its call is blocked in World.Await, which no wake ends
	dead     bool
	untimed  bool // its call waits without a deadline; never set while Rift delays it
	sleeping bool // a signal would end its wait
	urgent   bool // it keeps its turn after this call, as it must to take a signal
	signaled bool // a signal may be pending
	idle     int  // calls in a row that have achieved nothing
	unpaid   int  // incidental calls in a row
	// moreNames means that its last listing of a directory had no room for all names.
	moreNames bool
	laps      int       // iterations of a known loop since its last call
	rareTrap  *RareTrap // blocks it at its next call; may be nil
	heldBy    *Hold     // at a function
	lineWait  func()    // what Python's hook is about to wait for; may be nil
	busy      busyLoop
	clearID   uint64
	futex     *futexKey // on which it waits
	wakeMask  uint32

	instant time.Duration // of its last call, if it is the harness's
	atOnce  int           // calls at that instant

	futexValue uint32 // what its futex held when it began to wait

	faults []handledFault // the latest

	// Its current call.
	nr      int
	args    [6]uint64
	mask    *uint64 // replaces its signal mask during the call
	sum     uint32  // of the data that the call has moved
	recent  [16]journal.Call
	counted int // calls so far

	operation *operation // that it serves in place of that call; may be nil

	replaced    bool // another call has run in its place, so the kernel no longer executes it
	keepsOffers bool // the call only logs, so it must not affect which later calls stop
}

// What a handler may return instead of a result.
const (
	pass     = -1<<62 + iota // the kernel executes the call
	finished                 // the call has its result, or the thread is gone
)

// The virtual time that the nodes' programs take. Computing takes none.
const (
	callTime    = time.Microsecond
	readingTime = 50 * time.Nanosecond // of a clock
	timerSlack  = 50 * time.Microsecond
	maxDelay    = 5 * time.Millisecond // see temper
)

// run serves the thread until it is gone.
func (t *thread) run() {
	for t.awaitTurn() && t.runToCall() {
		t.serve()
	}
}

// awaitTurn lets other threads run, and reports whether this one still exists.
func (t *thread) awaitTurn() bool {
	if !t.dead && (!t.urgent || !t.queued) {
		t.yield()
	}
	t.urgent = false
	return !t.dead
}

func (t *thread) yield() {
	t.keepsOffers = false
	t.task.yield(struct{}{})
	t.world.thread = t
}

// runToCall runs the thread's own code, and reports whether it has reached a system call.
func (t *thread) runToCall() bool {
	const maxTraps = 1000 // in one turn
	t.world.thread = t
	var spun time.Duration
	for sig, traps := unix.Signal(0), 0; ; {
		budget := t.showClocks()
		t.offer()
		t.machine.rearm()
		given := t.world.Shared.Offers.Filled
		stop, wait := t.runPastBreakpoints(sig)
		t.chargeReadings(budget)
		t.settle(given)
		if sig = 0; wait != nil {
			if wait(); t.dead {
				return false
			}
			continue
		}
		switch stop.Event {
		case tracee.Call:
			return true
		case tracee.Exited:
			t.process.reap(stop)
			return false
		case tracee.Spinning:
			if !t.spin(&spun) {
				return false
			}
			continue
		case tracee.Halted:
			if !t.halt() {
				return false
			}
			continue
		}
		if sig = t.take(stop.Status.StopSignal()); sig != 0 {
			if sig == unix.SIGURG && spun > 0 && t.process.monitor.exists {
				t.process.spin.preempted = true
			}
			continue
		}
		if traps++; traps%maxTraps == 0 && t.sleep(counterPause(traps/maxTraps)) != 0 {
			return false
		}
	}
}

// counterPause returns the nth pause of a thread that keeps trapping without a call. It may be
// waiting for the time stamp counter, and each reading costs a stop, so later pauses are longer.
func counterPause(n int) time.Duration {
	const patience, maxDoublings = 10, 5
	return timerSlack << min(max(n-patience, 0), maxDoublings)
}

// serve handles the call at which the thread has stopped.
func (t *thread) serve() {
	t.nr, t.args = t.Args()
	t.world.work += stopWork
	t.mask, t.sum, t.replaced, t.laps = nil, 0, false, 0
	c := callFor(t.nr)
	if t.serveHook() {
		return
	}
	if t.incidental() {
		t.urgent, c.waits, t.keepsOffers = true, true, t.logs() || t.asksForTerminal()
	} else if t.disturb(c); t.dead {
		return
	} else if t.learn() {
		t.divert()
	}
	idle := t.idle
	t.unguardForCall()
	t.forgetGenerated()
	t.visitPaths()
	result := t.noteFileCall(c.handle)
	if result == pass && t.replaced {
		result = t.execute()
	}
	if t.idle == idle && !c.waits {
		t.idle = 0
	}
	if result == failure(unix.ENOSPC) || result == pass && t.growsPlainFile() {
		t.checkCapacity()
	}
	t.record(result)
	if !t.dead && result != pass && result != finished {
		t.Return(result)
	}
}

// disturb charges the time of a call, and may delay it, as a busy machine would.
func (t *thread) disturb(c call) {
	const maxAtOnce = 100_000
	m := t.machine
	if m.Harness {
		if t.instant != t.world.now {
			t.instant, t.atOnce = t.world.now, 0
		}
		if t.atOnce++; t.atOnce == maxAtOnce { // it is probably polling
			t.sleep(time.Millisecond)
		}
		return
	}
	if t.rareTrap != nil {
		if t.rareTrap.block(); t.dead {
			return
		}
	}
	t.passSync()
	if !c.waits {
		if d := t.busy.pause(); d > 0 && t.sleep(d) != 0 {
			return
		}
	}
	switch t.charge(); {
	case c.waits:
	case m.hold != nil:
		m.hold.catch(t)
	case m.undelayed > 0:
		m.undelayed--
	default:
		m.planDelay()
		t.delayCall()
	}
}

// charge lets the time of a call pass.
func (t *thread) charge() {
	if !t.machine.Harness {
		t.world.now += callTime
		t.process.used += callTime
		t.machine.calls++
	}
}

// planDelay picks the machine's next call that is delayed.
func (m *Machine) planDelay() {
	m.undelayed = math.MaxInt
	if share := m.world.temper.delays; share > 0 && !m.Harness {
		m.undelayed = int(m.random.ExpFloat64() / share)
	}
}

// record notes a call that has ended.
func (t *thread) record(result int64) {
	c := journal.Call{Time: t.world.now, Thread: t.ID, Name: callName(t.nr), Arg: t.args[0], Result: result, Sum: t.sum}
	if result == pass || result == finished {
		c.Result = journal.Unseen
	}
	t.recent[t.counted%len(t.recent)] = c
	if t.counted++; !t.machine.Harness {
		t.world.journal.Call(c)
	}
}

// moved adds data to the checksum of the current call.
func (t *thread) moved(data []byte) {
	if !t.machine.Harness {
		t.sum = crc32.Update(t.sum, crc32.IEEETable, data)
		t.world.moved += int64(len(data))
	}
}

// requeue puts the thread on the list of ready threads if it can run, and removes it otherwise.
func (t *thread) requeue() {
	list := &t.world.ready[1]
	if t.machine.Harness {
		list = &t.world.ready[0]
	}
	stopped := t.worker == nil && (t.machine.paused || t.machine.throttled || t.process.stopped)
	switch ready := t.runnable && !t.awaiting && !t.dead && !stopped; {
	case ready && !t.queued:
		*list, t.queued = append(*list, t), true
	case !ready && t.queued:
		*list, t.queued = remove(*list, t), false
	}
}

// wake ends a block.
func (t *thread) wake() {
	t.runnable = true
	t.requeue()
}

// block waits until the thread is woken and has its turn, or is dead.
func (t *thread) block() {
	t.runnable = false
	t.requeue()
	t.yield()
}

// deadline returns when a time that the thread waits for is over. A negative one never is.
func (t *thread) deadline(d time.Duration) time.Duration {
	now, m := t.world.now, t.machine
	switch {
	case d < 0 || d > never/2:
		return never
	case d == 0:
		return now
	case m.Harness:
		return now + d
	}
	return now + m.Clock.Span(now, d) + time.Duration(m.random.Int64N(int64(timerSlack)))
}

// await blocks until done returns true, which it calls whenever one of the queues is notified.
// Otherwise it returns ETIMEDOUT at the deadline, and EINTR if the thread is dead, must take a
// signal, or is a canceled worker.
func (t *thread) await(deadline time.Duration, done func() bool, queues ...*queue) unix.Errno {
	for first := true; ; first = false {
		switch {
		case t.dead, t.worker != nil && t.worker.canceled:
			return unix.EINTR
		case done():
			return 0
		case t.worker == nil && t.interrupted():
			return unix.EINTR
		case t.world.now >= deadline:
			return unix.ETIMEDOUT
		case first:
			defer t.watch(deadline, queues)()
		}
		if t.worker != nil {
			t.blockWorker()
			continue
		}
		t.sleeping, t.untimed = true, deadline == never
		t.block()
		t.sleeping, t.untimed = false, false
		t.wakeLate()
	}
}

// watch makes a deadline and some queues wake the thread, until stop is called.
func (t *thread) watch(deadline time.Duration, queues []*queue) (stop func()) {
	var alarm *timer
	if deadline != never {
		alarm = t.world.at(deadline, t.wake)
	}
	for _, q := range queues {
		q.threads = append(q.threads, t)
	}
	t.idle = 0
	t.process.blocked(t)
	began := t.world.now
	return func() {
		t.busy.blocked(t.world.now - began)
		t.world.cancel(alarm)
		for _, q := range queues {
			q.threads = remove(q.threads, t)
		}
	}
}

// sleep blocks for a time that no signal shortens. It returns EINTR if the thread is dead.
func (t *thread) sleep(d time.Duration) unix.Errno {
	end := t.world.now + d
	defer t.world.cancel(t.world.at(end, t.wake))
	t.process.blocked(t)
	for t.world.now < end && !t.dead {
		t.block()
	}
	if t.dead {
		return unix.EINTR
	}
	return 0
}

// poll notes that a call has found nothing to do. A thread that keeps doing so sleeps for longer
// and longer, since it would otherwise take a million calls for each virtual second.
func (t *thread) poll(patience int) {
	const maxDoublings = 10
	if t.idle++; t.idle > patience {
		t.sleep(callTime << min(t.idle-patience, maxDoublings))
	}
}

// failure returns the result of a call that fails.
func failure(e unix.Errno) int64 { return -int64(e) }

// int returns an argument of the C type int.
func (t *thread) int(i int) int { return int(int32(t.args[i])) }

// execute lets the kernel execute the current call, which must not block, and returns its result.
func (t *thread) execute() int64 {
	if o := t.operation; o != nil && o.file != nil {
		return t.executeOnFile(o)
	}
	return t.Inject(t.nr, t.args[:]...)
}

// load reads a value from a thread's memory.
func load[T any](t *thread, addr uint64) T { return tracee.Read[T](t.Thread, addr) }

// store writes a value to a thread's memory, unless the address is 0.
func store[T any](t *thread, addr uint64, v T) { tracee.Write(t.Thread, addr, v) }
