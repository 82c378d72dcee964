package resources

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// probeName is the os.Args[0] with which this program is a probe. It cannot rely on any other
// program, since the image of an agent has none.
const probeName = "rift-probe"

func init() {
	if len(os.Args) != 2 || os.Args[0] != probeName {
		return
	}
	if err := probe(os.Args[1]); err != nil {
		fmt.Fprint(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// probe is the main function of a probe. It closes its standard output when it is ready to be moved
// into the group, and begins when its standard input ends. So it starts outside of the limits.
func probe(bytes string) error {
	size, err := strconv.Atoi(bytes)
	if err != nil {
		return err
	}
	if err := os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0); err != nil {
		return err
	}
	os.Stdout.Close()
	if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
		return err
	}
	for size == 0 {
		unix.Getppid() // any work will do
	}
	return fillMemory(size)
}

// fillMemory uses size bytes, and lets the kernel reclaim them. They count against a limit until it
// is hit, but cause no OOM kill. The kernel could follow the probe's kill with the node's, since it
// does not wait until all of a victim's memory is free.
func fillMemory(size int) error {
	const step = 256 << 10 // well below the min headroom
	memory, err := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		return err
	}
	_ = unix.Madvise(memory, unix.MADV_NOHUGEPAGE) // it fails if the kernel has no huge pages
	for part := range slices.Chunk(memory, step) {
		for i := 0; i < len(part); i += os.Getpagesize() {
			part[i] = 1
		}
		if err := unix.Madvise(part, unix.MADV_FREE); err != nil {
			return fmt.Errorf("mark memory as reclaimable: %w", err)
		}
	}
	return nil
}

// run runs the probe until it exits or enough returns true. It returns the exit status, or -1 if
// the probe was killed.
func (p groupProbe) run(ctx context.Context, enough func() bool) (status int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var complaint strings.Builder
	cmd := exec.CommandContext(ctx, "/proc/self/exe", strconv.FormatInt(p.bytes, 10))
	cmd.Args[0], cmd.Stderr = probeName, &complaint
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: unix.SIGKILL}
	begin, err := cmd.StdinPipe()
	if err != nil {
		return -1, err
	}
	ready, err := cmd.StdoutPipe()
	if err != nil {
		return -1, err
	}
	// For the kernel, the end of the thread that forked is the parent's death.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := cmd.Start(); err != nil {
		return -1, fmt.Errorf("start a probe: %w", err)
	}
	_, _ = io.Copy(io.Discard, ready) // Wait reports a probe that has failed
	ended := make(chan error, 1)
	joined := p.group.Join(cmd.Process.Pid, p.in...)
	if joined != nil {
		cancel()
	}
	begin.Close()
	go func() { ended <- cmd.Wait() }()
	look := time.NewTicker(2 * time.Millisecond)
	defer look.Stop()
	for {
		select {
		case err := <-ended:
			var exit *exec.ExitError
			if err != nil && !errors.As(err, &exit) && ctx.Err() == nil {
				return -1, err
			}
			if cmd.ProcessState.ExitCode() > 0 {
				return -1, fmt.Errorf("run a probe: %w: %s", err, &complaint)
			}
			return cmd.ProcessState.ExitCode(), joined
		case <-look.C:
			if enough() {
				cancel()
			}
		}
	}
}
