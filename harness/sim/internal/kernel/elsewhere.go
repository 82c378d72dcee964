//go:build linux && amd64

package kernel

import (
	"maps"
	"slices"
	"strings"
)

// noteChange records that a command has changed a file or its name, if no crash can undo that.
func (m *Machine) noteChange(name string) {
	if _, onDisk := m.onDisk(name); onDisk || m.disk == nil || m.world.holds.command == nil {
		return
	}
	if m.elsewhere == nil {
		m.elsewhere = make(map[string]bool)
	}
	m.elsewhere[name] = true
}

// TakeChangedElsewhere lists the files that a command has changed outside its lossy disk since the
// last call. It leaves out those of the simulation itself, and shared memory that has been removed.
func (m *Machine) TakeChangedElsewhere() []string {
	defer clear(m.elsewhere)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.elsewhere)), func(name string) bool {
		_, exists := m.identify(name)
		below := func(dir string) bool { return strings.HasPrefix(name, dir) }
		return slices.ContainsFunc([]string{"/rift/", "/.rift/", "/proc/", "/sys/"}, below) || below("/dev/") && !exists
	})
}
