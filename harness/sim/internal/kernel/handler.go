//go:build linux && amd64

package kernel

import (
	"bytes"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/tracee"
)

// Many servers catch a segfault, report it, and exit. Runtimes such as the JVM and Go also catch
// segfaults in their normal work, but then leave the handler. So a signal that has a handler is
// fatal if its thread ends the process from within that handler.

// A handledFault is one of the crashSignals that a thread has passed to a handler.
type handledFault struct {
	signal unix.Signal
	at     code.Registers
}

// noteFault remembers where the thread takes a signal, if that is one of the crashSignals.
func (t *thread) noteFault(sig unix.Signal) {
	const maxNested = 4 // a handler may crash too
	if slices.Contains(crashSignals, sig) {
		t.faults = append(t.faults[max(0, len(t.faults)+1-maxNested):], handledFault{sig, t.unwindState()})
	}
}

// fatalFault returns the outermost fault whose handler the thread is running, or nil.
func (t *thread) fatalFault() *handledFault {
	if len(t.faults) == 0 {
		return nil
	}
	u := t.newUnwinder()
	defer u.close()
	u.frames(t, t.unwindState())
	for _, r := range slices.Backward(u.interrupted) {
		for i, f := range slices.Backward(t.faults) {
			if f.at[code.PC] == r[code.PC] && f.at[code.SP] == r[code.SP] {
				return &t.faults[i]
			}
		}
	}
	// Code without unwind tables, such as musl, ends that walk early. But most handlers run with
	// their signal blocked.
	for i, f := range t.faults {
		if t.Mask()&bit(f.signal) != 0 && u.hasSignalFrame(t, f) {
			return &t.faults[i]
		}
	}
	return nil
}

// hasSignalFrame reports whether the thread's stack has the registers that the kernel saved for a
// fault. That alone proves little, since they may be left over from a handler that has returned.
func (u *unwinder) hasSignalFrame(t *thread, f handledFault) bool {
	const searched = 64 << 10
	top := t.View().Rsp
	saved := tracee.Bytes([]uint64{f.at[code.SP], f.at[code.PC]}) // as in a ucontext
	return slices.ContainsFunc(u.mappings, func(m tracee.Mapping) bool {
		return m.Start <= top && top < m.End && bytes.Contains(tracee.ReadAll[byte](t.Thread, top, int(min(m.End-top, searched))), saved)
	})
}
