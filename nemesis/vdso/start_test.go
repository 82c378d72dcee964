//go:build linux && (amd64 || arm64)

package vdso

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"rift/harness/need"
)

// childProcess is a process that the test has started.
type childProcess struct {
	t   testing.TB
	cmd *exec.Cmd
	id  int // the process that answers, which cmd may have forked
	in  io.WriteCloser
	out *bufio.Reader

	ended chan struct{} // closed when it was reaped
}

// startChild starts a child in a mode; see childMode. It ends with the test.
func startChild(t testing.TB, mode string) *childProcess {
	t.Helper()
	need.Root(t, "patching another process")
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), childMode+"="+mode, "GORACE=atexit_sleep_ms=0")
	return startProcess(t, cmd)
}

// startProcess starts a process that answers each line with a line. It ends with the test.
func startProcess(t testing.TB, cmd *exec.Cmd) *childProcess {
	t.Helper()
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	cmd.Stderr = &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	r := &childProcess{t, cmd, cmd.Process.Pid, in, bufio.NewReader(out), make(chan struct{})}
	go func() {
		defer close(r.ended)
		if err := AwaitEnd(cmd.Process.Pid); err != nil {
			t.Error(err)
		}
		_ = cmd.Wait() // the result is in cmd.ProcessState
	}()
	t.Cleanup(func() {
		in.Close()
		<-r.ended
		if state := cmd.ProcessState; !state.Success() && !ended(state, syscall.SIGKILL) {
			t.Errorf("the child ended with %v; its standard error:\n%s", state, stderr.String())
		}
	})
	r.ask("hello")
	return r
}

// ended reports whether a process was ended by the given signal.
func ended(state *os.ProcessState, signal syscall.Signal) bool {
	status := state.Sys().(syscall.WaitStatus)
	return status.Signaled() && status.Signal() == signal
}

func (r *childProcess) pid() int { return r.id }

// ask sends a line and returns the answer.
func (r *childProcess) ask(line string) string {
	r.t.Helper()
	if _, err := fmt.Fprintln(r.in, line); err != nil {
		r.t.Fatalf("write to the child: %v", err)
	}
	answer, err := r.out.ReadString('\n')
	if err != nil {
		r.t.Fatalf("read the answer of the child: %v", err)
	}
	return answer
}

func (r *childProcess) sample() sample {
	r.t.Helper()
	var s sample
	if answer := r.ask("now"); json.Unmarshal([]byte(answer), &s) != nil {
		r.t.Fatalf("the child answered %q", answer)
	}
	return s
}

// attach attaches to the child until the test ends.
func (r *childProcess) attach() *Process {
	r.t.Helper()
	p, err := Attach(r.pid())
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { p.Close() })
	return p
}
