package soak

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"rift/internal/cli/interrupt"
)

const (
	// minStderr is how many bytes of the end of a run's standard error are kept.
	minStderr = 8 << 10
	// endTime is how long an interrupted run may take to heal, tear down its cluster and be
	// checked.
	endTime = 3 * time.Minute
)

// Why a run may lack a verdict.
var (
	errTimeout = errors.New("the run took longer than --give-up allows, and was stopped")
	errKilled  = errors.New("the run was killed along with the soak")
	errUnmade  = errors.New("the test could not run")
)

// anyCore leaves the choice of a core to the kernel.
const anyCore = -1

// coreOf returns the core for the runs in one of a soak's slots. A simulation stays on the core on
// which it starts, so two could share one while another is idle. If the soak leaves cores unused,
// that is unlikely, and the kernel knows better which are free.
func coreOf(slot, slots int) int {
	if slots == 1 || slots < runtime.NumCPU() {
		return anyCore
	}
	return slot
}

// A job is a run for a slot, or the shrinking of one.
type job struct {
	Request
	number    int
	simulated bool
	shrinks   bool
	maxTime   time.Duration
}

// An exit is the end of a job.
type exit struct {
	number  int
	shrinks bool
	dir     string // of the run; empty if it is not known
	reason  string // for the error
	err     error  // why the run may lack a verdict
}

// serveSlot does one job after another in child processes, so that the soak survives whatever
// happens to them. When the context is cancelled or a run takes too long, the child is interrupted
// as if by Ctrl-C. It is killed if this process dies.
func serveSlot(ctx context.Context, core int, todo <-chan job, exits chan<- exit) {
	// Pdeathsig fires when the thread that started the child exits. This one exits with the
	// goroutine.
	runtime.LockOSThread()
	bindThread(core)
	var w worker
	defer w.close()
	for j := range todo {
		run := runProcess
		if j.simulated {
			run = w.run
		}
		done := interrupt.Allow(ctx, interrupt.CleanupTime) // the child limits its own time
		limited, cancel := context.WithTimeoutCause(ctx, j.maxTime, errTimeout)
		e := run(limited, j.Request)
		if e.number, e.shrinks = j.number, j.shrinks; limited.Err() != nil {
			e.err = context.Cause(limited)
			e.reason = e.err.Error()
		}
		cancel()
		done()
		exits <- e
	}
}

// child returns a command that runs this program, and that the context interrupts.
func child(ctx context.Context, stderr *tail, args ...string) *exec.Cmd {
	self, err := os.Executable()
	cmd := exec.CommandContext(ctx, self, args...)
	if err != nil {
		cmd.Err = fmt.Errorf("find the rift executable: %w", err)
	}
	cmd.Stderr = stderr
	cmd.SysProcAttr = detached()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = endTime
	return cmd
}

// exitFailed is the exit code of a test that could not run.
const exitFailed = 3

// runProcess runs a test in a process of its own.
func runProcess(ctx context.Context, r Request) exit {
	var stderr tail
	cmd := child(ctx, &stderr, r.Args...)
	err := cmd.Run()
	e := exit{reason: unmadeReason(string(stderr), err), err: err}
	if cmd.ProcessState.ExitCode() == exitFailed {
		e.err = errUnmade
	}
	return e
}

// tail keeps at least the last minStderr bytes that are written to it.
type tail []byte

func (t *tail) Write(b []byte) (int, error) {
	*t = append(*t, b...)
	if len(*t) > 2*minStderr {
		*t = append((*t)[:0], (*t)[len(*t)-minStderr:]...)
	}
	return len(b), nil
}
