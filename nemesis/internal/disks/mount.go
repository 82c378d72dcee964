//go:build linux

package disks

import (
	"path/filepath"

	"golang.org/x/sys/unix"
)

// isMounted reports whether a file system is mounted on path. It sends no request to that file
// system: a process that is killed while it waits for its own answer never ends.
func isMounted(path string) bool {
	var own, parent unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, 0, &own) == nil &&
		unix.Statx(unix.AT_FDCWD, filepath.Dir(path), unix.AT_STATX_DONT_SYNC, 0, &parent) == nil &&
		(own.Dev_major != parent.Dev_major || own.Dev_minor != parent.Dev_minor)
}
