//go:build linux && amd64

package uring

import (
	"math/bits"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// Rings is the kernel's side of a submission ring and a completion ring. They are in a sparse file
// that programs map: a header, the CQEs, the indexes of the submitted SQEs, and after a hole the
// SQEs. As in package tracee, its methods panic with a [tracee.Error] if that file fails.
type Rings struct {
	fd             int
	sqSize, cqSize uint32
	indexed        bool
	sqHead, cqTail uint32
	dropped        uint32
	overflow       []CQE // that wait for room
}

// The offsets of the header's fields, and of the CQEs.
const (
	sqHeadAt = 4 * iota
	sqTailAt
	sqMaskAt
	sqEntriesAt
	sqFlagsAt
	sqDroppedAt
	cqHeadAt
	cqTailAt
	cqMaskAt
	cqEntriesAt
	cqFlagsAt
	cqOverflowAt
	cqesAt = 64
)

const (
	sqeSize, cqeSize = uint32(unsafe.Sizeof(SQE{})), uint32(unsafe.Sizeof(CQE{}))
	indexSize        = 4
)

// The offsets that programs pass to mmap.
const sqRingAt, cqRingAt, sqesAt = 0, 0x8000000, 0x10000000

// Resolve rounds the sizes of the rings up as Linux does, and reports whether they are valid.
func (p *Params) Resolve(entries uint32) bool {
	const maxEntries = 32768
	round := func(n, most uint32) uint32 {
		if n == 0 || n > most && p.Flags&SetupClamp == 0 {
			return 0
		}
		return 1 << bits.Len32(min(n, most)-1)
	}
	p.SQEntries = round(entries, maxEntries)
	if p.Flags&SetupCQSize == 0 {
		p.CQEntries = 2 * p.SQEntries
	}
	p.CQEntries = round(p.CQEntries, 2*maxEntries)
	return p.SQEntries > 0 && p.CQEntries >= p.SQEntries
}

// New takes over an empty file, and creates rings in it. It adds their layout to p, which must be
// resolved.
func New(fd int, p *Params) *Rings {
	r := &Rings{fd: fd, sqSize: p.SQEntries, cqSize: p.CQEntries, indexed: p.Flags&SetupNoSQArray == 0}
	if err := unix.Ftruncate(fd, int64(sqesAt+r.sqSize*sqeSize)); err != nil {
		tracee.Failf("create an io_uring: %w", err)
	}
	put(r, sqMaskAt, [2]uint32{r.sqSize - 1, r.sqSize})
	put(r, cqMaskAt, [2]uint32{r.cqSize - 1, r.cqSize})
	sq, cq := &p.sq, &p.cq
	sq.head, sq.tail, sq.mask, sq.entries = sqHeadAt, sqTailAt, sqMaskAt, sqEntriesAt
	cq.head, cq.tail, cq.mask, cq.entries = cqHeadAt, cqTailAt, cqMaskAt, cqEntriesAt
	cq.flags, cq.overflow, cq.cqes = cqFlagsAt, cqOverflowAt, cqesAt
	if sq.flags, sq.dropped = sqFlagsAt, sqDroppedAt; r.indexed {
		sq.array = r.indexesAt()
	}
	return r
}

// Close closes the file. The rings must not be used afterwards.
func (r *Rings) Close() { unix.Close(r.fd) }

func (r *Rings) indexesAt() uint32 { return cqesAt + r.cqSize*cqeSize }

// Locate returns the offset in the file for one that a program passes to mmap, if that is valid.
func Locate(offset uint64) (inFile uint64, ok bool) {
	if offset == cqRingAt {
		return sqRingAt, true
	}
	return offset, offset == sqRingAt || offset == sqesAt
}

func get[T any](r *Rings, at uint32) T {
	v := make([]T, 1)
	if _, err := unix.Pread(r.fd, tracee.Bytes(v), int64(at)); err != nil {
		tracee.Failf("read an io_uring: %w", err)
	}
	return v[0]
}

func put[T any](r *Rings, at uint32, v T) {
	if _, err := unix.Pwrite(r.fd, tracee.Bytes([]T{v}), int64(at)); err != nil {
		tracee.Failf("write an io_uring: %w", err)
	}
}

// Submitted returns how many requests wait in the submission ring.
func (r *Rings) Submitted() uint32 { return min(get[uint32](r, sqTailAt)-r.sqHead, r.sqSize) }

// Full reports whether the submission ring has no room.
func (r *Rings) Full() bool { return r.Submitted() == r.sqSize }

// Take removes a request from the submission ring, which must have one. It drops it and returns
// false if its index is invalid.
func (r *Rings) Take() (SQE, bool) {
	index := r.sqHead % r.sqSize
	if r.indexed {
		index = get[uint32](r, r.indexesAt()+index*indexSize)
	}
	r.sqHead++
	if put(r, sqHeadAt, r.sqHead); index >= r.sqSize {
		r.dropped++
		put(r, sqDroppedAt, r.dropped)
		return SQE{}, false
	}
	return get[SQE](r, sqesAt+index*sqeSize), true
}

// Completed returns how many results wait in the completion ring.
func (r *Rings) Completed() uint32 { return min(r.cqTail-get[uint32](r, cqHeadAt), r.cqSize) }

// Has reports whether the completion ring has n results, or is full.
func (r *Rings) Has(n uint32) bool { return r.Completed() >= min(n, r.cqSize) }

// Overflows reports whether results wait for room in the completion ring.
func (r *Rings) Overflows() bool { return len(r.overflow) > 0 }

// Post adds a result to the completion ring. If that is full, the result waits for [Rings.Flush].
func (r *Rings) Post(c CQE) {
	const overflows = 1 << 1 // IORING_SQ_CQ_OVERFLOW
	if !r.Overflows() && !r.Has(r.cqSize) {
		r.add(c)
		return
	}
	r.overflow = append(r.overflow, c)
	put[uint32](r, sqFlagsAt, overflows)
}

func (r *Rings) add(c CQE) {
	put(r, cqesAt+r.cqTail%r.cqSize*cqeSize, c)
	r.cqTail++
	put(r, cqTailAt, r.cqTail)
}

// Flush moves waiting results to the completion ring, and reports whether it had room for any.
func (r *Rings) Flush() (moved bool) {
	for ; r.Overflows() && !r.Has(r.cqSize); moved = true {
		r.add(r.overflow[0])
		if r.overflow = r.overflow[1:]; !r.Overflows() {
			put[uint32](r, sqFlagsAt, 0)
		}
	}
	return moved
}

// Quiet reports whether the program has turned off the notifications of its eventfd.
func (r *Rings) Quiet() bool { return get[uint32](r, cqFlagsAt)&1 != 0 }
