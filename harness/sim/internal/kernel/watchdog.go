//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"os"
	"os/signal"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// No other thread can run while one does not reach its next system call. Unless it is in a spin
// loop, the run must end, or the thread's process must count as hung.
// Real time decides only that, and never the course of a run.
const (
	tick       = 250 * time.Millisecond
	quickTick  = 4 * time.Millisecond
	maxDying   = time.Minute
	maxBlocked = 3 * time.Second // asleep in the real kernel
)

// The processor time for which a thread may compute without a system call.
const (
	maxWaiting = 10 * time.Second // until it is suspected of waiting for another thread
	// until it counts as hung. A run on real nodes waits that long for a recovery.
	maxComputing = 45 * time.Second
	maxRepeating = 2 * time.Second // if its program has hung after the same call before
)

// maxGrowth is how many bytes a thread may allocate in a computation that outlasts maxWaiting. An
// endless loop would otherwise exhaust this machine's memory.
const maxGrowth = 2 << 30

// watchdog notices a thread that does not stop.
type watchdog struct {
	turns, seen uint64        // of the main loop: now, and at the last tick
	since       time.Duration // the thread's processor time when it was first seen
	probed      time.Duration // how long it had computed at the last probe
	resident    int64         // its process's memory when it was first seen, in bytes
	asleep      time.Duration
	ticked      time.Time
	hung        []computation // those that have not ended
}

// A computation is what a program does after a system call.
type computation struct {
	program string
	call    int
}

// startWatchdog makes a signal interrupt the wait for a thread at every tick.
func (w *World) startWatchdog() error {
	const restart = 0x10000000 // SA_RESTART
	signal.Notify(make(chan os.Signal, 1), unix.SIGALRM)
	setAction(unix.SIGALRM, func(a *action) { a.flags &^= restart })
	return w.resumeWatchdog()
}

func (w *World) resumeWatchdog() error {
	w.watchdog.turns++
	tracee.Interrupted = func(int) { w.watchdog.interrupted(w) }
	return w.setPace(w.pace)
}

// setPace sets the time between two signals. It is shorter after a command has been found spinning,
// since it will probably do so again, and grows with each probe that finds nothing.
func (w *World) setPace(pace time.Duration) error {
	w.pace = min(cmp.Or(pace, tick), tick)
	_, err := unix.Setitimer(unix.ItimerReal, unix.MakeItimerval(w.pace, w.pace))
	return err
}

func (w *World) stopWatchdog() {
	tracee.Interrupted = nil
	_, _ = unix.Setitimer(unix.ItimerReal, unix.Itimerval{}) // the arguments are valid
}

// look is called in each turn of the main loop.
func (d *watchdog) look(w *World) {
	const every = 256
	if d.turns++; d.turns%every == 0 && w.Tick != nil && time.Since(d.ticked) > tick {
		d.ticked = time.Now()
		w.Tick()
	}
}

// interrupted probes a thread that keeps running for a spin loop, and gives up on it if it has not
// stopped for too long.
func (d *watchdog) interrupted(w *World) {
	t := w.thread
	if t == nil || t.dead {
		if d.seen != d.turns {
			d.seen, d.asleep = d.turns, 0
		}
		if d.asleep += w.pace; d.asleep > maxDying {
			tracee.Failf("a process has not exited within %s; this is a bug in Rift, or the machine is overloaded", maxDying)
		}
		return
	}
	var used time.Duration
	stat, _ := os.ReadFile(t.Proc("stat")) // without these files, it counts as asleep
	times, _ := os.ReadFile(t.Proc("schedstat"))
	_, _ = fmt.Sscan(string(times), &used)
	if d.seen != d.turns {
		d.seen, d.since, d.probed, d.asleep, d.resident = d.turns, used, 0, 0, t.resident()
		return
	}
	if state := string(stat[strings.LastIndexByte(string(stat), ')')+1:]); !strings.HasPrefix(state, " R") && !strings.HasPrefix(state, " D") {
		d.asleep += w.pace
	}
	switch computed := used - d.since; {
	case computed > maxRepeating && computed > d.limit(t):
		d.giveUp(t, computed)
	case d.asleep > maxBlocked:
		tracee.Failf("%s is blocked in %s, on something that is not simulated, such as a device; "+
			"configure it to do without that, or use `rift run`", t, callName(t.nr))
	case computed > 2*d.probed+w.pace/2:
		d.probed = computed
		_ = w.setPace(4 * w.pace) // the arguments are valid
		t.Probe()
	}
}

// limit returns for how long the running thread may compute.
func (d *watchdog) limit(t *thread) time.Duration {
	switch waits := t.mayWait(); {
	case waits && !t.world.Patient, t.resident()-d.resident > maxGrowth:
		return maxWaiting
	case !waits && slices.Contains(d.hung, computation{t.process.program, t.nr}):
		return maxRepeating
	}
	return max(maxComputing, t.world.Recovery)
}

// giveUp halts a thread that nothing can release. Otherwise it ends the run; see loop.go.
func (d *watchdog) giveUp(t *thread, computed time.Duration) {
	if !t.mayWait() {
		d.hung = append(d.hung, computation{t.process.program, t.nr})
		t.Halt()
		return
	}
	t.interrupt()
	w := t.world
	w.stuck = t.findLoop()
	w.needsPatience = w.stuck == nil && !w.Patient && !t.machine.Harness
	tracee.Failf("%s has computed for %s without a system call, at %s; its last call was %s. "+
		"If it waits for another thread in generated code, that cannot be simulated: configure it not to spin, or use `rift run`",
		t, computed.Truncate(maxWaiting/2), t.place(), callName(t.nr))
}

// resident returns how many bytes the thread's process has in memory, or 0 if that is unknown.
func (t *thread) resident() int64 {
	var size, pages int64
	statm, _ := os.ReadFile(t.Proc("statm"))
	_, _ = fmt.Sscan(string(statm), &size, &pages)
	return pages * int64(os.Getpagesize())
}

// String describes a thread in an error.
func (t *thread) String() string { return t.process.program + " on " + t.machine.Name }

// interrupt stops a running thread, before the run ends.
func (t *thread) interrupt() {
	tracee.Interrupted = nil
	_ = unix.Tgkill(t.process.id, t.ID, unix.SIGSTOP) // the wait reports a failure
	tracee.Wait(t.ID)
}

// place returns the file and offset of a stopped thread's next instruction.
func (t *thread) place() string {
	t.LoadRegs()
	for _, m := range t.Mappings() {
		if at := t.Regs.Rip; m.Start <= at && at < m.End && m.Inode != 0 {
			return fmt.Sprintf("%s+%#x", path.Base(m.Path), at-m.Start+m.Offset)
		}
	}
	return fmt.Sprintf("%#x, in generated code", t.Regs.Rip)
}
