//go:build linux && amd64

package kernel

import (
	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// mapMemory serves mmap. It asks for huge pages where a runtime, such as Go's or Java's, extends
// its heap. A node starts many times in a run, and in a virtual machine the page faults of a new
// heap cost more than the code that fills it.
func (t *thread) mapMemory() int64 {
	if t.args[3]&(unix.MAP_SHARED|tracee.HeapFlags) != tracee.HeapFlags {
		return t.mmap()
	}
	start := t.execute()
	if start >= 0 {
		t.Inject(unix.SYS_MADVISE, uint64(start), t.args[1], unix.MADV_HUGEPAGE) // not every kernel has them
	}
	return start
}
