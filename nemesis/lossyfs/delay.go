//go:build linux

package lossyfs

import (
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/base/sched"
)

// admit waits until a call may reach the disk. If the call must fail, it returns the status.
func (v *volume) admit(c call, n *node, h *fuse.InHeader, cancel <-chan struct{}) fuse.Status {
	if c == callWrite || c == callWriteReserved {
		v.faults.usage.note(h.Pid)
	}
	where := func() string { return v.path(n) }
	e := v.faults.decide(c, where, false)
	for e.stall {
		if !v.hold(h, cancel, math.MaxInt64, e.by) {
			return fuse.EINTR
		}
		e = v.faults.decide(c, where, true)
	}
	if e.delay > 0 && !v.hold(h, cancel, e.delay, e.by) {
		return fuse.EINTR
	}
	return e.status
}

// held counts how long a call was delayed.
func (a *Armed) held(took time.Duration) {
	a.in.mu.Lock()
	defer a.in.mu.Unlock()
	a.counts.Held += took
	a.in.counts.Held += took
}

// hold delays a call until its time is up or its fault is disarmed, and reports whether it may then
// continue. It returns false at once if the caller is killed, since the dead process could not
// disappear otherwise. Other signals do not end the delay, just as with a real disk.
func (v *volume) hold(h *fuse.InHeader, cancel <-chan struct{}, limit time.Duration, by *Armed) bool {
	elapsed := sched.Stopwatch(v.options.context())
	defer func() { by.held(elapsed()) }()
	if ctx := v.options.virtual; ctx != nil {
		sched.WaitAny(ctx, limit, by.gone, v.gone, cancel)
		return !sched.Closed(v.gone) && !sched.Closed(cancel)
	}
	over := time.NewTimer(limit)
	defer over.Stop()
	var again <-chan time.Time
	for {
		select {
		case <-over.C:
			return true
		case <-by.gone:
			return true
		case <-v.gone:
			return false
		case <-cancel:
			// The kernel only reports the first signal.
			cancel = nil
			tick := time.NewTicker(5 * time.Millisecond)
			defer tick.Stop()
			again = tick.C
		case <-again:
		}
		if killed(h.Pid) {
			return false
		}
	}
}

// killed reports whether a thread has been killed.
func killed(tid uint32) bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", tid))
	if err != nil {
		return true
	}
	for line := range strings.Lines(string(status)) {
		// If any signal kills a process, the kernel sends SIGKILL to each of its threads. A SIGKILL
		// for the whole process stays pending while they exit.
		if name, set, _ := strings.Cut(line, ":"); name == "SigPnd" || name == "ShdPnd" {
			if pending, err := strconv.ParseUint(strings.TrimSpace(set), 16, 64); err != nil || pending&(1<<(unix.SIGKILL-1)) != 0 {
				return true
			}
		}
	}
	return false
}
