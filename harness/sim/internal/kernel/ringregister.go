//go:build linux && amd64

package kernel

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/harness/sim/internal/uring"
)

func (t *thread) ringRegister(r *ring) int64 {
	const maxProbed = 256
	op, addr, n := t.int(1), t.args[2], int(uint32(t.args[3]))
	switch op {
	case uring.RegisterBuffers:
		return failure(t.registerBuffers(r, addr, n))
	case uring.RegisterFiles:
		return failure(t.registerFiles(r, addr, n))
	case uring.RegisterEventFD, uring.RegisterEventFDAsync: // a notification may always be spurious
		return failure(t.registerEvent(r, addr, n))
	case uring.RegisterFilesUpdate:
		u := load[uring.Update](t, addr)
		if n == 0 || u.Reserved != 0 {
			return failure(unix.EINVAL)
		}
		return t.updateFiles(r, int(u.Offset), u.FDs, n)
	case uring.RegisterBuffers2, uring.RegisterFiles2:
		return t.registerResources(r, op == uring.RegisterFiles2, load[uring.Resources](t, addr))
	case uring.RegisterBuffersUpdate, uring.RegisterFilesUpdate2:
		return t.updateResources(r, op == uring.RegisterFilesUpdate2, load[uring.ResourceUpdate](t, addr))
	case uring.RegisterProbe:
		if addr == 0 || n > maxProbed {
			return failure(unix.EINVAL)
		}
		t.Store(addr, uring.Probe(n, supportsOp))
		return 0
	case uring.UnregisterBuffers, uring.UnregisterFiles, uring.UnregisterEventFD:
		if addr != 0 || n != 0 {
			return failure(unix.EINVAL)
		}
		return failure(errnoUnless(r.unregister(op), unix.ENXIO))
	}
	return t.refuse(fmt.Sprint("io_uring_register with the operation ", op), unix.EINVAL)
}

// hasTags reports whether any of n resources has a tag, given the address of those.
func (t *thread) hasTags(addr uint64, n uint32) bool {
	return addr != 0 && slices.Max(tracee.ReadAll[uint64](t.Thread, addr, int(n))) != 0
}

// How many resources a ring may have.
const maxBuffers, maxRingFiles = 1 << 14, 1 << 20

func (t *thread) registerResources(r *ring, files bool, all uring.Resources) int64 {
	switch n, sparse := int(all.Count), all.Flags == uring.Sparse; {
	case n == 0 || n > maxRingFiles || all.Reserved != 0 || all.Flags&^uring.Sparse != 0 || sparse && all.Data != 0:
		return failure(unix.EINVAL)
	case t.hasTags(all.Tags, all.Count):
		return t.refuse("tags of io_uring's resources", unix.EINVAL)
	case !sparse && files:
		return failure(t.registerFiles(r, all.Data, n))
	case !sparse:
		return failure(t.registerBuffers(r, all.Data, n))
	case files && r.files != nil, !files && r.buffers != nil:
		return failure(unix.EBUSY)
	case files:
		r.files = make([]*file, n)
	case n > maxBuffers:
		return failure(unix.EINVAL)
	default:
		r.buffers = make([]tracee.Span, n)
	}
	return 0
}

func (t *thread) updateResources(r *ring, files bool, u uring.ResourceUpdate) int64 {
	switch first, n := int(u.Offset), int(u.Count); {
	case n == 0 || n > maxRingFiles || u.Reserved|u.Reserved2 != 0:
		return failure(unix.EINVAL)
	case t.hasTags(u.Tags, u.Count):
		return t.refuse("tags of io_uring's resources", unix.EINVAL)
	case files:
		return t.updateFiles(r, first, u.Data, n)
	case r.buffers == nil:
		return failure(unix.ENXIO)
	case first+n > len(r.buffers):
		return failure(unix.EINVAL)
	default:
		buffers, errno := t.loadBuffers(u.Data, n)
		return t.outcome(copy(r.buffers[first:], buffers), errno)
	}
}

