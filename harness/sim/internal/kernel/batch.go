//go:build linux && amd64

package kernel

import (
	"io"
	"time"

	"golang.org/x/sys/unix"
)

// The calls in this file are made of several reads and writes.

// chunk is the size of the memory of withBuffer.
const chunk = 64 << 10

// withBuffer calls use with memory that it maps in the process. A call that copies through it takes
// the usual path on each side, with its faults.
func (t *thread) withBuffer(use func(buffer uint64) int64) int64 {
	const anonymous = ^uint64(0)
	buffer := t.Inject(unix.SYS_MMAP, 0, chunk, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS, anonymous, 0)
	if buffer < 0 {
		return buffer
	}
	result := use(uint64(buffer))
	if t.dead {
		return finished
	}
	t.Inject(unix.SYS_MUNMAP, uint64(buffer), chunk)
	return result
}

func (t *thread) sendfile() int64 {
	out, in, offsetAt, count := t.args[0], t.args[1], t.args[2], min(t.args[3], unlimited)
	offset, flags := t.Inject(unix.SYS_LSEEK, in, 0, io.SeekCurrent), t.Inject(unix.SYS_FCNTL, out, unix.F_GETFL)
	switch {
	case flags < 0 || offset == failure(unix.EBADF):
		return failure(unix.EBADF)
	case offset < 0 && offsetAt != 0:
		return offset
	case offsetAt != 0:
		offset = load[int64](t, offsetAt)
	}
	if offset < 0 || flags&unix.O_APPEND != 0 {
		return failure(unix.EINVAL)
	}
	return t.withBuffer(func(buffer uint64) int64 {
		var sent, last int64
		for whole := true; whole && uint64(sent) < count && !t.dead; sent += max(last, 0) {
			read := t.perform(unix.SYS_PREAD64, in, buffer, min(count-uint64(sent), chunk), uint64(offset+sent))
			if last = read; read > 0 && !t.dead {
				last = t.perform(unix.SYS_WRITE, out, buffer, uint64(read))
			}
			whole = read > 0 && last == read
		}
		if sent == 0 || t.dead {
			return last
		}
		if store(t, offsetAt, offset+sent); offsetAt == 0 {
			t.Inject(unix.SYS_LSEEK, in, uint64(offset+sent), io.SeekStart)
		}
		return sent
	})
}

func (t *thread) sendMessages() int64 { return t.eachMessage(unix.SYS_SENDMSG, never) }

// receiveMessages serves recvmmsg. As on Linux, it looks at its timeout only after each message.
func (t *thread) receiveMessages() int64 {
	return t.eachMessage(unix.SYS_RECVMSG, t.deadline(t.timespec(t.args[4])))
}

// eachMessage makes a call for each struct mmsghdr of the current one, until one fails.
func (t *thread) eachMessage(nr int, deadline time.Duration) (done int64) {
	const size, most = 64, 1024
	fd, at, count, flags := t.args[0], t.args[1], int64(min(uint32(t.args[2]), most)), t.args[3]
	for ; done < count && (done == 0 || t.world.now < deadline); done, at = done+1, at+size {
		switch result := t.perform(nr, fd, at, flags&^unix.MSG_WAITFORONE); {
		case result < 0 && done == 0:
			return result
		case result < 0:
			return done
		default:
			store(t, at+unix.SizeofMsghdr, uint32(result))
		}
		if flags&unix.MSG_WAITFORONE != 0 {
			flags |= unix.MSG_DONTWAIT
		}
	}
	return done
}
