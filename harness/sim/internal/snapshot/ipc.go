//go:build linux && amd64

package snapshot

import (
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// IPC describes a namespace for System V IPC. A restore changes the IDs.
type IPC struct {
	Namespace            int   // a descriptor
	Segments, Semaphores []int // the IDs of its objects; it may have removed some
}

// objects holds the objects of a namespace.
type objects struct {
	ipc                  *IPC
	segments, semaphores []object
}

// An object is a segment or a set of semaphores.
type object struct {
	key, id, mode int
	size          int // in bytes or semaphores
	content       data
}

// The commands of semctl(2).
const getAll, setAll = 13, 17

// listObjects returns those of a kind, shm or sem, in the namespace of this thread. It leaves out
// removed segments, which templates keep like any other shared memory.
func listObjects(kind string) (all []object) {
	const removed = 0o1000
	for line := range strings.Lines(readFile("/proc/sysvipc/" + kind)) {
		var o object
		if _, err := fmt.Sscanf(line, "%d %d %o %d", &o.key, &o.id, &o.mode, &o.size); err == nil && o.mode&removed == 0 {
			all = append(all, o)
		}
	}
	return all
}

func (ipc *IPC) enter() {
	check(unix.Setns(ipc.Namespace, unix.CLONE_NEWIPC), "enter an IPC namespace")
}

func saveObjects(ipc *IPC, s *store) *objects {
	ipc.enter()
	all := &objects{ipc, listObjects("shm"), listObjects("sem")}
	save := func(content []byte) data {
		return s.add([]extent{{0, int64(len(content))}}, func(b []byte, off int64) { copy(b, content[off:]) })
	}
	for i, o := range all.segments {
		attach(o.id, func(memory []byte) { all.segments[i].content = save(memory) })
	}
	for i, o := range all.semaphores {
		values := make([]byte, 2*o.size)
		semctl(o.id, getAll, values)
		all.semaphores[i].content = save(values)
	}
	return all
}

// hasSegment reports whether a mapping is of one of a namespace's saved segments.
func (s *snapshot) hasSegment(ipc *IPC, m tracee.Mapping) bool {
	return m.IsSegment() && slices.ContainsFunc(s.objects, func(all *objects) bool {
		return all.ipc == ipc && slices.ContainsFunc(all.segments, func(o object) bool { return o.id == int(m.Inode) })
	})
}

// restore replaces the objects of the namespace. It returns the new ID of each segment.
func (all *objects) restore() map[uint64]uint64 {
	all.ipc.enter()
	for _, o := range listObjects("shm") {
		_, err := unix.SysvShmCtl(o.id, unix.IPC_RMID, nil)
		check(err, "remove shared memory")
	}
	for _, o := range listObjects("sem") {
		semctl(o.id, unix.IPC_RMID, nil)
	}
	segments, semaphores := make(map[uint64]uint64), make(map[uint64]uint64)
	for _, o := range all.segments {
		id, err := unix.SysvShmGet(o.key, o.size, unix.IPC_CREAT|o.mode)
		check(err, "create shared memory")
		attach(id, o.fill)
		segments[uint64(o.id)] = uint64(id)
	}
	for _, o := range all.semaphores {
		id, _, errno := unix.Syscall(unix.SYS_SEMGET, uintptr(o.key), uintptr(o.size), uintptr(unix.IPC_CREAT|o.mode))
		if errno != 0 {
			tracee.Failf("create semaphores: %w", errno)
		}
		values := make([]byte, 2*o.size)
		o.fill(values)
		semctl(int(id), setAll, values)
		semaphores[uint64(o.id)] = uint64(id)
	}
	renumber(all.ipc.Segments, segments)
	renumber(all.ipc.Semaphores, semaphores)
	return segments
}

func (o object) fill(to []byte) { o.content.load(func(b []byte, off int64) { copy(to[off:], b) }) }

// renumber replaces the IDs of the objects that have new ones. The others no longer exist.
func renumber(ids []int, to map[uint64]uint64) {
	for i, old := range ids {
		if id, ok := to[uint64(old)]; ok {
			ids[i] = int(id)
		}
	}
}

func attach(id int, use func(memory []byte)) {
	memory, err := unix.SysvShmAttach(id, 0, 0)
	check(err, "attach shared memory")
	use(memory)
	check(unix.SysvShmDetach(memory), "detach shared memory")
}

func semctl(id, command int, values []byte) {
	if _, _, errno := unix.Syscall6(unix.SYS_SEMCTL, uintptr(id), 0, uintptr(command), uintptr(unsafe.Pointer(unsafe.SliceData(values))), 0, 0); errno != 0 {
		tracee.Failf("access semaphores: %w", errno)
	}
}
