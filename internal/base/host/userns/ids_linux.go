package userns

import (
	"fmt"
	"os"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// Users returns the user IDs of a new namespace in which this process's user is root. Its
// capabilities apply only to the files of those, so root maps all that it has. It could not enter
// another user's directory otherwise.
func Users() []syscall.SysProcIDMap {
	return mapIDs(os.Geteuid(), unix.CAP_SETUID, "/proc/self/uid_map")
}

// Groups is like [Users], for group IDs.
func Groups() []syscall.SysProcIDMap {
	return mapIDs(os.Getegid(), unix.CAP_SETGID, "/proc/self/gid_map")
}

func mapIDs(own, capability int, file string) (all []syscall.SysProcIDMap) {
	var sets [2]unix.CapUserData
	_ = unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &sets[0]) // or it has none
	ranges, err := os.ReadFile(file)
	if own != 0 || sets[0].Effective&(1<<capability) == 0 || err != nil {
		return []syscall.SysProcIDMap{{HostID: own, Size: 1}}
	}
	for line := range strings.Lines(string(ranges)) {
		var first, outside, size int
		if _, err := fmt.Sscan(line, &first, &outside, &size); err == nil {
			all = append(all, syscall.SysProcIDMap{ContainerID: first, HostID: first, Size: size})
		}
	}
	return all
}
