//go:build linux && amd64

package native

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A process is a supervisor, as its parent sees it.
type process struct {
	cmd     *exec.Cmd
	input   io.WriteCloser
	reports *json.Decoder
	release chan struct{} // lets the thread that has started it exit
}

// start starts a supervisor, and gives it an attempt. It copies its warnings to a writer. close
// must be called.
func start(a attempt, warnings io.Writer) (*process, error) {
	cmd := exec.Command("/proc/self/exe")
	// HOST_PROC keeps the initializer of Testcontainers from reading about every process.
	cmd.Args, cmd.Env = []string{supervisorName}, []string{"GOMAXPROCS=2", "GOGC=400", "HOST_PROC=" + os.DevNull}
	cmd.Stderr, cmd.SysProcAttr = warnings, namespaces()
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p, started := &process{cmd, in, json.NewDecoder(out), make(chan struct{})}, make(chan error)
	go func() {
		runtime.LockOSThread() // the supervisor is killed when the thread that has started it exits
		defer runtime.UnlockOSThread()
		started <- cmd.Start()
		<-p.release
	}()
	if err := <-started; err != nil {
		close(p.release)
		return nil, unavailable("create a user namespace: "+err.Error(), syscall.EPERM) // also if a limit is 0
	}
	p.send(a)
	return p, nil
}

// send sends an attempt or an order. A process that has exited gives no report.
func (p *process) send(v any) { _ = json.NewEncoder(p.input).Encode(v) }

// await returns the last report on a run, and passes the earlier ones to note. It interrupts the
// run if the context ends. The report has no outcome if the process has exited without one.
func (p *process) await(ctx context.Context, note func(report)) report {
	const grace = 2 * healTime // a program that spins keeps the supervisor from seeing the signal
	ended, stopped := make(chan struct{}), make(chan struct{})
	defer func() {
		close(ended)
		<-stopped
	}()
	go func() {
		defer close(stopped)
		select {
		case <-ctx.Done():
			_ = p.cmd.Process.Signal(unix.SIGTERM) // or it has exited
			defer time.AfterFunc(grace, p.kill).Stop()
			<-ended
		case <-ended:
		}
	}()
	for {
		var r report
		if p.reports.Decode(&r) != nil {
			return report{}
		}
		if r.Outcome != nil {
			return r
		}
		if observe, ok := ctx.Value(observerKey{}).(func(report)); ok {
			observe(r)
		}
		note(r)
	}
}

func (p *process) kill() { _ = p.cmd.Process.Kill() }

// close lets the process exit, and returns its error.
func (p *process) close() error {
	defer close(p.release)
	p.input.Close()
	return p.cmd.Wait()
}
