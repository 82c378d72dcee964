//go:build linux && amd64

package kernel

import (
	"path"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"
)

// Lacks lists what the programs of a machine have asked for most recently, and a real machine might
// have had. Each entry names its program, as in "kcmp (mysqld)", and the latest comes last.
type Lacks struct {
	Calls []string // and features, which were refused
	Files []string
}

// Lacks returns what the machine's programs have lacked.
func (m *Machine) Lacks() Lacks { return m.lacks }

// lack adds an entry to one of the lists of the machine's Lacks.
func (t *thread) lack(list *[]string, what string) {
	const most = 6
	what += " (" + t.process.program + ")"
	*list = append(remove(*list, what), what)
	*list = (*list)[max(0, len(*list)-most):]
}

// oftenMissing matches the paths that many real machines lack too, and those of processes.
var oftenMissing = regexp.MustCompile(`^/(?:sys/fs/(?:cgroup|selinux)|sys/kernel/mm|dev/(?:shm|fd|log)|proc/(?:self|thread-self|\d+))(?:/|$)`)

// lookFor notes a path if it is missing from the directories that the simulation makes up.
func (t *thread) lookFor(name string) {
	madeUp := strings.HasPrefix(name, "/proc/") || strings.HasPrefix(name, "/sys/") || strings.HasPrefix(name, "/dev/")
	if madeUp && !oftenMissing.MatchString(name) && unix.Lstat(t.machine.root+name, new(unix.Stat_t)) == unix.ENOENT {
		t.lack(&t.machine.lacks.Files, name)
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
