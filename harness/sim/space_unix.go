//go:build unix

package sim

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// space is a reserved range of addresses. The zero value is empty.
type space struct {
	mapped []byte // the whole range
	usable []byte // from the first address at which a huge page can begin
	opened uint64 // how many bytes of usable can be read and written
}

// hugePage is the size of a huge page. A space is opened in steps of this size, since a few large
// pages are faster than many small ones.
const hugePage = 2 << 20

// reserve reserves a space, and returns it as a slice of length 0, or nil if the system refuses.
func (s *space) reserve() []byte {
	b, err := unix.Mmap(-1, 0, reserved+hugePage, unix.PROT_NONE, unix.MAP_ANON|unix.MAP_PRIVATE|unix.MAP_NORESERVE)
	if err != nil {
		return nil
	}
	skip := -uintptr(unsafe.Pointer(unsafe.SliceData(b))) % hugePage
	s.mapped, s.usable = b, b[skip:][:reserved]
	return s.usable[:0]
}

// open makes the first bytes of the space usable. It returns false if there is no space.
func (s *space) open(size uint64) bool {
	if s.mapped == nil {
		return false
	}
	if size <= s.opened {
		return true
	}
	size = (size + hugePage - 1) / hugePage * hugePage
	more := s.usable[s.opened:size]
	if err := unix.Mprotect(more, unix.PROT_READ|unix.PROT_WRITE); err != nil {
		panic("sim: the system has no memory for a node: " + err.Error())
	}
	advise(more)
	s.opened = size
	return true
}

// trim returns the pages beyond a size to the system. They must be zero, and remain usable.
func (s *space) trim(size uint64) {
	if size < s.opened {
		_ = unix.Madvise(s.usable[size:s.opened], unix.MADV_DONTNEED) // a failure only costs memory
	}
}

// release returns the space to the system.
func (s *space) release() {
	if s.mapped != nil {
		_ = unix.Munmap(s.mapped) // cannot fail: it is mapped
	}
	*s = space{}
}
