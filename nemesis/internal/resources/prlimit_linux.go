package resources

import (
	"errors"
	"fmt"
	"runtime"

	"golang.org/x/sys/unix"
)

// prlimit is unix.Prlimit for the limit on open files. Root in a container often lacks
// CAP_SYS_RESOURCE, and may then change only the limits of processes that have its real user and
// group. So one thread takes those of the process for the call.
func prlimit(pid int, limit, old *unix.Rlimit) error {
	refused := unix.Prlimit(pid, unix.RLIMIT_NOFILE, limit, old)
	var owner unix.Stat_t
	if !errors.Is(refused, unix.EPERM) || unix.Geteuid() != 0 || unix.Stat(fmt.Sprintf("/proc/%d", pid), &owner) != nil {
		return refused
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	uid, gid := unix.Getuid(), unix.Getgid()
	err := setRealIDs(int(owner.Uid), int(owner.Gid))
	if err == nil {
		err = unix.Prlimit(pid, unix.RLIMIT_NOFILE, limit, old)
	}
	return errors.Join(err, setRealIDs(uid, gid))
}

// setRealIDs sets the real user and group of the calling thread alone. Its effective ones, and so
// its permissions, stay.
func setRealIDs(uid, gid int) error {
	const keep = ^uintptr(0)
	if _, _, errno := unix.RawSyscall(unix.SYS_SETRESGID, uintptr(gid), keep, keep); errno != 0 {
		return errno
	}
	if _, _, errno := unix.RawSyscall(unix.SYS_SETRESUID, uintptr(uid), keep, keep); errno != 0 {
		return errno
	}
	return nil
}
