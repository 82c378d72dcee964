//go:build linux && amd64

package tracee

import (
	"os"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Before a signal handler runs, the kernel saves the vector registers on the stack. Their size
// depends on the processor, so the handler's variables would have other addresses on each.

const (
	vectorsSize     = 3072 // enough for AVX-512
	signalStackSize = 4096 // enough for those and a signalFrame
)

// A signalFrame is the kernel's struct rt_sigframe.
type signalFrame struct {
	_                    [3]uint64
	altStack, _, altSize uint64
	_                    [15]uint64
	interruptedStack     uint64
	_                    [17]uint64
	_                    SignalInfo
}

// Actions returns the signals that the thread's process ignores and that it has handlers for, like
// [Thread.Mask].
func (t *Thread) Actions() (ignored, handled uint64) {
	status, err := os.ReadFile(t.Proc("status"))
	if err != nil {
		Failf("read the signals of thread %d: %w", t.ID, err)
	}
	set := func(name string) uint64 {
		_, rest, _ := strings.Cut(string(status), "\n"+name+":\t")
		value, _, _ := strings.Cut(rest, "\n")
		n, _ := strconv.ParseUint(value, 16, 64) // the kernel has written it
		return n
	}
	return set("SigIgn"), set("SigCgt")
}

func (t *Thread) handles(sig unix.Signal) bool {
	_, handled := t.Actions()
	return handled&(1<<(sig-1)) != 0
}

// enterHandler delivers a signal, and stops before the first instruction of its handler. It returns
// true if the thread has stopped for another reason.
func (t *Thread) enterHandler(sig unix.Signal) (s Stop, stopped bool) {
	t.resume(unix.PTRACE_SINGLESTEP, sig)
	if s = Wait(Any); s.Event != Signaled || s.Status.StopSignal() != unix.SIGTRAP {
		return s, true
	}
	t.LoadRegs()
	t.lowerFrame()
	return s, false
}

// lowerFrame moves the frame of a new handler to where it would be with the most registers.
func (t *Thread) lowerFrame() {
	const redZone, size = 128, uint64(unsafe.Sizeof(signalFrame{}))
	r := &t.Regs
	frame := Read[signalFrame](t, r.Rsp)
	onAltStack := func(at uint64) bool { return at-frame.altStack < frame.altSize }
	top := frame.interruptedStack - redZone
	if onAltStack(r.Rsp) && !onAltStack(top) {
		top = frame.altStack + frame.altSize
	}
	to := ((top-vectorsSize)&^63-size)&^15 - WordSize // aligned as by the kernel
	if to >= r.Rsp || onAltStack(r.Rsp) != onAltStack(to) {
		return
	}
	if t.Scatter(ReadAll[byte](t, r.Rsp, int(size)), Span{to, size}) == int(size) {
		by := r.Rsp - to
		r.Rsp, r.Rsi, r.Rdx, t.dirty = to, r.Rsi-by, r.Rdx-by, true
	}
}
