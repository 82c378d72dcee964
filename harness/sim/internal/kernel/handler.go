//go:build linux && amd64

package kernel

import (
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/code"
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
	return nil
}
