//go:build linux

package docker

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"

	"rift/harness/internal/host"
	"rift/internal/base/sched"
	"rift/nemesis"
	"rift/nemesis/cgroup"
)

// nameVariable is in the environment of each node's container, and names the container. Only the
// node and what it starts have it with this value.
const nameVariable = "RIFT_CONTAINER"

// ErrElsewhere means that the engine's PIDs are not this machine's, so a fault could hit an
// unrelated process.
var ErrElsewhere = errors.New("the engine's processes are not visible from here: run rift on the engine's machine, or use --cluster local")

// firstProcess returns a handle to the first process of a container that has just started, and
// verifies that it is the container's. The engine reports a PID in its own namespace; here, another
// process may have that PID.
func (d *Hosts) firstProcess(ctx context.Context, n *node) (*host.Process, error) {
	id := n.container.GetContainerID()
	seen, err := d.engine.ContainerInspect(ctx, id)
	if err != nil {
		return nil, err
	}
	if !seen.State.Running {
		return nil, endedAtOnce(seen.State)
	}
	p, unproven := host.OpenProcess(seen.State.Pid)
	if unproven == nil {
		if unproven = proveProcess(p, id, d.containerName(n.Name)); unproven == nil {
			awaitProgram(ctx, p)
			return p, nil
		}
		p.Close()
	}
	// The process may be on another machine, or may just have exited. The engine knows which, but
	// it notices an exit only some time after the process is gone.
	for deadline := time.Now().Add(exitNoticeTime); time.Now().Before(deadline); {
		if seen, err = d.engine.ContainerInspect(ctx, id); err != nil {
			return nil, err
		}
		if !seen.State.Running {
			return nil, endedAtOnce(seen.State)
		}
		if !sched.Sleep(ctx, pollInterval) {
			return nil, ctx.Err()
		}
	}
	return nil, fmt.Errorf("%w (%w)", ErrElsewhere, unproven)
}

// exitNoticeTime is how long a busy engine may take to notice that a container has exited.
const exitNoticeTime = 3 * time.Second

// whyNotStarted strips the engine's internal layers from the error of a container that did not
// start.
func whyNotStarted(err error) error {
	_, why, found := strings.Cut(err.Error(), "unable to start container process: ")
	switch {
	case !found:
		return err
	case strings.HasPrefix(why, `exec: "/bin/sh"`):
		return errors.New("its image has no shell to run a script; use a list of arguments, such as run: [-id, $NAME]")
	}
	return errors.New(strings.TrimSuffix(why, ": unknown"))
}

// awaitProgram waits until the process has executed the container's program. The engine reports the
// container as running slightly earlier.
func awaitProgram(ctx context.Context, p *host.Process) {
	const longest, between = time.Second, time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, longest)
	defer cancel()
	for {
		name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", p.PID))
		if err != nil || !strings.HasPrefix(string(name), "runc:[") || !sched.Sleep(ctx, between) {
			return
		}
	}
}

func endedAtOnce(s *container.State) error {
	return fmt.Errorf("exit code %d: %w", s.ExitCode, nemesis.ErrEndedAtOnce)
}

// proveProcess returns an error unless p belongs to the container. Such a process is in a cgroup
// named after the container or, if the engine creates none, has the container's name in its
// environment. Since p is a pidfd, its PID cannot have been reused unless it has exited.
func proveProcess(p *host.Process, id, name string) error {
	group, err := cgroup.OfProcess(p.PID, id)
	if err == nil && group == "" {
		var environment []byte
		environment, err = os.ReadFile(fmt.Sprintf("/proc/%d/environ", p.PID))
		if err == nil && !slices.Contains(strings.Split(string(environment), "\x00"), nameVariable+"="+name) {
			err = errors.New("it belongs to another program")
		}
	}
	if err == nil && p.Ended() {
		err = errors.New("it has exited")
	}
	if err != nil {
		return fmt.Errorf("cannot verify that process %d, reported by the engine, is the container's: %w", p.PID, err)
	}
	return nil
}

// watchExit reports the exit of a container that has just started, once its log is complete. Call
// await when the container has exited or is gone: it returns after the report.
func (d *Hosts) watchExit(n *node, id string, logs *logFollower) (await func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done, init := make(chan struct{}), !n.launch.Container.Init
	go func() {
		defer close(done)
		ended, failed := d.engine.ContainerWait(ctx, id, container.WaitConditionNotRunning)
		select {
		case <-failed:
		case status := <-ended:
			at := time.Now()
			logs.wait()
			e := host.NewExit(d.dir, n.Name, int(status.StatusCode))
			e.Init, e.Age = init, time.Since(at)
			d.Exited(e)
		}
	}()
	return func() {
		defer cancel()
		defer time.AfterFunc(logTime, cancel).Stop()
		<-done
		logs.wait()
	}
}
