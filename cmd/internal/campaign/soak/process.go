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

// errTimeout is the error of a run that was stopped because it took too long.
var errTimeout = errors.New("the run timed out and was stopped")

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

// makeRun runs a test in a child process, so that the soak survives whatever happens to it, and
// returns the end of its standard error. When the context is cancelled or the run takes too long,
// the child is interrupted as if by Ctrl-C. It is killed if this process dies.
func makeRun(ctx context.Context, args []string, maxTime time.Duration, core int) (stderr string, err error) {
	defer interrupt.Allow(ctx, interrupt.CleanupTime)() // the child limits its own time
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find the rift executable: %w", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, maxTime, errTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, self, args...)
	var end tail
	cmd.Stderr = &end
	cmd.SysProcAttr = detached()
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = endTime
	// Pdeathsig fires when the thread that started the child exits, so keep that thread alive.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer bindThread(core)()
	err = cmd.Run()
	if cause := context.Cause(ctx); err != nil && cause != nil {
		err = cause
	}
	return string(end), err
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
