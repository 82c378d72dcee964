//go:build linux && amd64

package tracee

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The caller chooses the ID of each new thread, so that a seed repeats it. clone3 allows that to a
// thread with IDCapability. Writing to ns_last_pid would be simpler, but containers forbid it.

// IDCapability is the capability that every traced thread must keep.
const IDCapability = unix.CAP_CHECKPOINT_RESTORE

// cloneArgs is the kernel's struct clone_args, followed by the ID to which it points.
type cloneArgs struct {
	flags, pidfd, childID, parentID, exitSignal, stack, stackSize, tls, setID, setIDSize uint64

	id int32
}

const cloneArgsSize = unix.CLONE_ARGS_SIZE_VER1

// at returns the arguments as they must be at an address.
func (a cloneArgs) at(address uint64) cloneArgs {
	a.setID, a.setIDSize = address+uint64(unsafe.Offsetof(a.id)), 1
	return a
}

// FreeID returns the first ID from a number on that no thread has.
func FreeID(id int) int {
	for unix.Kill(id, 0) != unix.ESRCH {
		id++
	}
	return id
}

// AvoidIDs keeps the next threads of the tracer itself from getting IDs in a range. The kernel
// counts up, and cannot be told to go back. So if it is about to reach the range, this skips it.
func AvoidIDs(from, to int) error {
	const margin = 100
	text, err := os.ReadFile("/proc/sys/kernel/ns_last_pid")
	if err != nil {
		return fmt.Errorf("read the last process ID: %w", err)
	}
	last, _ := strconv.Atoi(strings.TrimSpace(string(text))) // the kernel has written it
	for ; from-margin <= last && last < to; last++ {
		// This takes an ID, and then fails, since it cannot store the pidfd at the address 0.
		_, _, _ = unix.RawSyscall(unix.SYS_CLONE, unix.CLONE_VM|unix.CLONE_FILES|unix.CLONE_PIDFD, 0, 0)
	}
	return nil
}
