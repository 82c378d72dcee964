//go:build linux && amd64

package kernel

import (
	"cmp"
	"math"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/tracee"
)

// uptime is the monotonic clock at the beginning of a world.
const uptime = 1000 * time.Second

// epoch returns the wall clock at the beginning of the world, since 1970.
func (w *World) epoch() time.Duration {
	return time.Duration(cmp.Or(w.Date, history.SimulatedDate).UnixNano())
}

// backdate returns the time that programs see for a file from outside the world. Files that are
// newer than its date keep their order, within the second before that.
func (w *World) backdate(modified unix.Timespec) unix.Timespec {
	last := w.Date.Unix() - 1
	if w.Date.IsZero() || modified.Sec < last {
		return modified
	}
	return unix.Timespec{Sec: last, Nsec: min(modified.Sec-last, int64(time.Second-1))}
}

// maxReadings is how often a thread may read a clock between two system calls.
const maxReadings = 1000

// clocks returns the times of the machine's monotonic clock and of its wall clock.
func (m *Machine) clocks() (monotonic, wall time.Duration) {
	now := m.world.now
	ahead := m.Clock.At(now)
	m.shown = max(m.shown, uptime+now+ahead.Monotonic)
	return m.shown, m.world.epoch() + now + ahead.Wall
}

// showClocks sets the time that the thread reads by itself, and returns how often it may do so.
func (t *thread) showClocks() (budget int64) {
	const none = -1
	c := &t.world.Shared.Clocks
	monotonic, wall := t.machine.clocks()
	c.Budget, c.Now, c.Step = maxReadings, monotonic, readingTime
	c.Offsets = [...]time.Duration{wall - monotonic, 0, none, none, 0, wall - monotonic, 0, 0}
	if t.world.readings.left > 0 {
		c.Offsets[unix.CLOCK_REALTIME], c.Offsets[unix.CLOCK_REALTIME_COARSE] = none, none
	}
	if t.machine.Harness {
		c.Budget, c.Step = 100*maxReadings, 0
	}
	return c.Budget
}

// chargeReadings lets the time pass that the thread's readings have taken.
func (t *thread) chargeReadings(budget int64) {
	if !t.machine.Harness {
		readings := budget - min(max(t.world.Shared.Clocks.Budget, 0), budget)
		took := time.Duration(readings) * readingTime
		t.world.now, t.machine.shown = t.world.now+took, t.machine.shown+took
		t.busy.add(readings)
	}
}

// busyLoop counts a thread's readings of a clock, less one for each microsecond that it has been
// blocked. A thread with very many is probably waiting in a loop, whose other work takes no virtual
// time. So each further reading takes longer, and a wait of seconds ends after a million or two.
type busyLoop struct {
	readings int64
	owed     time.Duration // for those since its last pause
}

func (b *busyLoop) add(readings int64) {
	const patience, perNanosecond = 50_000, 250
	if b.readings += readings; b.readings > patience {
		b.owed += time.Duration(readings * b.readings / perNanosecond)
	}
}

func (b *busyLoop) blocked(d time.Duration) { b.readings = max(0, b.readings-d.Microseconds()) }

// mustPause reports whether the thread owes enough time for a pause.
func (b *busyLoop) mustPause() bool { return b.owed >= timerSlack }

// pause returns how long the thread must sleep now.
func (b *busyLoop) pause() (d time.Duration) {
	const longest = 250 * time.Millisecond
	if b.mustPause() {
		d, b.owed = min(b.owed, longest), 0
	}
	return d
}

// read returns the time of a clock.
func (t *thread) read(id int) time.Duration {
	if !t.machine.Harness {
		t.world.now += readingTime
	}
	monotonic, wall := t.machine.clocks()
	switch {
	case isWallClock(id):
		return wall
	case isProcessorClock(id):
		t.process.used += callTime // so that a loop on it ends
		return t.process.used
	}
	return monotonic
}

func isWallClock(id int) bool {
	return id == unix.CLOCK_REALTIME || id == unix.CLOCK_REALTIME_COARSE || id == unix.CLOCK_REALTIME_ALARM || id == unix.CLOCK_TAI
}

func isProcessorClock(id int) bool {
	return id == unix.CLOCK_PROCESS_CPUTIME_ID || id == unix.CLOCK_THREAD_CPUTIME_ID || id < 0
}

// isClock reports whether a clock exists. Negative IDs are those of processor time.
func isClock(id int) bool { return id <= unix.CLOCK_BOOTTIME_ALARM || id == unix.CLOCK_TAI }

// relative stands for a clock that shows 0 at the beginning of a call.
const relative = math.MinInt

