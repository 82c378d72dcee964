//go:build linux && amd64

package kernel

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// Signals are real. Their target is stopped when they are sent, so it takes them at the start of
// its next turn. This file only ends the waits that they interrupt.

// fromKernel is the code of a signal that an instruction such as a breakpoint has raised.
const fromKernel = 0x80

const lastSignal = 64

func bit(sig unix.Signal) uint64 { return 1 << (sig - 1) }

// pending returns the signals that wait for the thread or for its process.
func (t *thread) pending() (set uint64) {
	if t.signaled {
		set = t.Pending()
		t.signaled = set != 0
	}
	return set
}

// ignored returns the signals that have no effect on the thread's process.
func (t *thread) ignored() uint64 {
	ignored, handled := t.Actions()
	harmless := bit(unix.SIGCHLD) | bit(unix.SIGURG) | bit(unix.SIGWINCH) | bit(unix.SIGCONT)
	return ignored | harmless&^handled
}

// interrupted reports whether a signal ends the thread's wait.
func (t *thread) interrupted() bool {
	set := t.pending()
	switch {
	case set == 0:
	case t.mask != nil:
		set &^= *t.mask
	default:
		set &^= t.Mask()
	}
	return set != 0 && set&^t.ignored() != 0
}

// restart returns the result of a call that was interrupted. The kernel then decides by the code
// whether it fails with EINTR, or is made again.
func (t *thread) restart(code int64) int64 {
	t.urgent = true
	if t.mask == nil || t.dead {
		return code
	}
	store(t, tracee.Scratch, *t.mask)
	t.Inject(unix.SYS_RT_SIGSUSPEND, tracee.Scratch, 8) // it keeps the mask until the handler runs
	return failure(unix.EINTR)
}

// useMask replaces the thread's signal mask for the current call, unless the address is 0.
func (t *thread) useMask(addr uint64) {
	if addr != 0 {
		t.mask = new(load[uint64](t, addr))
	}
}

// take decides on a signal that the thread is about to take. It returns the signal, or 0 to drop
// it.
func (t *thread) take(sig unix.Signal) unix.Signal {
	if (sig == unix.SIGSEGV || sig == unix.SIGBUS) && t.Decline(&t.world.Shared.Offers) {
		return 0
	}
	switch sig {
	case unix.SIGTRAP, unix.SIGSEGV:
		info := t.SignalInfo()
		if info.Code == fromKernel && t.emulate(sig) || sig == unix.SIGSEGV && t.hitGuard(info) {
			return 0
		}
		if instead, entered := t.enterGenerated(info); entered {
			return instead
		}
	case unix.SIGSTOP, unix.SIGTSTP, unix.SIGTTIN, unix.SIGTTOU:
		return 0
	}
	if sig == unix.SIGCHLD || len(t.process.timers.all) > 0 {
		t.SetSignalInfo(t.process.describeSignal(t.SignalInfo()))
	}
	return sig
}

// noteSignal wakes the threads of a process to which a signal has been sent.
func (p *Process) noteSignal() {
	for _, t := range p.threads {
		t.noteSignal()
	}
	for _, fd := range p.descriptors() {
		if s, ok := p.fds[fd].object.(*signalFile); ok {
			s.notify(unix.POLLIN)
		}
	}
}

// route is like noteSignal, but leaves the other threads alone if the main one is waiting and can
// take the signal. Linux prefers that thread too, and Python handles signals in no other.
func (p *Process) route(sig unix.Signal) {
	if len(p.threads) > 1 && sig != unix.SIGCONT {
		if t := p.threads[0]; t.ID == p.id && t.sleeping && t.mask == nil && t.Mask()&bit(sig) == 0 {
			t.noteSignal()
			return
		}
	}
	p.noteSignal()
}

func (t *thread) noteSignal() {
	t.signaled = true
	t.wake()
}

// Signal sends a signal to the process, unless it has exited.
func (p *Process) Signal(sig unix.Signal) {
	if len(p.threads) > 0 && p.control(sig) {
		_ = unix.Kill(p.id, sig) // it exists
		p.route(sig)
	}
}

// control acts on a signal that kills, stops or continues the process. It reports whether the
// signal must still be sent.
func (p *Process) control(sig unix.Signal) (send bool) {
	switch sig {
	case unix.SIGKILL:
		p.Kill()
	case unix.SIGSTOP, unix.SIGCONT:
		if stops := sig == unix.SIGSTOP; stops != p.stopped {
			p.stopped = stops
			p.noteStop()
		}
		p.requeue()
	}
	return sig != unix.SIGKILL && sig != unix.SIGSTOP
}

