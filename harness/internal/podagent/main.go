//go:build linux

package podagent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"rift/harness/internal/host"
	"rift/harness/internal/tags"
	"rift/internal/base/container/selfimage"
	"rift/internal/base/sched"
)

// pollInterval is the time between checks of something that sends no notifications.
const pollInterval = 20 * time.Millisecond

// Main is the first process of one of Rift's own pods. The arguments are those after Command.
func Main(ctx context.Context, args []string) error {
	if self, _ := os.Executable(); self != selfimage.Program || os.Getenv(apiHostVariable) == "" {
		return errors.New("this command is only for the pods that --cluster kubernetes starts")
	}
	switch {
	case len(args) == 2 && args[0] == HoldCommand && args[1] != "" && tags.Of(args[1]) == args[1]:
		<-ctx.Done()
		return cleanUp(args[1])
	case len(args) == 1 && args[0] == LaunchCommand:
		return launch(ctx)
	}
	return fmt.Errorf("invalid arguments %q: must be %s TAG or %s", args, HoldCommand, LaunchCommand)
}

// cleanUp lets the agent heal its faults before the runtime kills it with the container. Then it
// removes the run's data from the machine.
func cleanUp(tag string) error {
	const stepTime = 5 * time.Second
	for _, pid := range siblings() {
		_ = syscall.Kill(pid, syscall.SIGTERM) // fails only if it has exited
	}
	retry(stepTime, func() bool { return len(siblings()) == 0 })
	_, unmounted := host.SweepDisks(tag)
	var removed error
	retry(stepTime, func() bool { // a node may still create files
		removed = os.RemoveAll(filepath.Join(Root, tag))
		return removed == nil
	})
	return errors.Join(unmounted, removed)
}

// retry calls done until it returns true, or the time is over.
func retry(limit time.Duration, done func() bool) {
	for began := time.Now(); !done() && time.Since(began) < limit; {
		time.Sleep(pollInterval)
	}
}

// siblings lists the other processes that run this program in this container.
func siblings() (pids []int) {
	link := func(pid int, name string) string {
		target, _ := os.Readlink(fmt.Sprintf("/proc/%d/%s", pid, name))
		return target
	}
	self := os.Getpid()
	all, _ := procfs.AllProcs()
	for _, p := range all {
		if p.PID != self && link(p.PID, "exe") == selfimage.Program && link(p.PID, "ns/mnt") == link(self, "ns/mnt") {
			pids = append(pids, p.PID)
		}
	}
	return pids
}

// launch waits for the launch file in the node's directory, and then execs the node. This keeps a
// killed node down although the kubelet restarts its container.
//
// The directory is linked, not mounted. A runtime creates a mount's source if it is missing, so a
// late restart would bring back a directory that cleanUp has removed.
func launch(ctx context.Context) error {
	if err := os.Symlink(os.Getenv(FolderVariable), folderLink); err != nil {
		return err
	}
	for sched.Sleep(ctx, pollInterval) {
		text, err := os.ReadFile(filepath.Join(folderLink, launchFile))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		var l Launch
		if err := json.Unmarshal(text, &l); err != nil {
			return err
		}
		return syscall.Exec(selfimage.Program, append([]string{selfimage.Program}, l.Args...), append(l.Env, os.Environ()...))
	}
	return nil
}