// unregister reports whether there was anything to unregister.
func (r *ring) unregister(op int) (had bool) {
	switch op {
	case uring.UnregisterBuffers:
		had, r.buffers = r.buffers != nil, nil
	case uring.UnregisterFiles:
		had = r.files != nil
		r.dropFiles()
	default:
		had = r.event != nil
		r.dropEvent()
	}
	return had
}

func (t *thread) registerBuffers(r *ring, addr uint64, n int) (errno unix.Errno) {
	switch {
	case addr == 0:
		return unix.EFAULT
	case r.buffers != nil:
		return unix.EBUSY
	case n == 0 || n > maxBuffers:
		return unix.EINVAL
	}
	r.buffers, errno = t.loadBuffers(addr, n)
	return errno
}

func (t *thread) loadBuffers(addr uint64, n int) ([]tracee.Span, unix.Errno) {
	const largest = 1 << 30
	buffers := tracee.ReadAll[tracee.Span](t.Thread, addr, n)
	if slices.ContainsFunc(buffers, func(b tracee.Span) bool { return (b.Addr == 0) != (b.Len == 0) || b.Len > largest }) {
		return nil, unix.EFAULT
	}
	return buffers, 0
}

// hasBuffer reports whether some memory lies in the registered buffer with an index.
func (r *ring) hasBuffer(index uint16, s tracee.Span) bool {
	if int(index) >= len(r.buffers) {
		return false
	}
	b := r.buffers[index]
	return b.Addr <= s.Addr && s.Len <= b.Len && s.Addr-b.Addr <= b.Len-s.Len
}

func (t *thread) registerFiles(r *ring, addr uint64, n int) unix.Errno {
	switch {
	case addr == 0:
		return unix.EFAULT
	case r.files != nil:
		return unix.EBUSY
	case n == 0:
		return unix.EINVAL
	case n > maxRingFiles:
		return unix.EMFILE
	}
	r.files = make([]*file, n)
	if t.updateFiles(r, 0, addr, n) != int64(n) {
		r.dropFiles()
		return unix.EBADF
	}
	return 0
}

// updateFiles replaces registered files with those of the n descriptors at an address. It returns
// how many it has replaced.
func (t *thread) updateFiles(r *ring, first int, addr uint64, n int) int64 {
	switch {
	case r.files == nil:
		return failure(unix.ENXIO)
	case first+n > len(r.files):
		return failure(unix.EINVAL)
	}
	for i, fd := range tracee.ReadAll[int32](t.Thread, addr, n) {
		if fd == uring.SkipFile {
			continue
		}
		var f *file
		if fd >= 0 && !is[*ring](t.process.fds[int(fd)].objectOrNil()) {
			f = t.retain(int(fd))
		}
		switch r.setFile(first+i, f); {
		case f != nil || fd == -1:
		case i == 0:
			return failure(unix.EBADF)
		default:
			return int64(i)
		}
	}
	return int64(n)
}

func (r *ring) setFile(slot int, f *file) {
	if r.files[slot], f = f, r.files[slot]; f != nil {
		f.release()
	}
}

func (r *ring) dropFiles() {
	for slot := range r.files {
		r.setFile(slot, nil)
	}
	r.files = nil
}

// retainFor is like retain, for a request that may name a registered file instead.
func (t *thread) retainFor(r *ring, fd int32, registered bool) *file {
	if !registered {
		return t.retain(int(fd))
	}
	if fd < 0 || int(fd) >= len(r.files) || r.files[fd] == nil {
		return nil
	}
	r.files[fd].refs++
	return r.files[fd]
}

func (t *thread) registerEvent(r *ring, addr uint64, n int) (errno unix.Errno) {
	switch {
	case n != 1:
		return unix.EINVAL
	case r.event != nil:
		return unix.EBUSY
	}
	r.event, errno = t.retainEventFile(int(load[int32](t, addr)))
	return errno
}

func (r *ring) dropEvent() {
	if r.event != nil {
		r.event.release()
		r.event = nil
	}
}