// skewedStep is how often a wait for a wall clock that a fault is moving looks at it.
const skewedStep = 20 * time.Millisecond

// wallStep returns how long a wait for a time of the wall clock may sleep before it must look at
// the clock again, unless a fault begins or ends. It returns 0 if the time has come.
func (m *Machine) wallStep(when time.Duration) time.Duration {
	_, wall := m.clocks()
	if m.Clock.At(m.world.now).Skewed {
		return min(max(0, when-wall), skewedStep)
	}
	return max(0, when-wall)
}

// awaitClock is like await, but waits until a clock shows a time. A negative time never comes.
// Setting the wall clock brings its times nearer, or moves them away.
func (t *thread) awaitClock(id int, when time.Duration, done func() bool) unix.Errno {
	switch m := t.machine; {
	case id == relative || when < 0:
		return t.await(t.deadline(when), done)
	case !isWallClock(id):
		return t.await(t.deadline(t.until(id, when)), done)
	default:
		for {
			step, woken := m.wallStep(when), false
			anything := func() bool { // true from the second call on
				defer func() { woken = true }()
				return woken || done()
			}
			switch errno := t.await(t.deadline(step), anything, &m.clockSet); {
			case errno == unix.EINTR || errno == unix.ETIMEDOUT && step == 0:
				return errno
			case done():
				return 0
			}
		}
	}
}

// until returns how long it is until a clock shows a time. A negative time stays so.
func (t *thread) until(id int, when time.Duration) time.Duration {
	if when < 0 {
		return when
	}
	return max(0, when-t.read(id))
}

// timespec reads a time, or returns -1 if the address is 0.
func (t *thread) timespec(addr uint64) time.Duration {
	d, _ := t.checkedTime(addr)
	return d
}

// checkedTime is like timespec, and also reports whether the time is valid.
func (t *thread) checkedTime(addr uint64) (d time.Duration, valid bool) {
	if addr == 0 {
		return -1, true
	}
	ts := load[unix.Timespec](t, addr)
	return durationOf(ts), ts.Sec >= 0 && uint64(ts.Nsec) < uint64(time.Second)
}

// badTime reports whether an address has an invalid timespec.
func (t *thread) badTime(addr uint64) bool {
	_, valid := t.checkedTime(addr)
	return !valid
}

func durationOfTimeval(v unix.Timeval) time.Duration {
	return durationOf(unix.Timespec{Sec: v.Sec, Nsec: v.Usec * 1000})
}

func durationOf(ts unix.Timespec) time.Duration {
	return max(0, time.Duration(min(ts.Sec, int64(never/time.Second)))*time.Second+time.Duration(ts.Nsec))
}

func timespecOf(d time.Duration) unix.Timespec { return unix.NsecToTimespec(int64(d)) }

func timevalOf(d time.Duration) unix.Timeval {
	return unix.NsecToTimeval(int64(d.Truncate(time.Microsecond)))
}

// readingsInARow is how many calls in a row may read a clock before the thread counts as polling.
const readingsInARow = 10

func (t *thread) clockGettime() int64 {
	if !isClock(t.int(0)) {
		return failure(unix.EINVAL)
	}
	if t.readsWatchedClock() {
		defer t.noteReading()
	} else {
		t.poll(readingsInARow)
	}
	store(t, t.args[1], timespecOf(t.read(t.int(0))))
	return 0
}

func (t *thread) clockGetres() int64 {
	if !isClock(t.int(0)) {
		return failure(unix.EINVAL)
	}
	store(t, t.args[1], timespecOf(1))
	return 0
}

func (t *thread) gettimeofday() int64 {
	t.poll(readingsInARow)
	store(t, t.args[0], timevalOf(t.read(unix.CLOCK_REALTIME)))
	store(t, t.args[1], uint64(0))
	return 0
}

func (t *thread) time() int64 {
	t.poll(readingsInARow)
	seconds := int64(t.read(unix.CLOCK_REALTIME) / time.Second)
	store(t, t.args[0], seconds)
	return seconds
}

func (t *thread) schedYield() int64 {
	t.poll(0)
	return 0
}

func (t *thread) nanosleep() int64 {
	d, valid := t.checkedTime(t.args[0])
	if m := &t.process.monitor; m.exists && d <= longestNap && (d >= shortestNap || t.machine.Harness || t.world.temper.processors == 1) {
		return m.nap(t, d)
	}
	if !valid {
		return failure(unix.EINVAL)
	}
	return t.sleepFor(d, t.args[1])
}

