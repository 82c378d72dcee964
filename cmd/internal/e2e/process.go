package e2e

import (
	"bytes"
	"errors"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"rift/harness/built"
)

// A Trigger is a buffer that calls Then once it contains On. It is safe for concurrent use.
type Trigger struct {
	On   string
	Then func()

	mu   sync.Mutex
	seen bytes.Buffer
}

// Write implements io.Writer.
func (w *Trigger) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seen.Write(b)
	if w.Then != nil && strings.Contains(w.seen.String(), w.On) {
		w.Then()
		w.Then = nil
	}
	return len(b), nil
}

// String returns what has been written.
func (w *Trigger) String() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.seen.String()
}

// A Process is a program that a test has started.
type Process struct {
	Cmd *exec.Cmd
	out Trigger
}

// Start starts a program with some arguments.
func Start(t *testing.T, args ...string) *Process {
	t.Helper()
	p := &Process{Cmd: exec.Command(args[0], args[1:]...)}
	p.Cmd.Stdout, p.Cmd.Stderr = &p.out, &p.out
	p.Cmd.WaitDelay = 100 * time.Millisecond
	if err := p.Cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return p
}

// StartRift starts rift, which is killed at the end of the test.
func StartRift(t *testing.T, args ...string) *Process {
	t.Helper()
	p := Start(t, append([]string{built.Program(t, "rift")}, args...)...)
	t.Cleanup(func() { _ = p.Cmd.Process.Kill() }) // it has usually exited
	return p
}

// Signal sends the process a signal, and returns its exit code.
func (p *Process) Signal(t *testing.T, s syscall.Signal) int {
	t.Helper()
	if err := p.Cmd.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
	_ = p.Wait() // the exit code is the result
	return p.Cmd.ProcessState.ExitCode()
}

// Output returns what the process has printed so far.
func (p *Process) Output() string { return p.out.String() }

// Wait waits for the process to exit, but not for children that still hold its output.
func (p *Process) Wait() error {
	if err := p.Cmd.Wait(); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

// KillAfter kills the process after the given time, unless it exits first.
func (p *Process) KillAfter(moment time.Duration) {
	timer := time.AfterFunc(moment, func() { _ = p.Cmd.Process.Signal(syscall.SIGKILL) })
	defer timer.Stop()
	_ = p.Wait() // it was killed
}
