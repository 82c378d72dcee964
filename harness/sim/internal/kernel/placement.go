//go:build linux && amd64

package kernel

import (
	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// The calls in this file choose the addresses of large mappings, on which kernels disagree.

func isLarge(size uint64) bool { return size > tracee.LargeMapping-pageSize }

// mapsIncidentally reports whether the current call is an mmap that stops only so that it does not
// depend on this machine.
func (t *thread) mapsIncidentally() bool {
	protection, flags := t.args[2], t.args[3]
	if t.nr != unix.SYS_MMAP || flags&unix.MAP_SHARED != 0 {
		return false
	}
	if protection&unix.PROT_EXEC != 0 {
		return flags&unix.MAP_ANONYMOUS != 0
	}
	return flags&unix.MAP_FIXED == 0
}

// mapMemory serves mmap.
func (t *thread) mapMemory() int64 {
	const placed = unix.MAP_FIXED | unix.MAP_FIXED_NOREPLACE | unix.MAP_32BIT
	a := &t.args
	if a[3]&unix.MAP_HUGETLB != 0 { // few machines have reserved any
		return failure(unix.ENOMEM)
	}
	if a[3]&placed == 0 && isLarge(a[1]) {
		if a[0] = t.FreeAddress(a[0], a[1]); a[0] == 0 {
			return failure(unix.ENOMEM)
		}
		a[3], t.replaced = a[3]|unix.MAP_FIXED_NOREPLACE, true
	}
	switch {
	case t.mapsGenerated():
		return t.mapGenerated()
	case t.mapsIncidentally():
		return pass
	case a[3]&(unix.MAP_SHARED|tracee.HeapFlags) == tracee.HeapFlags:
		return t.mapHeap()
	}
	return t.mmap()
}

// mapHeap asks for huge pages where a runtime, such as Go's or Java's, extends its heap. A node
// starts many times in a run, and in a virtual machine the page faults of a new heap cost more than
// the code that fills it.
func (t *thread) mapHeap() int64 {
	start := t.execute()
	if start >= 0 {
		t.Inject(unix.SYS_MADVISE, uint64(start), t.args[1], unix.MADV_HUGEPAGE) // not every kernel has them
	}
	return start
}

func (t *thread) mremap() int64 {
	t.process.shared = nil // it may move
	a := t.args
	if a[3] != unix.MREMAP_MAYMOVE || !isLarge(a[2]) {
		return pass
	}
	if result := t.Inject(t.nr, a[0], a[1], a[2], 0); result != failure(unix.ENOMEM) && a[1] != 0 {
		return result
	}
	to := t.FreeAddress(0, a[2])
	if to == 0 {
		return failure(unix.ENOMEM)
	}
	return t.Inject(t.nr, a[0], a[1], a[2], a[3]|unix.MREMAP_FIXED, to)
}
