//go:build linux && amd64

package kernel

import (
	"fmt"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/rootfs"
)

// limits are the resource limits that a process sees, by their numbers.
type limits [unix.RLIMIT_RTTIME + 1]unix.Rlimit

// usualFiles is the soft limit on descriptors. Some programs size their tables by it, or close
// every descriptor below it, and those that need more raise it.
const usualFiles = 4096

// firstLimits returns the limits of a machine's first process.
func firstLimits() (all limits) {
	const tasks, lockedMemory, queuedBytes = 32768, 8 << 20, 819200
	for i := range all {
		all[i] = unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	}
	for resource, limit := range map[int]uint64{
		unix.RLIMIT_NOFILE: rootfs.MaxFiles, unix.RLIMIT_STACK: stackSize, unix.RLIMIT_NPROC: tasks, unix.RLIMIT_SIGPENDING: tasks,
		unix.RLIMIT_MEMLOCK: lockedMemory, unix.RLIMIT_MSGQUEUE: queuedBytes, unix.RLIMIT_NICE: 0, unix.RLIMIT_RTPRIO: 0,
	} {
		all[resource] = unix.Rlimit{Cur: limit, Max: limit}
	}
	all[unix.RLIMIT_CORE].Cur, all[unix.RLIMIT_NOFILE].Cur = 0, usualFiles
	return all
}

// prlimit serves getrlimit, setrlimit and prlimit64.
func (t *thread) prlimit() int64 {
	p, resource, wanted, old := t.process, t.int(0), uint64(0), uint64(0)
	switch t.nr {
	case unix.SYS_GETRLIMIT:
		old = t.args[1]
	case unix.SYS_SETRLIMIT:
		wanted = t.args[1]
	default:
		if other := t.machine.thread(t.int(0)); other != nil {
			p = other.process
		} else if t.int(0) != 0 {
			return failure(unix.ESRCH)
		}
		resource, wanted, old = t.int(1), t.args[2], t.args[3]
	}
	if uint(resource) >= uint(len(p.limits)) {
		return failure(unix.EINVAL)
	}
	before := p.limits[resource]
	if wanted != 0 {
		if errno := p.setLimit(resource, load[unix.Rlimit](t, wanted)); errno != 0 {
			return failure(errno)
		}
	}
	store(t, old, before)
	return 0
}

// setLimit changes a limit. The kernel enforces only those that it would enforce alike everywhere.
func (p *Process) setLimit(resource int, to unix.Rlimit) unix.Errno {
	switch {
	case to.Cur > to.Max:
		return unix.EINVAL
	case to.Max > p.limits[resource].Max:
		return unix.EPERM
	}
	switch p.limits[resource] = to; resource {
	case unix.RLIMIT_NOFILE:
		p.limitFiles()
	case unix.RLIMIT_STACK, unix.RLIMIT_FSIZE, unix.RLIMIT_AS, unix.RLIMIT_DATA:
		_ = unix.Prlimit(p.id, resource, &to, nil) // or Rift itself has a lower one
	}
	return 0
}

// ownFiles returns Rift's own hard limit on descriptors, which no program can exceed.
var ownFiles = sync.OnceValue(func() uint64 {
	var own unix.Rlimit
	_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &own) // the arguments are valid
	return own.Max
})

// limitFiles applies the process's limit on descriptors, as far as Rift's own allows.
func (p *Process) limitFiles() {
	real := unix.Rlimit{Cur: min(p.limits[unix.RLIMIT_NOFILE].Cur, ownFiles()), Max: ownFiles()}
	_ = unix.Prlimit(p.id, unix.RLIMIT_NOFILE, &real, nil) // the process exists
}

