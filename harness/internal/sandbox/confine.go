//go:build linux

package sandbox

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// withheld lists the capabilities with which a process could reach the machine's files despite its
// mounts. Containers lack them too, except for CAP_MKNOD.
var withheld = []uintptr{
	unix.CAP_SYS_ADMIN,       // mounts and namespaces
	unix.CAP_SYS_PTRACE,      // /proc/PID/root of any process
	unix.CAP_DAC_READ_SEARCH, // open_by_handle_at(2)
	unix.CAP_MKNOD, unix.CAP_SYS_RAWIO, unix.CAP_SYS_MODULE, unix.CAP_SYS_BOOT,
	unix.CAP_SYS_PACCT,       // acct(2) writes to a file
	unix.CAP_LINUX_IMMUTABLE, // a file that Rift could not remove
}

// confine restricts the processes that the calling thread starts from now on.
func confine() error {
	if err := unix.Unshare(unix.CLONE_NEWIPC); err != nil {
		return fmt.Errorf("create an IPC namespace: %w", err)
	}
	if err := withholdCapabilities(); err != nil {
		return fmt.Errorf("drop capabilities: %w", err)
	}
	if err := enterLandlock(); err != nil {
		return fmt.Errorf("enter a Landlock domain: %w", err)
	}
	return nil
}

// withholdCapabilities removes capabilities from the two sets through which a program gets them.
func withholdCapabilities() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return err
	}
	for _, c := range withheld {
		sets[c/32].Inheritable &^= 1 << (c % 32)
		if err := unix.Prctl(unix.PR_CAPBSET_DROP, c, 0, 0, 0); err != nil {
			return err
		}
	}
	return unix.Capset(&header, &sets[0])
}

// enterLandlock puts the calling thread into a Landlock domain that allows all access to files. No
// process in a domain can follow the links in /proc/PID of a process outside it. Without Landlock,
// it can follow those of processes that have its user and no more capabilities, such as other
// nodes.
func enterLandlock() error {
	// A domain must handle some access, and always handles this one, which Linux 5.19 can allow.
	const access = unix.LANDLOCK_ACCESS_FS_REFER
	handled := unix.LandlockRulesetAttr{Handled_access_fs: access}
	rules, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&handled)), unsafe.Sizeof(handled), 0)
	if errno != 0 {
		return nil // the kernel is older, or has not enabled Landlock
	}
	defer unix.Close(int(rules))
	root, err := unix.Open("/", unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(root)
	allowed := unix.LandlockPathBeneathAttr{Allowed_access: access, Parent_fd: int32(root)}
	_, _, errno = unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, rules, unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&allowed)), 0, 0, 0)
	if errno == 0 {
		_, _, errno = unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, rules, 0, 0)
	}
	if errno != 0 {
		return errno
	}
	return nil
}
