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
	Handled bool        // the signal's handler is ending the process

	thread *thread
}

// Process returns the process that fails.
func (f Failure) Process() *Process { return f.thread.process }

// Stack returns the stack of the failing thread.
func (f Failure) Stack() history.StackDump {
	t := f.thread
	dump := t.process.dumpStacks(t)
	if f.Handled { // leave out the handler, which is the same for all crashes
		u := t.newUnwinder()
		defer u.close()
		dump.Threads[0].Frames = u.frames(t, t.fatalFault().at)
	}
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
		w.OnFailure(t.failureBy(sig))
	} else {
		t.noteFault(sig)
	}
	if w.debugging.follows(p) {
		stop = w.debugging.runTurn(&turn{thread: t, signal: sig})
	} else {
		stop = t.Run(sig)
	}
	t.machine.position.Moves = debugger.ToEnd
	if w.OnFailure != nil && stop.Event == tracee.Call && t.endsProcess() {
		if f := t.failureBy(0); f.Handled || t.Regs.Orig_rax == unix.SYS_EXIT_GROUP && uint8(t.Regs.Rdi) != 0 {
			w.OnFailure(f)
		}
	}
	return stop
}

// endsProcess reports whether the call at which the thread has stopped ends its own process.
func (t *thread) endsProcess() bool {
	own := int(int32(t.Regs.Rdi)) == t.process.id
	switch t.Regs.Orig_rax {
	case unix.SYS_KILL:
		return own && unix.Signal(t.Regs.Rsi) == unix.SIGKILL
	case unix.SYS_TGKILL:
		return own && unix.Signal(t.Regs.Rdx) == unix.SIGKILL
	}
	return t.Regs.Orig_rax == unix.SYS_EXIT_GROUP
}

// failureBy describes the end of the thread's process by a signal, or by a call if that is 0.
func (t *thread) failureBy(sig unix.Signal) Failure {
	if f := t.fatalFault(); f != nil && f.signal != sig {
		return Failure{Machine: t.machine, Signal: f.signal, Handled: true, thread: t}
	}
	return Failure{Machine: t.machine, Signal: sig, thread: t}
}
