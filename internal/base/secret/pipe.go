//go:build unix

package secret

import (
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
)

// An Output takes what a process prints, and appends it to a log with its secrets masked.
type Output struct {
	// File is for the process. The caller must close it once the process has started, or failed to.
	File *os.File

	mu     sync.Mutex
	pipe   syscall.RawConn // nil if File is the log itself
	log    io.WriteCloser  // nil once all processes have closed the pipe
	buffer []byte
}

// pipeSize is how much a pipe holds, unless a process changes that.
const pipeSize = 64 << 10

// Output opens a log for a process. The log stays open until that process and its children have
// exited.
func (r *Redactor) Output(path string) (*Output, error) {
	log, err := r.Append(path)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return &Output{File: log.(*os.File)}, nil
	}
	from, to, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, log.Close())
	}
	o := &Output{File: to, log: log, buffer: make([]byte, pipeSize)}
	o.pipe, _ = from.SyscallConn() // it fails only for a nil file
	go func() {
		defer from.Close()
		_ = o.pipe.Read(func(fd uintptr) bool { // only a closed file or a deadline would fail
			for o.copyOnce(fd) {
			}
			o.mu.Lock()
			defer o.mu.Unlock()
			return o.log == nil
		})
	}()
	return o, nil
}

// copyOnce moves what one read returns from the pipe to the log, and reports whether there may be
// more. It does not wait.
func (o *Output) copyOnce(fd uintptr) (more bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.log == nil {
		return false
	}
	n, err := syscall.Read(int(fd), o.buffer)
	switch {
	case n > 0:
		_, _ = o.log.Write(o.buffer[:n]) // on a full disk, the process must not block
	case err == nil:
		_ = o.log.Close() // likewise; the run's other files report that error
		o.log = nil
	}
	return n > 0 || err == syscall.EINTR
}

// Drain returns when the log has what a process printed before it exited. It does not wait for
// children that keep printing.
func (o *Output) Drain() {
	const maxReads = 32 // more than the largest pipe of an ordinary user takes
	if o.pipe != nil {
		_ = o.pipe.Control(func(fd uintptr) { // if the pipe is closed, the log is complete
			for i := 0; i < maxReads && o.copyOnce(fd); i++ {
			}
		})
	}
}
