//go:build linux && amd64

package tracee

import (
	"hash/maphash"
	"os"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A thread that waits for another one in a loop never reaches a system call. Stopping it after some
// real time would not be repeatable, unless an iteration of the loop changes neither the registers
// nor the memory. Then the number of iterations makes no difference, and it is enough to leave the
// thread at the same place in the loop each time.

// maxLoop is how many instructions an iteration of a spin loop may have.
const maxLoop = 4000

// Probe makes the current call of Run check whether the thread is in a spin loop. If it is not, the
// thread continues as if nothing had happened. Probe is for [Interrupted], and does nothing outside
// of Run.
func (t *Thread) Probe() {
	if t.running && !t.probed {
		_, _, errno := unix.RawSyscall(unix.SYS_TKILL, uintptr(t.ID), uintptr(unix.SIGSTOP), 0)
		t.probed = errno == 0
	}
}

// Halt is like Probe, but makes Run return whatever the thread is doing. The place differs from run
// to run, so nothing may depend on the thread's registers or memory afterwards.
func (t *Thread) Halt() {
	t.Probe()
	t.halting = t.probed
}

// await waits for the next stop of a running thread that is not due to a probe.
func (t *Thread) await(id int) Stop {
	defer func() { t.halting = false }()
	for rewound := false; ; {
		t.running = true
		s := Wait(id)
		t.running = false
		switch {
		case t.probed && s.Event == Signaled && s.Status.StopSignal() == unix.SIGSTOP:
			if t.probed = false; t.halting && !rewound {
				return Stop{ID: t.ID, Event: Halted}
			}
			rewound = false
			if s, stopped := t.findLoop(); stopped {
				return s
			}
		case t.probed && s.Event == Call && !rewound: // the signal must not interrupt the call
			rewound = true
			t.LoadRegs()
			r := &t.Regs
			r.Rax, r.Orig_rax, r.Rip, t.dirty = r.Orig_rax, ^uint64(0), r.Rip-syscallSize, true
		default:
			t.probed = t.probed && s.Event != Call // an injected call has taken the signal
			return s
		}
		t.resume(unix.PTRACE_CONT, 0)
	}
}

// findLoop runs the thread one instruction at a time. It returns true if the thread is spinning, or
// has stopped for another reason.
func (t *Thread) findLoop() (s Stop, stopped bool) {
	defer func(saved func(int)) { Interrupted = saved }(Interrupted)
	Interrupted = nil
	// The kernel would unblock the signal of a step for good, and remove its handler.
	mask := t.Mask()
	t.SetMask(mask &^ (1 << (unix.SIGTRAP - 1)))
	defer t.SetMask(mask)

	w := &walk{Thread: t}
	t.LoadRegs()
	if !w.advance() || w.loop() == nil {
		return w.stop, w.stopped
	}
	before := t.fingerprint()
	states := w.loop()
	if states == nil || t.fingerprint() != before {
		return w.stop, w.stopped
	}
	for range anchor(states) {
		if !w.advance() {
			return w.stop, w.stopped
		}
	}
	return Stop{ID: t.ID, Event: Spinning}, true
}

// A walk steps through a thread's instructions.
type walk struct {
	*Thread
	stop    Stop
	stopped bool // the thread has a stop that the caller must handle
}

// advance executes one instruction, and reports whether the walk can continue.
func (w *walk) advance() bool {
	const pushFlags, traceTrap = 0x9c, 2 // PUSHF; TRAP_TRACE
	if code := Read[[2]byte](w.Thread, w.Regs.Rip); code == [2]byte{0x0f, 0x05} || code[0] == pushFlags {
		return false // PUSHF and SYSCALL would copy the processor's trap flag
	}
	w.resume(unix.PTRACE_SINGLESTEP, 0)
	w.stop = Wait(w.ID)
	w.stopped = w.stop.Event != Signaled || w.stop.Status.StopSignal() != unix.SIGTRAP || w.SignalInfo().Code != traceTrap
	if !w.stopped {
		w.LoadRegs()
	}
	return !w.stopped
}

// registers has the general registers of a thread, in a form that can be ordered.
type registers [unsafe.Sizeof(unix.PtraceRegs{}) / 8]uint64

func (t *Thread) registers() registers {
	const resumeFlag = 1 << 16 // set after a page fault
	r := t.Regs
	r.Eflags &^= resumeFlag
	return *(*registers)(unsafe.Pointer(&r))
}

// loop advances until the registers are as they are now, and returns their values on the way. It
// returns nil if that does not happen.
func (w *walk) loop() []registers {
	states := []registers{w.registers()}
	for len(states) < maxLoop && w.advance() {
		if w.registers() == states[0] {
			return states
		}
		states = append(states, w.registers())
	}
	return nil
}

// anchor returns the index of a state that does not depend on where the loop was entered: the least
// of those that occur only once. The first state is one of them.
func anchor(states []registers) (least int) {
	count := make(map[registers]int)
	for _, r := range states {
		count[r]++
	}
	for i, r := range states {
		if count[r] == 1 && slices.Compare(r[:], states[least][:]) < 0 {
			least = i
		}
	}
	return least
}

var fingerprintSeed = maphash.MakeSeed()

// fingerprint returns a hash of the thread's vector registers, and of the writable pages that its
// process has in memory.
func (t *Thread) fingerprint() uint64 {
	const pageSize, present, batch = 4096, 1 << 63, 512
	var h maphash.Hash
	h.SetSeed(fingerprintSeed)
	buffer := make([]byte, batch*pageSize)
	vectors := unix.Iovec{Base: &buffer[0], Len: uint64(len(buffer))}
	t.ptrace(unix.PTRACE_GETREGSET, unix.NT_X86_XSTATE, unsafe.Pointer(&vectors))
	h.Write(buffer[:vectors.Len])

	pagemap, err := os.Open(t.Proc("pagemap"))
	if err != nil {
		Failf("list the pages of thread %d: %w", t.ID, err)
	}
	defer pagemap.Close()
	var entries [batch]uint64
	for _, m := range t.Mappings() {
		for at := m.Start; m.Mode[1] == 'w' && at < m.End; at += batch * pageSize {
			part := entries[:min(batch, (m.End-at)/pageSize)]
			if _, err := pagemap.ReadAt(Bytes(part), int64(at/pageSize*8)); err != nil {
				Failf("list the pages of thread %d: %w", t.ID, err)
			}
			var pages []Span
			for i, entry := range part {
				if entry&present != 0 {
					pages = append(pages, Span{at + uint64(i)*pageSize, pageSize})
				}
			}
			h.Write(buffer[:t.Gather(buffer, pages...)])
		}
	}
	return h.Sum64()
}
