//go:build linux && amd64

package kernel

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/code"
	"rift/harness/sim/internal/rootfs"
	"rift/harness/sim/internal/tracee"
)

// This file has the calls with which a program asks about its machine and its process.

func (t *thread) getrandom() int64 {
	const most = 1 << 20
	return int64(t.Scatter(t.machine.randomBytes(min(t.args[1], most)), tracee.Span{Addr: t.args[0], Len: t.args[1]}))
}

func (m *Machine) randomBytes(n uint64) []byte {
	b := make([]byte, n)
	_, _ = m.entropy.Read(b) // it never fails
	return b
}

func (t *thread) uname() int64 {
	var u unix.Utsname
	copy(u.Sysname[:], "Linux")
	copy(u.Nodename[:], t.machine.Name)
	copy(u.Release[:], rootfs.Release)
	copy(u.Version[:], "#1 SMP")
	copy(u.Machine[:], "x86_64")
	store(t, t.args[0], u)
	return 0
}

func (t *thread) sysinfo() int64 {
	up := t.read(unix.CLOCK_BOOTTIME) / time.Second
	store(t, t.args[0], unix.Sysinfo_t{Uptime: int64(up), Totalram: rootfs.Memory, Freeram: rootfs.Memory / 2, Procs: 1, Unit: 1})
	return 0
}

func (t *thread) getrusage() int64 {
	store(t, t.args[1], unix.Rusage{Utime: timevalOf(t.process.used)})
	return 0
}

func (t *thread) times() int64 {
	store(t, t.args[0], unix.Tms{Utime: int64(t.process.used / clockTick)})
	return int64(t.read(unix.CLOCK_MONOTONIC) / clockTick)
}

// getaffinity may report several processors to Go and Rust programs, whose runtimes would otherwise
// run all tasks on one thread. So would Java with its virtual threads, but it then starts more
// slowly, which only a command can afford. Others would only spin more.
func (t *thread) getaffinity() int64 {
	processors := 1
	if slices.ContainsFunc(t.process.text.images, func(i *image) bool { return i.Go || i.Rust }) || t.process.text.runtime.exports[code.ClassDefinition] != 0 && t.world.holds.command != nil {
		processors = t.world.temper.processors
	}
	store(t, t.args[2], uint64(1)<<processors-1)
	return 8
}

func (t *thread) getcpu() int64 {
	store(t, t.args[0], uint32(0))
	store(t, t.args[1], uint32(0))
	return 0
}

func (t *thread) setUmask() int64 {
	t.process.umask = uint32(t.args[0]) & 0o777
	return pass
}

func (t *thread) prctl() int64 {
	switch t.int(0) {
	case unix.PR_SET_PDEATHSIG: // the kernel would kill the process behind the simulation's back
		t.process.deathSignal = unix.Signal(t.int(1))
		return 0
	case unix.PR_GET_PDEATHSIG:
		store(t, t.args[1], int32(t.process.deathSignal))
		return 0
	case unix.PR_SET_CHILD_SUBREAPER:
		t.process.adopts = t.args[1] != 0
		return 0
	case unix.PR_GET_CHILD_SUBREAPER:
		adopts := int32(0)
		if t.process.adopts {
			adopts = 1
		}
		store(t, t.args[1], adopts)
		return 0
	case unix.PR_SET_KEEPCAPS:
		t.process.keepsCapabilities = t.args[1] != 0 && (t.process.uid == 0 || t.process.keepsCapabilities)
	case unix.PR_SET_DUMPABLE, unix.PR_SET_TSC, unix.PR_CAPBSET_DROP, unix.PR_SET_SECUREBITS, unix.PR_CAP_AMBIENT:
		return 0
	case unix.PR_SET_SECCOMP:
		return t.setSeccomp()
	case unix.PR_SET_VMA: // many kernels lack it
		return failure(unix.EINVAL)
	}
	if t.int(0) > unix.PR_SME_GET_VL && t.int(0) != unix.PR_SET_PTRACER { // the last of Linux 6.1
		return failure(unix.EINVAL)
	}
	return pass
}

// setSeccomp accepts a filter, since Elasticsearch forms no cluster without one. It does not
// install the filter, which would also apply to the calls that the simulation makes in the thread.
func (t *thread) setSeccomp() int64 {
	switch {
	case t.args[1] != unix.SECCOMP_MODE_FILTER:
		return t.refuse("seccomp's strict mode", unix.EINVAL)
	case t.args[2] == 0:
		return failure(unix.EFAULT)
	}
	return 0
}

func (t *thread) setTIDAddress() int64 {
	t.clearID = t.args[0]
	return pass
}
