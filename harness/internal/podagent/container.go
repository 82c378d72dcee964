//go:build linux

package podagent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"

	"rift/harness/internal/host"
	"rift/internal/base/container/selfimage"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis/cgroup"
)

// Process is the first process of a container.
type Process struct {
	PID    int
	Cgroup string
}

// Find returns the first process of the container with an ID. If that waits to become a reference
// node, Find waits with it.
var Find = remote.NewFunc("pod.find", func(ctx context.Context, id string) (Process, error) {
	found, err := oldestIn(id)
	for err == nil && launching(found.PID) {
		if !sched.Sleep(ctx, pollInterval) {
			return Process{}, ctx.Err()
		}
	}
	return found, err
})

// oldestIn returns the oldest process of a container. Runtimes put a container's ID into its
// cgroup's name. CRI-O also does that for its monitor, conmon.
func oldestIn(id string) (found Process, err error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return Process{}, err
	}
	var oldest uint64
	for _, p := range all {
		group, _ := cgroup.OfProcess(p.PID, id) // empty if the process has exited
		if id == "" || group == "" || strings.Contains(group, "conmon") {
			continue
		}
		if stat, err := p.Stat(); err == nil && (found.PID == 0 || stat.Starttime < oldest) {
			found, oldest = Process{p.PID, group}, stat.Starttime
		}
	}
	if found.PID == 0 {
		return Process{}, fmt.Errorf("container %.12s has no process", id)
	}
	return found, nil
}

// launching reports whether a process runs LaunchCommand, or is between two programs.
func launching(pid int) bool {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return false
	}
	args, err := p.CmdLine()
	return err == nil && (len(args) == 0 || slices.Equal(args, []string{selfimage.Program, Command, LaunchCommand}))
}

// Wait waits for a process to exit.
var Wait = remote.NewFunc("pod.wait", func(ctx context.Context, p Process) (remote.None, error) {
	return remote.None{}, p.ifRunning(func(held *host.Process) error { return held.Wait(ctx) })
})

// Kill sends SIGKILL to a process, which stops its container.
var Kill = remote.NewFunc("pod.kill", func(ctx context.Context, p Process) (remote.None, error) {
	return remote.None{}, p.ifRunning(func(held *host.Process) error {
		_ = host.Thaw(p.Cgroup) // a group that cannot be thawed could not be frozen either
		return held.Kill(ctx)
	})
})

// ifRunning calls do with the process, unless it has exited. Its PID may have been reused.
func (p Process) ifRunning(do func(*host.Process) error) error {
	held, err := host.OpenProcess(p.PID)
	if errors.Is(err, syscall.ESRCH) {
		return nil
	}
	if err != nil {
		return err
	}
	defer held.Close()
	if group, _ := cgroup.OfProcess(p.PID, p.Cgroup); group == "" {
		return nil
	}
	return do(held)
}
