//go:build linux

package lossyfs

import (
	"strconv"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// usage counts the writes of the programs that use a file system.
type usage struct{ writes atomic.Int64 }

// note counts a write by a thread. The process that serves the mount writes only a few files of its
// own, so it is looked for only as long as the count is small.
func (u *usage) note(thread uint32) {
	const small = 1000
	if u.writes.Load() >= small || thread == interceptedThread || !isOwnThread(thread) {
		u.writes.Add(1)
	}
}

// isOwnThread reports whether a thread belongs to the process that serves the mount.
func isOwnThread(thread uint32) bool {
	return unix.Access("/proc/self/task/"+strconv.Itoa(int(thread)), unix.F_OK) == nil
}

// Writes returns how often other processes have written to the file system since Mount, or since
// the last Sync. A write to a mapped file counts when the kernel writes it back.
func (f *FS) Writes() int { return int(f.faults.usage.writes.Load()) }
