//go:build linux && amd64

package tracee

import (
	"bytes"
	"encoding/binary"
	"os"
	"strconv"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
)

// A Span is a range of a thread's memory, with the layout of an iovec.
type Span struct{ Addr, Len uint64 }

func (t *Thread) transfer(nr uintptr, b []byte, spans []Span) int {
	if len(b) == 0 || len(spans) == 0 {
		return 0
	}
	local := unix.Iovec{Base: &b[0], Len: uint64(len(b))}
	n, _, errno := unix.RawSyscall6(nr, uintptr(t.ID), uintptr(unsafe.Pointer(&local)), 1, uintptr(unsafe.Pointer(&spans[0])), uintptr(len(spans)), 0)
	if errno != 0 {
		return 0
	}
	return int(n)
}

// Gather fills b from the thread's memory, and returns how many bytes it could read.
func (t *Thread) Gather(b []byte, from ...Span) int {
	return t.transfer(unix.SYS_PROCESS_VM_READV, b, from)
}

// Scatter copies b into the thread's memory, and returns how many bytes it could write.
func (t *Thread) Scatter(b []byte, into ...Span) int {
	return t.transfer(unix.SYS_PROCESS_VM_WRITEV, b, into)
}

// Store copies b to an address, unless that is 0.
func (t *Thread) Store(addr uint64, b []byte) {
	if addr != 0 {
		t.Scatter(b, Span{addr, uint64(len(b))})
	}
}

// LoadString reads a path or another string that ends with a zero.
func (t *Thread) LoadString(addr uint64) string {
	for size := 256; ; size = unix.PathMax {
		b := make([]byte, size)
		s, _, whole := bytes.Cut(b[:t.Gather(b, Span{addr, uint64(size)})], []byte{0})
		if whole || size == unix.PathMax {
			return string(s)
		}
	}
}

// Bytes returns the memory of values without pointers.
func Bytes[T any](values []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), len(values)*int(unsafe.Sizeof(*new(T))))
}

// ReadAll reads n values. What cannot be read is zero.
func ReadAll[T any](t *Thread, addr uint64, n int) []T {
	values := make([]T, n)
	b := Bytes(values)
	t.Gather(b, Span{addr, uint64(len(b))})
	return values
}

// Read reads a value. What cannot be read is zero.
func Read[T any](t *Thread, addr uint64) T { return ReadAll[T](t, addr, 1)[0] }

// Write writes a value, unless the address is 0.
func Write[T any](t *Thread, addr uint64, v T) { t.Store(addr, Bytes([]T{v})) }

// Patch writes into memory that the thread itself may not write, such as code.
func (t *Thread) Patch(addr uint64, b []byte) {
	if _, err := unix.PtracePokeText(t.ID, uintptr(addr), b); err != nil {
		Failf("patch thread %d at %#x: %w", t.ID, addr, err)
	}
}

// WordSize is how many bytes Peek and Poke move.
const WordSize = 8

// Peek reads a word, and reports whether it is mapped.
func (t *Thread) Peek(addr uint64) (word [WordSize]byte, ok bool) {
	_, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_PEEKTEXT, uintptr(t.ID), uintptr(addr), uintptr(unsafe.Pointer(&word)), 0, 0)
	return word, errno == 0
}

// Poke is like Patch for one word, and takes half the time.
func (t *Thread) Poke(addr uint64, word [WordSize]byte) {
	value := uintptr(binary.LittleEndian.Uint64(word[:]))
	if _, _, errno := unix.RawSyscall6(unix.SYS_PTRACE, unix.PTRACE_POKETEXT, uintptr(t.ID), uintptr(addr), value, 0, 0); errno != 0 {
		Failf("patch thread %d at %#x: %w", t.ID, addr, errno)
	}
}

// A Mapping is a line of /proc/PID/maps.
type Mapping struct {
	Start, End, Offset uint64
	Mode               string // such as "r-xp"
	Device, Inode      uint64 // as package inode reports them
	Path               string // as the tracer sees it; empty or in brackets without a file
}

// Span returns the mapping's addresses.
func (m Mapping) Span() Span { return Span{m.Start, m.End - m.Start} }

// IsSegment reports whether the mapping is of System V shared memory. Its Inode is then the ID.
func (m Mapping) IsSegment() bool { return strings.HasPrefix(m.Path, "/SYSV") }

// IsPages reports whether the mapping is that of [Shared].
func (m Mapping) IsPages() bool { return m.Start == sharedAddress }

// Protection returns the mapping's mode as an argument for mmap.
func (m Mapping) Protection() (p uint64) {
	for i, bit := range [...]uint64{unix.PROT_READ, unix.PROT_WRITE, unix.PROT_EXEC} {
		if m.Mode[i] != '-' {
			p |= bit
		}
	}
	return p
}

// Mappings lists the memory of the thread's process.
func (t *Thread) Mappings() (all []Mapping) {
	for line := range strings.Lines(t.readMaps()) {
		f := append(strings.SplitN(strings.TrimSuffix(line, "\n"), " ", 6), "")
		start, end, _ := strings.Cut(f[0], "-")
		major, minor, _ := strings.Cut(f[3], ":")
		device := unix.Mkdev(uint32(hex(major)), uint32(hex(minor)))
		number, _ := strconv.ParseUint(f[4], 10, 64)
		all = append(all, Mapping{hex(start), hex(end), hex(f[2]), f[1], device, inode.Of(device, number), strings.TrimLeft(f[5], " ")})
	}
	return all
}

// ranges is like [Thread.Mappings], but is cheaper, and returns only their addresses.
func (t *Thread) ranges() (all []Mapping) {
	for line := range strings.Lines(t.readMaps()) {
		start, rest, _ := strings.Cut(line, "-")
		end, _, _ := strings.Cut(rest, " ")
		all = append(all, Mapping{Start: hex(start), End: hex(end)})
	}
	return all
}

func (t *Thread) readMaps() string {
	text, err := os.ReadFile(t.Proc("maps"))
	if err != nil {
		Failf("list the memory of thread %d: %w", t.ID, err)
	}
	return string(text)
}

func hex(s string) uint64 {
	n, _ := strconv.ParseUint(s, 16, 64) // the kernel has written it
	return n
}
