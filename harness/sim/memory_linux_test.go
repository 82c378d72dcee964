package sim

import (
	"bytes"
	"os"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

func TestAnIdleMemoryIsNotAsLargeAsItsLargestGuest(t *testing.T) {
	const size = maxKept + 2*hugePage
	var all memories
	first := all.Allocate(0, 0)
	used := first.Reallocate(size)
	copy(used, bytes.Repeat([]byte{1}, size))
	first.Free()

	pages := make([]byte, size/os.Getpagesize())
	if _, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&used[0])), size, uintptr(unsafe.Pointer(&pages[0]))); errno != 0 {
		t.Fatal(errno)
	}
	if resident := bytes.Count(pages, []byte{1}) * os.Getpagesize(); resident > maxKept {
		t.Errorf("%d bytes are resident, want at most %d", resident, maxKept)
	}
	next := all.Allocate(0, 0)
	defer next.(*memory).space.release()
	if reused := next.Reallocate(size); &reused[0] != &used[0] || bytes.Count(reused, []byte{0}) != size {
		t.Error("the next guest did not get the same memory, all zero")
	}
}
