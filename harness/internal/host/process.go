//go:build linux

package host

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"rift/nemesis/cgroup"
)

// Process is a running process, held by a PID file descriptor: its end is noticed, and its number
// is never mistaken for that of a later process.
type Process struct {
	PID int
	fd  int
}

// OpenProcess holds a process. The error is unix.ESRCH if there is none with this number.
func OpenProcess(pid int) (*Process, error) {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil, fmt.Errorf("open process %d: %w", pid, err)
	}
	return &Process{PID: pid, fd: fd}, nil
}

// Ended reports whether the process is gone.
func (p *Process) Ended() bool { return p.poll(0) }

func (p *Process) poll(milliseconds int) bool {
	fds := []unix.PollFd{{Fd: int32(p.fd), Events: unix.POLLIN}}
	for {
		n, err := unix.Poll(fds, milliseconds)
		if err == unix.EINTR {
			continue
		}
		return err != nil || n > 0
	}
}

// Kill ends the process with SIGKILL, and returns when it is gone.
func (p *Process) Kill(ctx context.Context) error {
	if err := unix.PidfdSendSignal(p.fd, unix.SIGKILL, nil, 0); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("kill process %d: %w", p.PID, err)
	}
	return p.Wait(ctx)
}

// Wait returns when the process is gone or the context ends.
func (p *Process) Wait(ctx context.Context) error {
	const interval = 50 // milliseconds between looks at the context
	for !p.poll(interval) {
		if ctx.Err() != nil {
			return fmt.Errorf("wait for process %d to end: %w", p.PID, ctx.Err())
		}
	}
	return nil
}

// Close lets go of the process, which may run on.
func (p *Process) Close() { unix.Close(p.fd) }

// Thaw lets the processes in a control group go on, if a fault has frozen them: in version 1 a
// frozen process cannot be killed. An empty path is no group.
func Thaw(path string) error {
	if path == "" {
		return nil
	}
	g, err := cgroup.Open(path)
	if err != nil {
		return err
	}
	err = g.Thaw()
	if _, unknown := g.Frozen(); unknown != nil {
		return nil // it has gone, perhaps just now, or nothing can freeze it
	}
	return err
}
