package kubectl

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"runtime"
	"time"
)

// Exec runs a command in a container, and returns what it printed.
func (c *Client) Exec(ctx context.Context, pod, container string, command []string) ([]byte, error) {
	args := append(c.flags("exec", pod, "--container="+container, "--"), command...)
	return exec.CommandContext(ctx, "kubectl", args...).CombinedOutput()
}

// Dial starts a command in a pod, and returns its standard input and output.
func (c *Client) Dial(pod string, command ...string) (io.ReadWriteCloser, error) {
	return start("kubectl", append(c.flags("exec", "--stdin", pod, "--"), command...)...)
}

// flags puts the client's context and namespace before other arguments of kubectl.
func (c *Client) flags(args ...string) []string {
	return append([]string{"--context=" + c.Context, "--namespace=" + c.Namespace}, args...)
}

// output runs a program, and returns its standard output.
func output(ctx context.Context, program string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	return out, failure(program, err, &stderr)
}

// failure returns the error of a program in the program's own words, if it has any.
func failure(program string, err error, stderr *bytes.Buffer) error {
	if err == nil || stderr.Len() == 0 {
		return err
	}
	return fmt.Errorf("%s: %s", program, bytes.TrimSpace(stderr.Bytes()))
}

// process is the standard input and output of a running program. If the program fails, Read
// returns why.
type process struct {
	*io.PipeReader
	io.Writer
	cmd    *exec.Cmd
	ended  chan struct{}
	stderr *bytes.Buffer
}

// start starts a program that ends with this one, and that Ctrl-C does not reach.
func start(program string, args ...string) (io.ReadWriteCloser, error) {
	var stderr bytes.Buffer
	reader, stdout := io.Pipe()
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr, cmd.WaitDelay = stdout, &stderr, childAttributes(), time.Second
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	started, ended := make(chan error), make(chan struct{})
	go func() {
		defer close(ended)
		runtime.LockOSThread() // the kernel kills the child when the starting thread exits
		defer runtime.UnlockOSThread()
		started <- cmd.Start()
		stdout.CloseWithError(failure(program, cmd.Wait(), &stderr))
	}()
	if err := <-started; err != nil {
		return nil, err
	}
	return &process{reader, stdin, cmd, ended, &stderr}, nil
}

// Close kills the program and waits for it. If the program had failed before, it returns why.
func (p *process) Close() error {
	_ = p.cmd.Process.Kill() // fails only if it has exited
	p.PipeReader.Close()
	<-p.ended
	if state := p.cmd.ProcessState; state.ExitCode() > 0 {
		return failure(p.cmd.Args[0], &exec.ExitError{ProcessState: state}, p.stderr)
	}
	return nil
}
