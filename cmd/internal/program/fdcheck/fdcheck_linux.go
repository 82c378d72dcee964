package fdcheck

import "syscall"

const (
	needed     = 4 // two for the poller, and two for the pipe
	exitFailed = 3
)

func init() {
	for range needed {
		fd, err := syscall.Dup(syscall.Stderr)
		if err == syscall.EMFILE {
			_, _ = syscall.Write(syscall.Stderr, []byte("cannot start: too many open files; raise the limit with ulimit -n\n"))
			syscall.Exit(exitFailed)
		}
		if err == nil {
			defer syscall.Close(fd)
		}
	}
}
