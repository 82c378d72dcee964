//go:build linux && amd64

package kernel

import (
	"path"
	"regexp"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A seed should give the same run with one more line in the log, and on a machine whose libraries
// are elsewhere.

// incidental reports whether the current call must not affect the schedule: it writes to the node's
// log, the dynamic loader makes it, or it stops only so that it does not depend on this machine.
// Such a call takes no time and ends no turn, unless the thread makes nothing else.
func (t *thread) incidental() bool {
	const patience = 1000
	x := t.process.text
	logs := false
	if t.nr == unix.SYS_WRITE || t.nr == unix.SYS_WRITEV {
		_, logs = t.object(0).(*output)
	}
	loads := x.loader[0] <= t.Regs.Rip && t.Regs.Rip < x.loader[1]
	if t.machine.Harness || t.machine.hold != nil || !logs && !loads && !callFor(t.nr).incidental && !t.mapsData() {
		t.unpaid = 0
		return false
	}
	t.unpaid++
	return t.unpaid <= patience
}

var loaderName = regexp.MustCompile(`^ld-.*\.so(\.\d+)?$`)

// noteLoader remembers a mapping of code, if it is that of the dynamic loader.
func (x *text) noteLoader(m tracee.Mapping) {
	if loaderName.MatchString(path.Base(m.Path)) {
		x.loader = [2]uint64{m.Start, m.End}
	}
}
