//go:build linux && amd64

package kernel

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"

	"golang.org/x/sys/unix"
)

// A seed should give the same run with one more line in the log, and on a machine whose libraries
// are elsewhere. What else a run has taken from this machine is recorded.

// incidental reports whether the current call must not affect the schedule: it writes to the node's
// log, the dynamic loader makes it, or it stops only so that it does not depend on this machine.
// Such a call takes no time and ends no turn, unless the thread makes nothing else. musl's loader
// is also its C library, so it does not count as one.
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

var libraryName = regexp.MustCompile(`\.so(\.\d+)*$`)

// noteRead records a file that a program opens for reading, if the run has not written it.
func (t *thread) noteRead(name string) {
	const maxFiles, maxHashed = 2000, 256 << 10
	w := t.world
	if _, known := w.read[name]; known || !path.IsAbs(name) || libraryName.MatchString(name) || len(w.read) >= maxFiles {
		return
	}
	w.read[name] = ""
	real := t.machine.resolve(name)
	if real == "" {
		return
	}
	info, err := os.Stat(t.machine.root + real)
	if err != nil || !info.Mode().IsRegular() || !info.ModTime().Before(w.Since) {
		return
	}
	if w.read[name] = fmt.Sprint(info.Size(), " bytes"); info.Size() <= maxHashed {
		content, _ := os.ReadFile(t.machine.root + real) // the program cannot read it either
		w.read[name] += fmt.Sprintf(" with hash %.4x", sha256.Sum256(content))
	}
}

// FilesRead describes each file of this machine that a program has opened for reading, by its path.
// Libraries are among the [World.Programs].
func (w *World) FilesRead() map[string]string {
	files := maps.Clone(w.read)
	maps.DeleteFunc(files, func(_, description string) bool { return description == "" })
	return files
}
