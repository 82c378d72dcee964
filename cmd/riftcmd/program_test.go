package riftcmd

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"rift/harness/built"
)

// A program is a rift process that a test has started.
type program struct {
	cmd *exec.Cmd
	mu  sync.Mutex
	out bytes.Buffer
}

func start(t *testing.T, args ...string) *program {
	t.Helper()
	p := &program{cmd: exec.Command(args[0], args[1:]...)}
	p.cmd.Stdout, p.cmd.Stderr = p, p
	p.cmd.WaitDelay = 100 * time.Millisecond
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	return p
}

// startRift starts the rift from `make build`, which is killed at the end of the test.
func startRift(t *testing.T, args ...string) *program {
	t.Helper()
	p := start(t, append([]string{built.Program(t, "rift")}, args...)...)
	t.Cleanup(func() { _ = p.cmd.Process.Kill() }) // it has usually exited
	return p
}

// signal sends the program a signal, and returns its exit code.
func (p *program) signal(t *testing.T, s syscall.Signal) int {
	t.Helper()
	if err := p.cmd.Process.Signal(s); err != nil {
		t.Fatal(err)
	}
	_ = p.wait() // the exit code is the result
	return p.cmd.ProcessState.ExitCode()
}

// process runs the rift from `make build` in a separate process. Without the race detector,
// simulations and long histories are much faster.
func process(t *testing.T, args ...string) (code int, out, errOut string) {
	t.Helper()
	return processWith(t, nil, args...)
}

// processWith is like process, with further environment variables.
func processWith(t *testing.T, env []string, args ...string) (code int, out, errOut string) {
	t.Helper()
	var o, e bytes.Buffer
	cmd := exec.CommandContext(t.Context(), built.Program(t, "rift"), args...)
	cmd.Stdout, cmd.Stderr, cmd.Env = &o, &e, append(os.Environ(), env...)
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), o.String(), e.String()
}

// Write records the program's output.
func (p *program) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.Write(b)
}

func (p *program) output() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.out.String()
}

// wait waits for the program to exit, but not for children that still hold its output.
func (p *program) wait() error {
	if err := p.cmd.Wait(); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

// killAfter kills the program after the given time, unless it exits first.
func (p *program) killAfter(moment time.Duration) {
	// fails if it has ended
	timer := time.AfterFunc(moment, func() { _ = p.cmd.Process.Signal(syscall.SIGKILL) })
	defer timer.Stop()
	_ = p.wait() // it was killed
}

// tags adds the tag that the run printed.
func (p *program) tags(all map[string]bool) {
	if m := regexp.MustCompile(`tag (rift[0-9a-f]{6})`).FindStringSubmatch(p.output()); m != nil {
		all[m[1]] = true
	}
}

// phase returns the last line of output.
func (p *program) phase() string {
	lines := strings.Split(strings.TrimSpace(p.output()), "\n")
	return lines[len(lines)-1]
}