// kill serves kill and rt_sigqueueinfo. They reach only the processes of the same machine.
func (t *thread) kill() int64 {
	id, sig := t.int(0), unix.Signal(t.int(1))
	if id == 0 {
		id = -t.process.group
	}
	if id == -1 {
		return t.refuse("kill for all processes", unix.EPERM)
	}
	named := func(p *Process) bool { return p.id == id || p.group == -id }
	if t.machine.find(named) == nil {
		return failure(unix.ESRCH)
	}
	if sig < 0 || sig > lastSignal {
		return failure(unix.EINVAL)
	}
	targets := slices.DeleteFunc(slices.Clone(t.machine.processes), func(p *Process) bool { return !named(p) })
	result := int64(0)
	for _, p := range slices.DeleteFunc(targets, func(p *Process) bool { return sig == 0 || !p.control(sig) }) {
		result = t.Inject(t.nr, uint64(p.id), t.args[1], t.args[2])
		p.route(sig)
	}
	return result
}

// thread returns the machine's thread with an ID, or nil.
func (m *Machine) thread(id int) *thread {
	for _, p := range m.processes {
		if at := slices.IndexFunc(p.threads, func(t *thread) bool { return t.ID == id }); at >= 0 {
			return p.threads[at]
		}
	}
	return nil
}

// killThread serves tkill, tgkill and rt_tgsigqueueinfo.
func (t *thread) killThread() int64 {
	id, sig := t.int(1), unix.Signal(t.int(2))
	if t.nr == unix.SYS_TKILL {
		id, sig = t.int(0), unix.Signal(t.int(1))
	}
	target := t.machine.thread(id)
	if target == nil {
		return failure(unix.ESRCH)
	}
	if sig == 0 || !target.process.control(sig) {
		return 0
	}
	defer target.noteSignal()
	return t.execute()
}

// raise sends a signal to the thread itself.
func (t *thread) raise(sig unix.Signal) {
	_ = unix.Tgkill(t.process.id, t.ID, sig) // it exists
	t.signaled = true
}

// suspend serves pause and rt_sigsuspend.
func (t *thread) suspend() int64 {
	if t.nr == unix.SYS_RT_SIGSUSPEND {
		t.useMask(t.args[0])
	}
	t.await(never, func() bool { return false })
	return t.restart(tracee.RestartIfUnhandled)
}

// awaitSignal serves rt_sigtimedwait.
func (t *thread) awaitSignal() int64 {
	a := t.args
	wanted := load[uint64](t, a[0])
	switch t.await(t.deadline(t.timespec(a[2])), func() bool { return t.pending()&wanted != 0 }) {
	case unix.EINTR:
		return t.restart(failure(unix.EINTR))
	case unix.ETIMEDOUT:
		return failure(unix.EAGAIN)
	}
	sig := t.Inject(t.nr, a[0], a[1], tracee.Zeros, a[3])
	if sig > 0 && a[1] != 0 {
		store(t, a[1], t.process.describeSignal(load[tracee.SignalInfo](t, a[1])))
	}
	return sig
}

// A signalFile is a signalfd. The kernel serves its reads.
type signalFile struct {
	queue
	world *World
	mask  uint64
}

func (s *signalFile) events() uint32 {
	if s.world.thread.pending()&s.mask != 0 {
		return unix.POLLIN
	}
	return 0
}

// readSignals reads a signalfd that has a signal.
func (t *thread) readSignals() int64 {
	spans, n := t.transfer().spans, t.execute()
	all := make([]unix.SignalfdSiginfo, max(0, n)/int64(unsafe.Sizeof(unix.SignalfdSiginfo{})))
	t.Gather(tracee.Bytes(all), spans...)
	for i, s := range all {
		if timer := t.process.timers.find(int32(s.Tid)); timer != nil && s.Code == fromTimer {
			all[i].Overrun = uint32(timer.missed)
		}
		shown := t.process.describeSignal(tracee.SignalInfo{Signal: int32(s.Signo), Code: s.Code, PID: int32(s.Pid), Status: s.Status})
		all[i].Code, all[i].Pid, all[i].Status = shown.Code, uint32(shown.PID), shown.Status
	}
	t.Scatter(tracee.Bytes(all), spans...)
	return n
}

func (t *thread) signalfd() int64 {
	mask, flags := load[uint64](t, t.args[1]), t.args[3]
	if t.nr == unix.SYS_SIGNALFD {
		flags = 0
	}
	if s, ok := t.object(0).(*signalFile); ok {
		s.mask = mask
		return pass
	}
	return t.attach(t.execute(), &signalFile{world: t.world, mask: mask}, flags)
}
