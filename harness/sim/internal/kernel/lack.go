//go:build linux && amd64

package kernel

import (
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// A Lack is something that a program has asked for, and that a real machine might have had.
type Lack struct {
	What    string // a call or a feature that was refused, or the path of a missing file
	IsFile  bool
	Program string
}

// maxLacks is how many lacks a machine remembers.
const maxLacks = 8

// Lacked returns what the machine's programs have lacked most recently, the latest last.
func (m *Machine) Lacked() []Lack { return slices.Clone(m.lacked) }

func (t *thread) lack(what string, isFile bool) {
	m, l := t.machine, Lack{what, isFile, t.process.program}
	m.lacked = append(remove(m.lacked, l), l)
	m.lacked = m.lacked[max(0, len(m.lacked)-maxLacks):]
}

// lookFor notes a path if it is missing from the directories that the simulation makes up.
func (t *thread) lookFor(name string) {
	madeUp := strings.HasPrefix(name, "/proc/") || strings.HasPrefix(name, "/sys/") || strings.HasPrefix(name, "/dev/") && !strings.HasPrefix(name, "/dev/shm/")
	if madeUp && !processFile.MatchString(name) && !ownDescriptor.MatchString(name) && unix.Lstat(t.machine.root+name, new(unix.Stat_t)) == unix.ENOENT {
		t.lack(name, true)
	}
}

// looking marks calls that ask whether a file exists.
func (c call) looking() call {
	handle := c.handle
	c.handle = func(t *thread) int64 {
		result := handle(t)
		if paths, ok := pathCalls[t.nr]; ok && !t.machine.Harness && (result == pass || result == failure(unix.ENOENT)) {
			t.lookFor(path.Clean(t.LoadString(t.args[paths.places[0]])))
		}
		return result
	}
	return c
}
