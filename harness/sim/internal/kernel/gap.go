//go:build linux && amd64

package kernel

import (
	"errors"

	"rift/harness/history"
	"rift/harness/sim/internal/code"
)

// A knownFile is a program or library that a node has mapped.
type knownFile struct {
	code.Identity
	unused *codeFile // of which each world gets a copy; nil until one needs it
	err    error     // why its functions could not be read
}

// identify returns the file with a sum, which this process can read at a path.
func (w *World) identify(file, sum string) *knownFile {
	k := w.known[sum]
	if k == nil {
		id, err := code.Identify(file, sum, w.Scans.Dir)
		if k = (&knownFile{Identity: id}); err != nil {
			k.Role = code.Generated
		}
		w.known[sum] = k
	}
	return k
}

// gap returns why a file gets no holds or no coverage, or "" if it gets both or is not expected to.
// b is nil unless it has been opened. A program speaks for the libraries of its runtime.
func (k *knownFile) gap(name string, b *codeFile) history.GapReason {
	switch {
	case k.Role == code.Shell:
		return history.GapShell
	case (k.Role == code.Interpreter || k.Java) && !k.Library:
		return history.GapInterpreter
	case k.Role == code.VirtualMachine && !k.Library:
		return history.GapVirtualMachine
	case !k.Wanted(name), k.Interprets(name):
		return ""
	case errors.Is(k.err, code.ErrTooLarge):
		return history.GapTooLarge
	case b == nil, b.ownSize == 0:
		return history.GapNoFunctions
	case b.stripped:
		return history.GapStripped
	}
	return ""
}

// Gaps returns the programs and libraries of the nodes' servers that get no holds or no coverage.
func (w *World) Gaps() history.Gaps { return w.gaps }
