//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A node's thread that never leaves a loop is no error of the simulation. As on a real machine, it
// makes no progress while everything else continues, until its process is killed.

// The virtual time for which a thread spins.
const (
	longSpin = time.Second // until it is probably not a short wait for another thread
	hungSpin = 10 * time.Second
	maxSpin  = time.Minute // until the harness fails, and a node's thread is seldom looked at
)

// A spin is the latest wait of a process in a loop without a system call.
type spin struct {
	thread    *thread
	at        uint64        // the instruction at which the thread stands
	place     string        // that instruction in its file; set once the wait is long
	length    time.Duration // of all pauses so far
	excused   time.Duration // the part of length in which Rift held another thread
	until     time.Duration // the end of the latest pause
	alone     bool          // nothing else could run when the latest pause began
	preempted bool          // the Go runtime has interrupted it, and will probably resume it
}

// resumes reports whether a thread is back in the loop in which it has just been preempted.
func (s spin) resumes(t *thread) bool {
	return s.preempted && s.at == t.Regs.Rip && t.world.now-s.until < idleNap
}

// spinsLong reports whether the thread has just come from a pause of a long spin.
func (t *thread) spinsLong() bool {
	s := t.process.spin
	return s.thread == t && s.length > longSpin && t.world.now-s.until < idleNap
}

// spin lets the others run while the thread waits for them in a loop, and adds that time to spun.
// It reports whether the thread still exists.
func (t *thread) spin(spun *time.Duration) bool {
	const maxPause = 250 * time.Millisecond
	if t.laps == 0 {
		t.machine.noteSpin()
	}
	if t.laps == 0 && t.world.holds.command != nil {
		_ = t.world.setPace(quickTick) // the arguments are valid
	}
	t.LoadRegs()
	s := &t.process.spin
	if *spun == 0 && s.resumes(t) {
		*spun = s.length
	} else if *spun == 0 {
		*s = spin{}
	}
	pause := min(max(*spun, timerSlack), maxPause)
	switch {
	case *spun > maxSpin && t.machine.Harness:
		tracee.Failf("%s has waited for %s in a loop without a system call, at %s; its last call was %s. "+
			"It may be deadlocked; if not, configure it not to spin, or use `rift run`", t, maxSpin, t.place(), callName(t.nr))
	case s.preempted: // other goroutines wait for the processor
		pause = min(pause, idleNap)
	case *spun-s.excused > maxSpin:
		pause = *spun / 8
	}
	if m := t.machine; m.caught > 0 {
		s.excused += pause
	} else if s.preempted { // its pauses are short enough to sample the holds
		s.excused += min(pause, max(0, m.lastEnd-t.world.now))
	}
	if *spun > longSpin && s.place == "" {
		s.place = t.place()
		t.noteLongSpin()
	}
	*spun += pause
	s.thread, s.at, s.length, s.until = t, t.Regs.Rip, *spun, t.world.now+pause
	s.alone = t.isAlone()
	return t.sleep(pause) == 0
}

// noteLongSpin is called when a thread has been in its loop for longSpin.
func (t *thread) noteLongSpin() {
	switch w := t.world; {
	case t.machine.Harness:
	case t.laps > 0 && len(w.Loops) > 0 && !w.Patient:
		w.needsPatience = true
		tracee.Failf("%s may be computing at %s, rather than waiting", t, t.place())
	case t.laps == 0 && t.process.spin.preempted: // a probe after each preemption would take minutes
		t.trapLoop(t.Regs.Rip)
	}
}

// mayWait reports whether something else may end a loop of the thread, or see its memory: another
// thread, a process, or a timer. The harness never counts as hung.
func (t *thread) mayWait() bool {
	p := t.process
	return t.machine.Harness || len(p.threads) > 1 || p.alarm != nil || p.lender != nil ||
		slices.ContainsFunc(t.machine.processes, func(child *Process) bool { return child.parent == p }) ||
		slices.ContainsFunc(t.Mappings(), func(m tracee.Mapping) bool {
			return m.Mode[1] == 'w' && m.Mode[3] == 's' && !strings.HasSuffix(m.Path, "/"+path.Base(t.world.Pages))
		})
}

// halt keeps a thread that computes without end from running again, so that it makes no difference
// where it was stopped. Only a signal that ends the process releases it. halt reports whether the
// thread still exists.
func (t *thread) halt() bool {
	fatal := func() bool {
		_, handled := t.Actions()
		return t.pending()&^(t.Mask()|t.ignored()|handled) != 0
	}
	for t.process.halted = true; !t.dead && !fatal(); {
		t.block()
	}
	return !t.dead
}

// Hang describes how the machine's program hangs: a thread has long been in a loop without a system
// call, or all are deadlocked. It returns "" if neither is so. The hang is final unless another
// thread or a timer may still end the loop.
func (m *Machine) Hang() (how string, final bool) {
	var locked *Process // one that waits for a lock
	alive := false
	for _, p := range m.processes {
		var spinner *thread
		switch s := p.spin; {
		case p.visitor:
			continue
		case p.halted:
			return p.program + " computes without end, and makes no system call", true
		case s.length-s.excused > hungSpin && m.world.now < s.until+longSpin:
			how = cmp.Or(how, fmt.Sprintf("%s spins in a loop without a system call, at %s", p.program, s.place))
			if s.preempted { // Go's runtime always has a timer, and each second of this costs a real one
				return how, true
			}
			if m.world.now < s.until && s.alone {
				spinner = s.thread
			}
		}
		alive = alive || p.hasTimer()
		for _, t := range p.threads {
			alive = alive || t != spinner && !t.isStuck()
			if t.nr == unix.SYS_FUTEX {
				locked = p
			}
		}
	}
	if how == "" && !alive && locked != nil {
		how = locked.program + " is deadlocked: it waits for a lock, and no thread or timer can release it"
	}
	return how, how != "" && !alive
}

// isStuck reports whether the thread waits for something that only its own machine can do.
func (t *thread) isStuck() bool {
	return t.untimed && !t.runnable && (t.nr == unix.SYS_FUTEX || slices.Contains(awaitsOwnMachine, t.nr))
}

// isAlone reports whether all other threads of the machine are stuck, and no timer is set.
func (t *thread) isAlone() bool {
	return !slices.ContainsFunc(t.machine.processes, func(p *Process) bool {
		return p.hasTimer() || slices.ContainsFunc(p.threads, func(other *thread) bool { return other != t && !other.isStuck() })
	})
}

// hasTimer reports whether a timer is going to send the process a signal.
func (p *Process) hasTimer() bool {
	return p.alarm != nil || slices.ContainsFunc(p.timers.all, func(t *posixTimer) bool { return t.next != nil && t.Notify != notifyNobody })
}

// awaitsOwnMachine lists the calls, besides those for locks, that no other machine can end.
var awaitsOwnMachine = []int{unix.SYS_WAIT4, unix.SYS_WAITID, unix.SYS_PAUSE, unix.SYS_RT_SIGSUSPEND, unix.SYS_RT_SIGTIMEDWAIT}
