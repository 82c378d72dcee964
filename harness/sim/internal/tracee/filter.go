//go:build linux && amd64

package tracee

import "golang.org/x/sys/unix"

// A runtime extends its heap with a large writable mapping that has HeapFlags, in memory that it
// has reserved before.
const HeapFlags = unix.MAP_ANONYMOUS | unix.MAP_FIXED

// Appends are instructions to put before a [Filter]. They allow pwritev2 with RWF_APPEND and the
// offset 0, which fails for anything but a file.
var Appends = []unix.SockFilter{
	load(number), skip(unix.BPF_JEQ, unix.SYS_PWRITEV2, 0, 5),
	load(arguments + 3*8), skip(unix.BPF_JEQ, 0, 0, 3),
	load(arguments + 5*8), skip(unix.BPF_JEQ, unix.RWF_APPEND, 0, 1), allow,
}

const number, architecture, arguments = 0, 4, 16 // offsets in a seccomp_data

var (
	allow = unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}
	stop  = unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_TRACE}
)

func load(offset uint32) unix.SockFilter {
	return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_ABS, K: offset}
}

func skip(test uint16, k uint32, then, otherwise uint8) unix.SockFilter {
	return unix.SockFilter{Code: unix.BPF_JMP | test, K: k, Jt: then, Jf: otherwise}
}

func fail(errno unix.Errno) unix.SockFilter {
	return unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(errno)}
}

// Filter returns a seccomp filter that stops a thread at every call but the allowed ones. It also
// allows the calls that only ask for a descriptor's flags. It stops at mmap only for
// shared memory, for code, for a heap, and for a [LargeMapping] without a fixed
// address. Calls of other architectures fail, and so does advice that Linux 6.1 lacks.
func Filter(allowed []int) []unix.SockFilter {
	const length, protection, flags = arguments + 1*8, arguments + 2*8, arguments + 3*8 // of mmap
	const advice, highHalf = arguments + 2*8, 4
	f := []unix.SockFilter{
		load(architecture), skip(unix.BPF_JEQ, unix.AUDIT_ARCH_X86_64, 1, 0), fail(unix.ENOSYS),
		load(number),
		skip(unix.BPF_JEQ, unix.SYS_MADVISE, 0, 4), load(advice), skip(unix.BPF_JGT, unix.MADV_COLLAPSE, 0, 1), fail(unix.EINVAL), load(number),
	}
	for _, nr := range allowed {
		f = append(f, skip(unix.BPF_JEQ, uint32(nr), 0, 1), allow)
	}
	for _, query := range [][2]uint32{{unix.SYS_FCNTL, unix.F_GETFD}, {unix.SYS_FCNTL, unix.F_GETFL}} {
		f = append(f, skip(unix.BPF_JEQ, query[0], 0, 4), load(arguments+1*8), skip(unix.BPF_JEQ, query[1], 0, 1), allow, load(number))
	}
	return append(f,
		skip(unix.BPF_JEQ, unix.SYS_MMAP, 1, 0), stop,
		load(flags), skip(unix.BPF_JSET, unix.MAP_SHARED, 0, 1), stop,
		load(protection), skip(unix.BPF_JSET, unix.PROT_EXEC, 0, 1), stop, load(flags),
		skip(unix.BPF_JSET, unix.MAP_FIXED, 0, 5), // the next five allow all but a heap
		skip(unix.BPF_JSET, unix.MAP_ANONYMOUS, 1, 0), allow,
		load(protection), skip(unix.BPF_JSET, unix.PROT_WRITE, 1, 0), allow,
		load(length+highHalf), skip(unix.BPF_JEQ, 0, 1, 0), stop,
		load(length), skip(unix.BPF_JGT, LargeMapping-pageSize, 0, 1), stop, allow)
}
