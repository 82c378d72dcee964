//go:build linux && (amd64 || arm64)

package vdso

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"rift/harness/need"
)

// A busy program works correctly while it is patched and restored many times. It has threads and
// children that start and end, signals for a profile, and frequent garbage collections.
func TestBusyProcessSurvives(t *testing.T) {
	c := startChild(t, "busy")
	for i := range need.Rounds(200) {
		p, err := Attach(c.pid())
		if err != nil {
			t.Fatal(err)
		}
		offset := time.Duration(i+1) * time.Minute
		set(t, p, Skew{Wall: Clock{Offset: offset}})
		if i%10 == 0 {
			r := read(t, p)
			checkOffset(t, "the wall clock", r.Wall, offset, r.Error)
			checkSkewed(t, c, p)
		}
		p.Close()
		if err := Restore(c.pid()); err != nil {
			t.Fatal(err)
		}
	}
	checkRight(t, c)
	p := c.attach()
	for i := range 50 {
		set(t, p, Skew{Monotonic: Clock{Rate: []float64{0.3, 1, 0.9}[i%3]}})
	}
	if s := checkSkewed(t, c, p); s.StepsBack != 0 {
		t.Errorf("the monotonic clock stepped back %d times", s.StepsBack)
	}
}

// Several goroutines may attach to one process at the same time.
func TestConcurrentAttach(t *testing.T) {
	c := startChild(t, "idle")
	failed := make(chan error, 4)
	for range cap(failed) {
		go func() {
			p, err := Attach(c.pid())
			if err == nil {
				_, err = p.Read()
				err = errors.Join(err, p.Close())
			}
			failed <- err
		}()
	}
	for range cap(failed) {
		if err := <-failed; err != nil {
			t.Error(err)
		}
	}
	checkRight(t, c)
}

// A program with many threads can make an exec while it is being patched. The new program works,
// and its clocks are right.
func TestExecDuringAttach(t *testing.T) {
	need.Full(t)
	c := startChild(t, "busy")
	stop, stopped := make(chan struct{}), make(chan error, 1)
	go func() {
		for isOpen(stop) {
			p, err := Attach(c.pid())
			if err == nil {
				_, err = p.Read()
				p.Close()
			}
			if err == nil {
				err = Restore(c.pid())
			}
			if err != nil && !errors.Is(err, ErrGone) {
				stopped <- err
				return
			}
		}
		stopped <- nil
	}()
	for range need.Rounds(20) {
		c.ask("exec")
		checkRight(t, c)
	}
	close(stop)
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}

// If a process is killed while it is being patched, the error is ErrGone, and its parent, here the
// test, gets the right exit status.
func TestKillDuringAttach(t *testing.T) {
	for range 20 {
		c := startChild(t, "busy")
		killed := make(chan error)
		go func() { killed <- c.cmd.Process.Kill() }()
		for {
			p, err := Attach(c.pid())
			if err == nil {
				_, err = p.Read()
				p.Close()
			}
			if err == nil {
				err = Restore(c.pid())
			}
			if errors.Is(err, ErrGone) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		if err := <-killed; err != nil {
			t.Error(err)
		}
		<-c.ended
		if !ended(c.cmd.ProcessState, syscall.SIGKILL) {
			t.Errorf("the child ended with %v", c.cmd.ProcessState)
		}
	}
}

// The last thread of a container's first process ends only once the others have been reaped. A call
// may be waiting for just that thread.
func TestKillOfAContainerWhileItIsStopped(t *testing.T) {
	need.Root(t, "patching another process")
	need.KernelAllows(t, "unshare", "--pid", "--fork", "true")
	cmd := exec.Command("/proc/self/exe")
	cmd.Env, cmd.SysProcAttr = append(os.Environ(), childMode+"=idle"), &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	c := startProcess(t, cmd)
	err := whileStopped(c.pid(), func(s *stopped) error {
		if err := cmd.Process.Kill(); err != nil {
			return err
		}
		deadline := time.Now().Add(time.Minute)
		for tid := range s.threads {
			for try := 0; !hasEnded(s.pid, tid); try++ {
				if pause(try); time.Now().After(deadline) {
					return fmt.Errorf("thread %d is still in state %s", tid, threadState(s.pid, tid))
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// A process that was stopped by a signal can be skewed and read. It stays stopped.
func TestPausedProcess(t *testing.T) {
	c := startChild(t, "idle")
	if err := syscall.Kill(c.pid(), syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(c.pid(), syscall.SIGCONT) // after a failure, too, the child must be able to exit
	p := c.attach()
	set(t, p, Skew{Wall: Clock{Offset: time.Hour}})
	r := read(t, p)
	checkOffset(t, "the wall clock", r.Wall, time.Hour, r.Error)
	deadline := time.Now().Add(5 * time.Second)
	for threadState(c.pid(), c.pid()) != "T" {
		if time.Now().After(deadline) {
			t.Fatalf("the process is in state %s, want stopped", threadState(c.pid(), c.pid()))
		}
		time.Sleep(time.Millisecond)
	}
	if err := syscall.Kill(c.pid(), syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	checkSkewed(t, c, p)
}
