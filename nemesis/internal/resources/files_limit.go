//go:build linux

package resources

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
	"rift/nemesis/internal/reach"
)

// filesLimit is the limit on one node. The node may be started several times meanwhile, each time
// with other processes.
type filesLimit struct {
	spare   int
	limit   uint64 // of the node's first process when it was limited for the first time; 0 before
	limited []limitedProcess
	host    fault.Host // the node as it was started last
}

// limitedProcess is a process that was limited, and the limit that it had before.
type limitedProcess struct {
	proc.Process
	old unix.Rlimit
}

// lower limits each of the node's processes to the descriptors that it has open, plus the spare
// ones. After a restart, all get the limit that the first process had before: a new process has
// almost nothing open, and could not even start up.
func (l *filesLimit) lower(ctx context.Context, h fault.Host) (fault.Proof, error) {
	if l.limit == 0 {
		awaitSocket(ctx, h.PID)
	}
	start := time.Now()
	l.host = h
	pids, err := proc.Family(h.PID)
	if err != nil {
		return fault.Proof{}, err
	}
	restarted, first := l.limit != 0, l.limit
	for _, pid := range pids {
		limit := l.limit
		if !restarted {
			open, err := openFiles(pid)
			if err != nil {
				return fault.Proof{}, err
			}
			limit = limitFor(open, l.spare)
		}
		if err := l.lowerProcess(pid, limit); err != nil {
			return fault.Proof{}, err
		}
		if pid == h.PID {
			first = limit
		}
	}
	l.limit = first
	applied := time.Since(start)
	if restarted {
		return l.proveRestarted(applied)
	}
	p, err := l.prove(ctx, applied)
	if err != nil || p.Measures["free"] == 0 || p.Measures["waiting"] > 0 {
		return p, err
	}
	return l.tighten(ctx, applied)
}

// startTime limits the wait for a process that has just started.
const startTime = time.Second

// awaitSocket waits until a node has opened a socket. Before that, it may still be loading its
// libraries and runtime, and a limit based on what it has open would keep it from ever starting.
func awaitSocket(ctx context.Context, pid int) {
	began := time.Now()
	fault.Seen(ctx, func() bool {
		pids, _ := proc.Family(pid) // lower reports an error
		return len(pids) == 0 || slices.ContainsFunc(pids, hasSocket) || time.Since(began) > startTime
	})
}

func hasSocket(pid int) bool {
	open, _ := openFiles(pid)
	for fd := range open {
		if target, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, fd)); strings.HasPrefix(target, "socket:") {
			return true
		}
	}
	return false
}

// tighten takes the spare descriptors from a first process that never uses them up, as a server
// does that hands each connection to a new process.
func (l *filesLimit) tighten(ctx context.Context, applied time.Duration) (fault.Proof, error) {
	open, err := openFiles(l.host.PID)
	if err != nil {
		return fault.Proof{}, err
	}
	l.limit = min(l.limit, limitFor(open, 0))
	if err := l.lowerProcess(l.host.PID, l.limit); err != nil {
		return fault.Proof{}, err
	}
	p, err := l.prove(ctx, applied)
	p.Saw = "it keeps no connections open, so its first process got no spare descriptors: " + p.Saw
	return p, err
}

// lowerProcess limits one process and remembers its old limit. It ignores a process that has
// exited.
func (l *filesLimit) lowerProcess(pid int, limit uint64) error {
	p, err := proc.Open(pid)
	if errors.Is(err, unix.ESRCH) {
		return nil
	}
	if err != nil {
		return err
	}
	before := limitedProcess{Process: p}
	if err := prlimit(pid, nil, &before.old); err != nil {
		p.Close()
		return fmt.Errorf("read the open file limit of process %d: %w", pid, err)
	}
	l.limited = append(l.limited, before)
	lowered := unix.Rlimit{Cur: min(limit, before.old.Cur), Max: before.old.Max}
	if err := prlimit(pid, &lowered, nil); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("set the open file limit of process %d: %w", pid, err)
	}
	return nil
}

// raise restores and verifies the old limits of the running processes. Unless another fault holds
// the node, it also checks whether the node accepts a connection.
func (l *filesLimit) raise(ctx context.Context, h *fault.Host) (fault.Proof, error) {
	start := time.Now()
	running := 0
	for len(l.limited) > 0 {
		last := l.limited[len(l.limited)-1]
		restored, err := last.restore(ctx)
		if err != nil {
			return fault.Proof{}, err
		}
		if restored {
			running++
		}
		last.Close()
		l.limited = l.limited[:len(l.limited)-1]
	}
	applied := time.Since(start)
	switch {
	case running == 0:
		return fault.Proof{Proven: true, Applied: applied, Saw: "its processes have exited"}, nil
	case h == nil:
		return fault.Proof{Proven: true, Applied: applied, Saw: "its original limits are restored; another fault holds it"}, nil
	}
	// How soon the node accepts a connection is up to the node, so it is not part of the proof.
	took, accepted, err := accepts(ctx, *h)
	if err != nil || !accepted {
		return fault.Proof{
			Proven: true, Applied: applied,
			Saw: fmt.Sprintf("its original limits are restored, but it accepted no connection within %.0f ms", fault.Milliseconds(took)),
		}, nil
	}
	return fault.Proof{
		Proven: true, Applied: applied,
		Saw:      fmt.Sprintf("its original limits are restored, and it accepted a connection after %.1f ms", fault.Milliseconds(took)),
		Measures: map[string]float64{"accepted_ms": fault.Milliseconds(took)},
	}, nil
}

// restore restores and verifies the old limit of a process. It returns false if the process has
// exited.
func (p limitedProcess) restore(ctx context.Context) (bool, error) {
	if p.Ended(ctx, 0) {
		return false, nil
	}
	var now unix.Rlimit
	err := prlimit(p.PID, &p.old, nil)
	if err == nil {
		err = prlimit(p.PID, nil, &now)
	}
	switch {
	case p.Ended(ctx, 0):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("restore the open file limit of process %d: %w", p.PID, err)
	case now != p.old:
		return false, fmt.Errorf("restore the open file limit of process %d: got %+v, want %+v", p.PID, now, p.old)
	}
	return true, nil
}

// ableToLimitFiles returns an error if the nodes' open file limits cannot be changed. It tries to
// set them to their current values.
func ableToLimitFiles(c fault.Cluster) error {
	if err := ableToSetLimits(c); err != nil {
		return err
	}
	return reach.Able(c)
}

var ableToSetLimits = fault.NewHostCheck("files.able", func(h fault.Host) error {
	var limit unix.Rlimit
	err := prlimit(h.PID, nil, &limit)
	if err == nil {
		err = prlimit(h.PID, &limit, nil)
	}
	if err == nil {
		_, err = openFiles(h.PID)
	}
	if err != nil {
		return fmt.Errorf("set the open file limit of %s (needs root for another user's process): %w", h.Node, err)
	}
	return nil
})
