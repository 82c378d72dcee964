//go:build linux && amd64

package kernel

import (
	"golang.org/x/sys/unix"
)

// A seed should give the same run with one more line in the log, with more files in a directory,
// and on a machine whose libraries are elsewhere.

// incidental reports whether the current call must not affect the schedule: it writes to the node's
// log, it continues a long listing, the dynamic loader makes it, or it stops only so that it does
// not depend on this machine. Such a call takes no time and ends no turn, unless the thread makes
// nothing else. musl's loader is also its C library, so it does not count as one.
func (t *thread) incidental() bool {
	const patience = 1000
	x := t.process.text
	loads := x.loader[0] <= t.Regs.Rip && t.Regs.Rip < x.loader[1]
	stops := callFor(t.nr).incidental || t.mapsIncidentally() || t.readsWatchedClock() || t.continuesListing()
	if t.asksForTerminal() {
		return true
	}
	// A busy loop may make no other call at which the rest of its process could get a turn.
	logs := t.logs() && !t.busy.mustPause()
	if t.machine.Harness || t.machine.hold != nil || !logs && !loads && !stops {
		t.unpaid = 0
		return false
	}
	t.unpaid++
	return t.unpaid <= patience
}

// logs reports whether the current call writes to the node's log.
func (t *thread) logs() (ok bool) {
	if t.nr == unix.SYS_WRITE || t.nr == unix.SYS_WRITEV {
		_, ok = t.object(0).(*output)
	}
	return ok
}
