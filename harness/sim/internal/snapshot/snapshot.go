//go:build linux && amd64

// Package snapshot saves a running simulation, and later continues from there, as often as needed.
//
// A snapshot has two halves. The tracer saves what the real kernel has of its machines on a
// [Stack]: files, descriptors, System V objects, and a copy of each process that never runs. The
// tracer's parent then saves the tracer itself in an [Image], with its coroutines, timers and disk
// models. A restore goes the other way:
//
//	tracer                 parent
//	stack.Push(world)
//	reads its next order   image, err := Capture(tracer)
//	runs on ...
//	                       image.Rewind()
//	reads its next order
//	stack.Restore()
//
// A rewound tracer has forgotten the later snapshots, and Restore removes them. All that a snapshot
// keeps is memory of those two processes, or a child of the tracer, so nothing outlives them.
//
// After an error, the simulation cannot continue.
package snapshot

import (
	"fmt"
	"os"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/rootfs"
	"rift/harness/sim/internal/tracee"
)

// A World describes the real state of a simulation. All of its threads must be stopped.
type World struct {
	Processes []Process
	IPC       []*IPC
	// Skip is a file that the caller saves itself.
	Skip string
	// TemplateID is the first of some IDs that no program gets.
	TemplateID int
}

// A Stack holds the tracer's halves of some snapshots. The tracer must be the first process of its
// PID namespace.
type Stack struct{ saved []*snapshot }

// A snapshot is what the real kernel has of a world.
type snapshot struct {
	World
	store       *store
	files       *files
	descriptors *descriptors
	processes   []*process
	objects     []*objects
}

// Push saves a world, and returns how many bytes of memory that takes. It fails if that would be
// more than limit. It has no effect on the programs.
func (s *Stack) Push(w World, limit int64) (size int64, err error) {
	defer tracee.Catch(&err)
	own := slices.DeleteFunc(ownDescriptors(), s.holds)
	n := &snapshot{World: w, store: newStore(limit)}
	n.files = saveFiles(n.store, w.Skip)
	n.descriptors = &descriptors{files: n.files}
	n.descriptors.saveOwn(own)
	for _, ipc := range w.IPC {
		n.objects = append(n.objects, saveObjects(ipc, n.store))
	}
	for _, p := range w.Processes {
		n.processes = append(n.processes, n.saveProcess(p))
	}
	s.saved = append(s.saved, n)
	return n.store.size, nil
}

// Pop frees the last snapshot.
func (s *Stack) Pop() (err error) {
	defer tracee.Catch(&err)
	last := s.saved[len(s.saved)-1]
	s.saved = s.saved[:len(s.saved)-1]
	kill(last.templates())
	for _, fd := range last.store.held {
		unix.Close(fd)
	}
	return nil
}

// Restore makes the real kernel agree with a tracer that has just been rewound to its last Push.
func (s *Stack) Restore() (err error) {
	defer tracee.Catch(&err)
	last := s.saved[len(s.saved)-1]
	kill(slices.DeleteFunc(tracee.Children(), s.spares))
	for _, fd := range slices.DeleteFunc(ownDescriptors(), s.holds) {
		last.descriptors.reset(fd)
	}
	last.descriptors.restoreKept()
	last.files.restore()
	segments := make(map[*IPC]map[uint64]uint64)
	for _, o := range last.objects {
		segments[o.ipc] = o.restore()
	}
	var threads [][]*tracee.Remote
	for _, p := range last.processes { // first, since a descriptor may refer to one of them
		threads = append(threads, p.spawn())
	}
	defer last.descriptors.reopen()()
	for i, p := range last.processes {
		p.restore(threads[i], segments[p.IPC])
	}
	return nil
}

// holds reports whether a descriptor of the tracer belongs to a snapshot.
func (s *Stack) holds(fd int) bool {
	return slices.ContainsFunc(s.saved, func(n *snapshot) bool { return slices.Contains(n.store.held, fd) })
}

// spares reports whether a process outlives a restore.
func (s *Stack) spares(id int) bool {
	return slices.ContainsFunc(s.saved, func(n *snapshot) bool { return slices.Contains(n.templates(), id) })
}

func (s *snapshot) templates() (ids []int) {
	for _, p := range s.processes {
		ids = append(ids, p.template)
	}
	return ids
}

// kill kills some children of the tracer, and waits until they are gone.
func kill(ids []int) {
	for _, id := range ids {
		_ = unix.Kill(id, unix.SIGKILL) // it exists until it is reaped
	}
	for len(ids) > 0 {
		if s := tracee.Wait(tracee.Any); s.Event == tracee.Exited {
			ids = slices.DeleteFunc(ids, func(id int) bool { return id == s.ID })
		}
	}
}

// check panics like package tracee if there is an error.
func check(err error, format string, args ...any) {
	if err != nil {
		tracee.Failf("%s: %w", fmt.Sprintf(format, args...), err)
	}
}

// list returns the names in a directory.
func list(dir string) []string {
	names, err := rootfs.Names(dir)
	check(err, "list %s", dir)
	return names
}

// numbers returns the names in a directory that are numbers.
func numbers(dir string) (all []int) {
	for _, name := range list(dir) {
		if n, err := strconv.Atoi(name); err == nil {
			all = append(all, n)
		}
	}
	return all
}

func readFile(path string) string {
	content, err := os.ReadFile(path)
	check(err, "read a file")
	return string(content)
}