func (t *thread) clockNanosleep() int64 {
	d, valid := t.checkedTime(t.args[2])
	switch id := t.int(0); {
	case !isClock(id) || !valid:
		return failure(unix.EINVAL)
	case t.args[1]&unix.TIMER_ABSTIME == 0:
		return t.sleepFor(d, t.args[3])
	case !isWallClock(id) || t.until(id, d) < timerSlack:
		return t.sleepFor(t.until(id, d), 0)
	case t.awaitClock(id, d, func() bool { return false }) == unix.EINTR:
		return t.restart(tracee.RestartIfUnhandled)
	}
	return 0
}

// sleepFor sleeps until a signal comes, and then stores the time that was left.
func (t *thread) sleepFor(d time.Duration, left uint64) int64 {
	if d < timerSlack {
		t.poll(readingsInARow)
		return failure(t.sleep(max(d, callTime)))
	}
	deadline := t.deadline(d)
	if t.await(deadline, func() bool { return false }) != unix.EINTR {
		return 0
	}
	store(t, left, timespecOf(min(d, deadline-t.world.now)))
	return t.restart(failure(unix.EINTR))
}

// monitor is the thread of the Go runtime that naps for 20 µs to 10 ms at a time, to look for
// goroutines that are blocked in a system call. Its naps would be a third of all calls. So they are
// long, except right after another thread has blocked in a way that the runtime does not know of.
type monitor struct {
	exists  bool
	thread  *thread // while it naps
	place   uint64  // of its call, next to the runtime's other ones
	napper  *thread // that has napped last
	wakeups int     // short naps that are due
}

const (
	shortestNap = 20 * time.Microsecond
	longestNap  = 10 * time.Millisecond
	idleNap     = 50 * time.Millisecond
	harnessNap  = 500 * time.Millisecond // its goroutines take no time, so none needs preempting
)

func (m *monitor) nap(t *thread, d time.Duration) int64 {
	m.thread, m.napper, m.place = t, t, t.Regs.Rip
	if m.wakeups == 0 {
		idle := idleNap
		if t.machine.Harness {
			idle = harnessNap
		}
		t.await(t.world.now+idle, func() bool { return m.wakeups > 0 })
	}
	m.thread, m.wakeups = nil, max(0, m.wakeups-1)
	return failure(t.sleep(min(d, shortestNap)))
}

// hurries reports whether a thread has come from a nap, and must look again at once. It can skip
// the next one.
func (m *monitor) hurries(t *thread) bool {
	return m.napper == t && t.nr == unix.SYS_NANOSLEEP && m.wakeups > 0
}

// blocked notes that a thread of the process has begun to wait.
func (p *Process) blocked(t *thread) {
	const runtimeSize = 16 << 10 // of the code around the runtime's own calls
	m := &p.monitor
	if !m.exists || callFor(t.nr).waits && (t.nr != unix.SYS_FUTEX || t.Regs.Rip-m.place+runtimeSize < 2*runtimeSize) {
		return
	}
	if m.wakeups = 2; m.thread != nil { // it acts when it sees the same call twice
		m.thread.wake()
	}
}

// setAlarm serves alarm and setitimer, and returns what was left of the previous alarm.
func (p *Process) setAlarm(d, interval time.Duration) (left time.Duration) {
	w := p.machine.world
	if p.alarm != nil {
		left = max(p.alarm.at-w.now, time.Microsecond)
	}
	w.cancel(p.alarm)
	if p.alarm, p.interval = nil, interval; d > 0 {
		p.alarm = w.at(w.now+p.machine.Clock.Span(w.now, d), func() {
			p.setAlarm(interval, interval)
			p.Signal(unix.SIGALRM)
		})
	}
	return left
}

func (t *thread) alarm() int64 {
	left := t.process.setAlarm(time.Duration(uint32(t.args[0]))*time.Second, 0)
	return int64((left + time.Second - 1) / time.Second)
}

func (t *thread) setitimer() int64 {
	if t.int(0) != int(unix.ItimerReal) {
		return t.refuse("a timer of processor time", unix.EINVAL)
	}
	v, interval := load[unix.Itimerval](t, t.args[1]), t.process.interval
	left := t.process.setAlarm(time.Duration(v.Value.Nano()), time.Duration(v.Interval.Nano()))
	store(t, t.args[2], unix.MakeItimerval(interval, left))
	return 0
}

func (t *thread) getitimer() int64 {
	var left, interval time.Duration
	if p := t.process; p.alarm != nil && t.int(0) == int(unix.ItimerReal) {
		left, interval = p.alarm.at-t.world.now, p.interval
	}
	store(t, t.args[1], unix.MakeItimerval(interval, left))
	return 0
}
