//go:build linux && amd64

package kernel

import (
	"fmt"
	"os"
	"os/signal"
	"path"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// No other thread can run while one does not reach its next system call. Unless it is in a spin
// loop, the run must end.
// Real time decides only that, and never the course of a run.
const (
	tick         = 250 * time.Millisecond
	maxComputing = 10 * time.Second // of processor time
	maxSpinning  = time.Minute      // of virtual time
	maxDying     = time.Minute
	maxBlocked   = 3 * time.Second // asleep in the real kernel
)

// watchdog notices a thread that does not stop.
type watchdog struct {
	turns, seen uint64        // of the main loop: now, and at the last tick
	since       time.Duration // the thread's processor time when it was first seen
	probed      time.Duration // how long it had computed at the last probe
	asleep      time.Duration
	ticked      time.Time
}

// startWatchdog makes a signal interrupt the wait for a thread at every tick.
func (w *World) startWatchdog() error {
	const restart = 0x10000000 // SA_RESTART
	signal.Notify(make(chan os.Signal, 1), unix.SIGALRM)
	setAction(unix.SIGALRM, func(a *action) { a.flags &^= restart })
	tracee.Interrupted = func(int) { w.watchdog.interrupted(w) }
	_, err := unix.Setitimer(unix.ItimerReal, unix.MakeItimerval(tick, tick))
	return err
}

// look is called in each turn of the main loop.
func (d *watchdog) look(w *World) {
	const every = 256
	if d.turns++; d.turns%every == 0 && w.Tick != nil && time.Since(d.ticked) > tick {
		d.ticked = time.Now()
		w.Tick()
	}
}

// interrupted probes a thread that keeps running for a spin loop, and ends the run if it has not
// stopped for too long.
func (d *watchdog) interrupted(w *World) {
	t := w.thread
	if t == nil || t.dead {
		if d.seen != d.turns {
			d.seen, d.asleep = d.turns, 0
		}
		if d.asleep += tick; d.asleep > maxDying {
			tracee.Failf("a process has not exited within %s; this is a bug in Rift, or the machine is overloaded", maxDying)
		}
		return
	}
	var used time.Duration
	stat, _ := os.ReadFile(t.Proc("stat")) // without these files, it counts as asleep
	times, _ := os.ReadFile(t.Proc("schedstat"))
	_, _ = fmt.Sscan(string(times), &used)
	if d.seen != d.turns {
		d.seen, d.since, d.probed, d.asleep = d.turns, used, 0, 0
		return
	}
	if state := string(stat[strings.LastIndexByte(string(stat), ')')+1:]); !strings.HasPrefix(state, " R") && !strings.HasPrefix(state, " D") {
		d.asleep += tick
	}
	switch computed := used - d.since; {
	case computed > maxComputing:
		t.interrupt()
		w.stuck = t.findLoop()
		tracee.Failf("%s has computed for %s without a system call, at %s; its last call was %s. "+
			"If it waits for another thread in generated code, that cannot be simulated: configure it not to spin, or use `rift run`",
			t, maxComputing, t.place(), callName(t.nr))
	case d.asleep > maxBlocked:
		tracee.Failf("%s is blocked in %s, on something that is not simulated, such as a named pipe or a device; "+
			"configure it to do without that, or use `rift run`", t, callName(t.nr))
	case computed > 2*d.probed+tick/2:
		d.probed = computed
		t.Probe()
	}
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
