//go:build linux && amd64

package kernel

import "golang.org/x/sys/unix"

// asyncIO is the asynchronous I/O of a process.
type asyncIO struct{}

// endAsyncIO is called when a process exits or replaces its program.
func (p *Process) endAsyncIO() { p.async = asyncIO{} }

func asyncCalls() []call {
	return []call{
		refuse("io_setup io_destroy io_submit io_cancel io_getevents io_pgetevents io_uring_setup io_uring_enter io_uring_register", unix.ENOSYS),
	}
}
