//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/sim/internal/tracee"
	"rift/internal/debugger"
)

// A Failure is a process of a node that is about to crash, or to exit with an error. All threads
// are stopped, so it can be examined.
type Failure struct {
	Machine *Machine
	Signal  unix.Signal // 0 for an exit

	thread *thread
}

// Stack returns the stack of the failing thread.
func (f Failure) Stack() history.StackDump {
	dump := f.thread.process.dumpStacks(f.thread)
	dump.Signal = unix.SignalName(f.Signal)
	return dump
}

// crashSignals are those with which a program's own error ends it.
var crashSignals = []unix.Signal{unix.SIGSEGV, unix.SIGBUS, unix.SIGILL, unix.SIGFPE, unix.SIGABRT, unix.SIGTRAP, unix.SIGSYS}

// crashes reports whether taking a signal would crash the thread's process.
func (t *thread) crashes(sig unix.Signal) bool {
	if !slices.Contains(crashSignals, sig) {
		return false
	}
	ignored, handled := t.Actions()
	return (ignored|handled)&(1<<(sig-1)) == 0
}

// runTurn is like Run. It reports a failure, and lets a debugger stop the thread on its way.
func (t *thread) runTurn(sig unix.Signal) (stop tracee.Stop) {
	p, w := t.process, t.world
	if t.machine.Harness || p.visitor {
		return t.Run(sig)
	}
	p.turns++
	t.machine.latest, t.machine.position = t, debugger.Position{Turn: p.turns}
	if w.OnFailure != nil && t.crashes(sig) {
		w.OnFailure(Failure{t.machine, sig, t})
	}
	if w.debugging.follows(p) {
		stop = w.debugging.runTurn(&turn{thread: t, signal: sig})
	} else {
		stop = t.Run(sig)
	}
	t.machine.position.Moves = debugger.ToEnd
	if w.OnFailure != nil && stop.Event == tracee.Call && t.Regs.Orig_rax == unix.SYS_EXIT_GROUP && uint8(t.Regs.Rdi) != 0 {
		w.OnFailure(Failure{t.machine, 0, t})
	}
	return stop
}
