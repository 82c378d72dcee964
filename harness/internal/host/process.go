//go:build linux

package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"rift/nemesis/cgroup"
)

// Process is a handle to a running process. It uses a pidfd, so it detects the process's exit and
// is safe against PID reuse.
type Process struct {
	PID int
	fd  int
}

// OpenProcess returns a handle to a process. The error wraps unix.ESRCH if the process does not
// exist.
func OpenProcess(pid int) (*Process, error) {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return nil, fmt.Errorf("open process %d: %w", pid, err)
	}
	return &Process{PID: pid, fd: fd}, nil
}

// Ended reports whether the process has exited.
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

// Kill sends SIGKILL and waits for the process to exit.
func (p *Process) Kill(ctx context.Context) error {
	if err := unix.PidfdSendSignal(p.fd, unix.SIGKILL, nil, 0); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("kill process %d: %w", p.PID, err)
	}
	return p.Wait(ctx)
}

// Wait waits until the process exits or ctx is done.
func (p *Process) Wait(ctx context.Context) error {
	const interval = 50 // milliseconds between checks of ctx
	for !p.poll(interval) {
		if ctx.Err() != nil {
			return fmt.Errorf("wait for process %d to exit: %w", p.PID, ctx.Err())
		}
	}
	return nil
}

// Close releases the handle. The process may keep running.
func (p *Process) Close() { unix.Close(p.fd) }

// Thaw unfreezes a cgroup that a fault has frozen; in cgroup v1 a frozen process cannot be killed.
// It does nothing if path is empty.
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
		return nil // the group is gone, or cannot be frozen
	}
	return err
}

// StopSignal returns the signal that asks the program to stop.
func (l Launch) StopSignal() unix.Signal {
	return cmp.Or(unix.SignalNum(l.Stop), unix.SIGTERM)
}
