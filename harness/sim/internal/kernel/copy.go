//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"io"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
)

// copyRange serves copy_file_range.
func (t *thread) copyRange() int64 {
	const in, out = 0, 2 // the arguments with the descriptors; each is followed by that of an offset
	from, inErr := t.rangeEnd(in, unix.O_WRONLY)
	to, outErr := t.rangeEnd(out, unix.O_RDONLY)
	count := int64(min(t.args[4], unlimited, uint64(max(0, from.size-from.offset))))
	switch {
	case inErr != 0 || outErr != 0:
		return failure(cmp.Or(inErr, outErr))
	case to.appends:
		return failure(unix.EBADF)
	case uint32(t.args[5]) != 0, from.id == to.id && max(from.offset, to.offset) < min(from.offset, to.offset)+count:
		return failure(unix.EINVAL)
	}
	return t.withBuffer(func(buffer uint64) (copied int64) {
		var last int64
		for whole := true; whole && copied < count && !t.dead; copied += max(last, 0) {
			read := t.perform(unix.SYS_PREAD64, t.args[in], buffer, uint64(min(count-copied, chunk)), uint64(from.offset+copied))
			if last = read; read > 0 && !t.dead {
				last = t.perform(unix.SYS_PWRITE64, t.args[out], buffer, uint64(read), uint64(to.offset+copied))
			}
			whole = read > 0 && last == read
		}
		if !t.dead {
			t.setOffset(in, from.offset+copied)
			t.setOffset(out, to.offset+copied)
		}
		return cmp.Or(copied, last)
	})
}

// A rangeEnd is one of the files of copy_file_range.
type rangeEnd struct {
	id           fileID
	offset, size int64
	appends      bool
}

// rangeEnd describes the file in an argument, which must not have been opened with some mode.
func (t *thread) rangeEnd(arg int, wrongMode int64) (e rangeEnd, _ unix.Errno) {
	var st unix.Stat_t
	flags := t.Inject(unix.SYS_FCNTL, t.args[arg], unix.F_GETFL)
	switch err := inode.Stat(t.Proc(fmt.Sprint("fd/", t.int(arg))), &st); {
	case flags < 0 || err != nil:
		return e, unix.EBADF
	case st.Mode&unix.S_IFMT == unix.S_IFDIR:
		return e, unix.EISDIR
	case st.Mode&unix.S_IFMT != unix.S_IFREG:
		return e, unix.EINVAL
	case flags&unix.O_ACCMODE == wrongMode:
		return e, unix.EBADF
	}
	e = rangeEnd{fileID{st.Dev, st.Ino}, load[int64](t, t.args[arg+1]), st.Size, flags&unix.O_APPEND != 0}
	if t.args[arg+1] == 0 {
		e.offset = t.Inject(unix.SYS_LSEEK, t.args[arg], 0, io.SeekCurrent)
	}
	if e.offset < 0 {
		return e, unix.EOVERFLOW
	}
	return e, 0
}

// setOffset sets the offset that follows a descriptor among the arguments, or else its own.
func (t *thread) setOffset(arg int, offset int64) {
	if at := t.args[arg+1]; at != 0 {
		store(t, at, offset)
	} else {
		t.Inject(unix.SYS_LSEEK, t.args[arg], uint64(offset), io.SeekStart)
	}
}
