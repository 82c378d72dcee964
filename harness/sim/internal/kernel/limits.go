//go:build linux && amd64

package kernel

import (
	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// limits are the resource limits that a process sees, by their numbers.
type limits [unix.RLIMIT_RTTIME + 1]unix.Rlimit

// firstLimits returns the limits of a machine's first process.
func firstLimits() (all limits) {
	const tasks, lockedMemory, queuedBytes = 32768, 8 << 20, 819200
	for i := range all {
		all[i] = unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}
	}
	for resource, limit := range map[int]uint64{
		unix.RLIMIT_NOFILE: tracee.MaxFiles, unix.RLIMIT_STACK: stackSize, unix.RLIMIT_NPROC: tasks, unix.RLIMIT_SIGPENDING: tasks,
		unix.RLIMIT_MEMLOCK: lockedMemory, unix.RLIMIT_MSGQUEUE: queuedBytes, unix.RLIMIT_NICE: 0, unix.RLIMIT_RTPRIO: 0,
	} {
		all[resource] = unix.Rlimit{Cur: limit, Max: limit}
	}
	all[unix.RLIMIT_CORE].Cur = 0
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
	case unix.RLIMIT_NOFILE, unix.RLIMIT_STACK, unix.RLIMIT_FSIZE, unix.RLIMIT_AS, unix.RLIMIT_DATA:
		_ = unix.Prlimit(p.id, resource, &to, nil) // or Rift itself has a lower one
	}
	return 0
}