// opening marks calls that create descriptors. They end the run if Rift's own limit stops them
// before that of the process would, since the store might then fail through no fault of its own.
func (c call) opening() call {
	handle := c.handle
	c.handle = func(t *thread) int64 {
		result, limit := handle(t), t.process.limits[unix.RLIMIT_NOFILE].Cur
		if result == pass && (t.nr == unix.SYS_OPENAT || t.nr == unix.SYS_OPEN || t.nr == unix.SYS_DUP || t.duplicatesAbove()) {
			result = t.execute() // whatever Rift's limit, since the run must not depend on it
		}
		if wanted := t.wantedDescriptor(); ownFiles() < limit && result == failure(unix.EMFILE) || ownFiles() <= wanted && wanted < limit {
			t.world.Fail(fmt.Errorf("%s needs more than %d descriptors, which is Rift's own limit; raise that with `ulimit -Hn`", t, ownFiles()))
		}
		return result
	}
	return c
}

// duplicatesAbove reports whether the current call is a fcntl that duplicates a descriptor.
func (t *thread) duplicatesAbove() bool {
	return t.nr == unix.SYS_FCNTL && (t.int(1) == unix.F_DUPFD || t.int(1) == unix.F_DUPFD_CLOEXEC)
}

// wantedDescriptor returns the lowest descriptor that the current call may create.
func (t *thread) wantedDescriptor() uint64 {
	switch {
	case t.nr == unix.SYS_DUP2 || t.nr == unix.SYS_DUP3:
		return uint64(t.int(1))
	case t.duplicatesAbove():
		return uint64(t.int(2))
	}
	return 0
}

// String returns the limits as /proc has them.
func (l *limits) String() string {
	const row = "%-25s %-20s %-20s %-10s\n"
	number := func(n uint64) string {
		if n == unix.RLIM_INFINITY {
			return "unlimited"
		}
		return strconv.FormatUint(n, 10)
	}
	text := fmt.Sprintf(row, "Limit", "Soft Limit", "Hard Limit", "Units")
	for i, r := range [len(l)]struct{ name, unit string }{
		{"cpu time", "seconds"},
		{"file size", "bytes"},
		{"data size", "bytes"},
		{"stack size", "bytes"},
		{"core file size", "bytes"},
		{"resident set", "bytes"},
		{"processes", "processes"},
		{"open files", "files"},
		{"locked memory", "bytes"},
		{"address space", "bytes"},
		{"file locks", "locks"},
		{"pending signals", "signals"},
		{"msgqueue size", "bytes"},
		{"nice priority", ""},
		{"realtime priority", ""},
		{"realtime timeout", "us"},
	} {
		text += fmt.Sprintf(row, "Max "+r.name, number(l[i].Cur), number(l[i].Max), r.unit)
	}
	return text
}

// growsPlainFile reports whether the current call may need space for a file outside a lossy disk.
func (t *thread) growsPlainFile() bool {
	switch t.nr {
	case unix.SYS_WRITE, unix.SYS_PWRITE64, unix.SYS_WRITEV, unix.SYS_PWRITEV, unix.SYS_PWRITEV2, unix.SYS_FALLOCATE:
		return is[*plainFile](t.object(0))
	}
	return false
}

// checkCapacity ends the run if the current call lacks space because of the simulation's limit,
// and not because of a fault. Whatever followed would be blamed on the program.
func (t *thread) checkCapacity() {
	needed := int64(1)
	var file unix.Stat_t
	if t.nr == unix.SYS_FALLOCATE && t.args[1]&^unix.FALLOC_FL_KEEP_SIZE == 0 && unix.Stat(t.Proc(fmt.Sprint("fd/", t.int(0))), &file) == nil {
		needed = int64(t.args[3]) - file.Blocks*512
	}
	var st unix.Statfs_t
	if unix.Statfs(t.machine.files.Disks()[0], &st) == nil && (int64(st.Bavail)*st.Bsize < needed || st.Ffree == 0) {
		t.world.Fail(fmt.Errorf("%s has reached the simulation's limit of %d GiB or a million files; make it write less", t, rootfs.Capacity>>30))
	}
}
