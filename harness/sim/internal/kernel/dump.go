//go:build linux && amd64

package kernel

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/sim/internal/tracee"
)

// A Core is the core file of a process.
type Core struct {
	File    string // its name in the directory
	Program string // the path of its program on its machine
}

// Dump writes a core file of each of the machine's processes into a directory, and the last calls
// of their threads and their open descriptors into the file threads.txt. Times are given since
// origin. The thread that has run last comes first, so that a debugger opens at a crash. No thread
// may be running.
func (m *Machine) Dump(dir string, origin time.Duration) (cores []Core, err error) {
	var text strings.Builder
	var latest *Process
	if m.latest != nil {
		latest = m.latest.process
	}
	for _, p := range beginningWith(m.processes, latest) {
		var threads []*tracee.Thread
		for _, t := range beginningWith(p.threads, m.latest) {
			threads = append(threads, t.Thread)
			t.describeCalls(&text, origin)
		}
		p.describeDescriptors(&text)
		c := Core{File: fmt.Sprintf("%s.%d.core", p.program, p.id)}
		c.Program, _ = m.readLink(threads[0].Proc("exe")) // only a hint
		cores, err = append(cores, c), errors.Join(err, tracee.WriteCore(filepath.Join(dir, c.File), m.root, threads))
	}
	return cores, errors.Join(err, os.WriteFile(filepath.Join(dir, "threads.txt"), []byte(text.String()), 0o644))
}

// beginningWith returns a copy of a list in which a value comes first, if it has that.
func beginningWith[T comparable](list []T, first T) []T {
	at := max(0, slices.Index(list, first))
	return slices.Concat(list[at:], list[:at])
}

func (t *thread) describeCalls(text *strings.Builder, origin time.Duration) {
	state := "ready to run"
	if !t.runnable || t.awaiting {
		state = "waiting in " + callName(t.nr)
	}
	fmt.Fprintf(text, "thread %d (%s) of process %d: %s\n", t.ID, t.name(), t.process.id, state)
	for i := max(0, t.counted-len(t.recent)); i < t.counted; i++ {
		c := t.recent[i%len(t.recent)]
		fmt.Fprintf(text, "  %12.6f s  %s\n", (c.Time - origin).Seconds(), c)
	}
}

// describeDescriptors lists the files and the network sockets that a process has open.
func (p *Process) describeDescriptors(text *strings.Builder) {
	open := make(map[int]string)
	entries, _ := os.ReadDir(p.threads[0].Proc("fd")) // a process that is exiting has none
	for _, e := range entries {
		fd, _ := strconv.Atoi(e.Name()) // all are numbers
		o := p.fds[fd].objectOrNil()
		if path := p.threads[0].descriptorPath(fd); path != "" && (o == nil || is[*diskFile](o) || is[*plainFile](o)) {
			open[fd] = path
		}
	}
	for fd, d := range p.fds {
		if s, ok := d.objectOrNil().(*socket); ok && s.remote.IsValid() {
			open[fd] = fmt.Sprintf("socket from %s to %s", s.local.AddrPort, s.remote.AddrPort)
		} else if ok && s.local.IsValid() {
			open[fd] = fmt.Sprintf("socket at %s", s.local.AddrPort)
		}
	}
	fmt.Fprintf(text, "files and sockets of process %d:\n", p.id)
	for _, fd := range slices.Sorted(maps.Keys(open)) {
		fmt.Fprintf(text, "  %4d  %s\n", fd, open[fd])
	}
}
