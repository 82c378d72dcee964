package host

import (
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"rift/harness/history"
)

// An Exit is the end of a node's first process. Its Time is not set, since hosts do not know the
// run's clock.
type Exit struct {
	history.NodeExit
	Age time.Duration // how long before the report it happened
}

// ExitReporter is a Hosts that reports each exit of a node, at the latest before Kill or Close
// returns.
type ExitReporter interface {
	// OnExit registers f for the exits from now on. f must not call the hosts.
	OnExit(f func(Exit))
}

// Exits implements [ExitReporter] for the hosts that embed it.
type Exits struct{ report atomic.Pointer[func(Exit)] }

// OnExit registers the function that Exited calls.
func (x *Exits) OnExit(f func(Exit)) { x.report.Store(&f) }

// Exited reports an exit.
func (x *Exits) Exited(e Exit) {
	if f := x.report.Load(); f != nil {
		(*f)(e)
	}
}

// NewExit returns the exit of a node whose log in the run directory is complete.
func NewExit(dir, node string, code int) Exit {
	e := Exit{NodeExit: history.NodeExit{Node: node, Code: code}}
	if info, err := os.Stat(LogPath(dir, node)); err == nil {
		e.Logged = info.Size()
	}
	return e
}

// ExitCode returns a process's status as in [history.NodeExit].
func ExitCode(status syscall.WaitStatus) int {
	if status.Signaled() {
		return history.SignalBase + int(status.Signal())
	}
	return status.ExitStatus()
}
