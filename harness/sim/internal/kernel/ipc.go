//go:build linux && amd64

package kernel

import (
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// System V semaphores and shared memory are real. Their IDs are not, since an object that is
// restored from a snapshot gets a new one. Programs know each by its index in a list of the real
// IDs.

// enterIPC moves this thread, and so the next program that it starts, to the machine's own
// namespace for System V IPC.
func (m *Machine) enterIPC() (err error) {
	if m.ipc.Namespace != 0 {
		err = unix.Setns(m.ipc.Namespace, unix.CLONE_NEWIPC)
	} else if err = unix.Unshare(unix.CLONE_NEWIPC); err == nil {
		m.ipc.Namespace, err = unix.Open("/proc/thread-self/ns/ipc", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	}
	if err != nil {
		return fmt.Errorf("enter the IPC namespace of %s: %w", m.Name, err)
	}
	return nil
}

// ipcObjects returns the real IDs of the kind of object that the current call concerns.
func (t *thread) ipcObjects() *[]int {
	if t.nr == unix.SYS_SHMGET || t.nr == unix.SYS_SHMAT || t.nr == unix.SYS_SHMCTL {
		return &t.machine.ipc.Segments
	}
	return &t.machine.ipc.Semaphores
}

// ipcGet serves shmget and semget.
func (t *thread) ipcGet() int64 {
	all, real := t.ipcObjects(), t.execute()
	if real < 0 {
		return real
	}
	if !slices.Contains(*all, int(real)) {
		*all = append(*all, int(real))
	}
	return int64(slices.Index(*all, int(real)))
}

// ipcArgs returns the arguments of the current call, with the real ID in the first.
func (t *thread) ipcArgs() [6]uint64 {
	a, id := t.args, t.int(0)
	if all := *t.ipcObjects(); 0 <= id && id < len(all) {
		a[0] = uint64(all[id])
	} else {
		a[0] = ^uint64(0) // the call fails
	}
	return a
}

// ipcControl serves shmctl and semctl.
func (t *thread) ipcControl() int64 {
	a := t.ipcArgs()
	return t.Inject(t.nr, a[:]...)
}

func (t *thread) shmat() int64 {
	t.process.shared = nil
	return t.ipcControl()
}

// semop serves the operations on semaphores.
func (t *thread) semop() int64 {
	type operation struct{ Number, Change, Flags int16 }
	const mostOperations, undo = 500, 0x1000
	a, limit := t.ipcArgs(), time.Duration(-1)
	if t.nr == unix.SYS_SEMTIMEDOP {
		limit = t.timespec(a[3])
	}
	for _, op := range tracee.ReadAll[operation](t.Thread, a[1], int(min(uint32(a[2]), mostOperations))) {
		if op.Flags&unix.IPC_NOWAIT != 0 {
			limit = 0
		}
		t.process.undoes = t.process.undoes || op.Flags&undo != 0
	}
	result := t.repeat(t.deadline(limit), unix.SYS_SEMTIMEDOP, a[0], a[1], a[2], tracee.Zeros)
	if result == tracee.RestartIfAllowed { // this call is never restarted
		return failure(unix.EINTR)
	}
	return result
}
