//go:build linux

package local

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"

	"rift/harness/internal/host"
	"rift/internal/base/sched"
	"rift/nemesis/vdso"
)

// process is one incarnation of a node. A nil process is a node that never started; all methods
// accept it.
type process struct {
	pid   int
	os    *os.Process
	ended chan struct{} // closed when it has been reaped
}

// start starts a node's program in its sandbox. The kernel kills it if this process dies.
func (l *Hosts) start(n *node, launch host.Launch) (*process, error) {
	output, err := l.secrets.Output(host.LogPath(l.dir, n.Name))
	if err != nil {
		return nil, err
	}
	defer output.File.Close()
	if stop := unix.SignalNum(launch.Stop); stop != 0 && signal.Ignored(stop) {
		// The node must not inherit that. This process still discards the signal.
		signal.Notify(make(chan os.Signal, 1), stop)
	}
	cmd := exec.Command(launch.Program, launch.Args...)
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, launch.Env...)
	cmd.Stdout, cmd.Stderr = output.File, output.File
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Setpgid:   true, // Ctrl-C on the terminal is for the harness alone
		Pdeathsig: syscall.SIGKILL, Credential: credential(n.owner),
	}
	p := &process{ended: make(chan struct{})}
	started := make(chan error, 1)
	go func() {
		defer close(p.ended)
		err := n.sandbox.Do(cmd.Start)
		started <- err
		if err == nil {
			// While a clock fault traces the node, Wait would mistake a stop for an exit.
			_ = vdso.AwaitEnd(cmd.Process.Pid)
			_ = cmd.Wait() // the status is in ProcessState
			output.Drain()
			l.log.Info("process exited", "node", n.Name, "pid", cmd.Process.Pid, "state", cmd.ProcessState.String())
			if state := cmd.ProcessState; state != nil {
				l.Exited(host.NewExit(l.dir, n.Name, host.ExitCode(state.Sys().(syscall.WaitStatus))))
			}
		}
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	p.pid, p.os = cmd.Process.Pid, cmd.Process
	return p, nil
}

// runs reports whether the process is still running.
func (p *process) runs() bool { return p != nil && !sched.Closed(p.ended) }

// terminate asks the process to shut down.
func (p *process) terminate(signal syscall.Signal) {
	if p.runs() {
		_ = p.os.Signal(signal) // fails only if it has just exited
	}
}

// wait returns when the process has been reaped or the context ends.
func (p *process) wait(ctx context.Context) error {
	if p == nil {
		return nil
	}
	select {
	case <-p.ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for process %d to exit: %w", p.pid, ctx.Err())
	}
}

// kill sends SIGKILL and waits until the process has been reaped.
func (p *process) kill(ctx context.Context) error {
	if !p.runs() {
		return nil
	}
	if err := p.os.Kill(); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return p.wait(ctx)
}
