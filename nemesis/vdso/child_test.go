//go:build linux && (amd64 || arm64)

package vdso

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// childMode is an environment variable. If it is set, the test binary runs as the process whose
// clocks are skewed. Its values are "idle" and "busy"; see keepBusy.
const childMode = "VDSO_TEST_CHILD"

func TestMain(m *testing.M) {
	if mode := os.Getenv(childMode); mode != "" {
		if err := runChild(mode); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// sample has the child's clocks at one moment, in ns.
type sample struct {
	PID             int
	Wall, Monotonic clockSample
	StepsBack       int64   // of the monotonic clock, counted by the busy goroutines so far
	NowCost         float64 // ns for one time.Now
}

// clockSample compares a clock of the child with the host's: it showed a time from Low to High
// while the host's clock showed a time from After to Before.
type clockSample struct{ After, Low, High, Before int64 }

// runChild answers each line on standard input with a sample, until standard input is closed.
func runChild(mode string) error {
	c := newChild()
	if mode == "busy" {
		stop, err := c.keepBusy()
		if err != nil {
			return err
		}
		defer stop()
	}
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		if lines.Text() == "exec" {
			fmt.Println("done")
			// otherwise the profiler's timer would still run, and its signal would end the new
			// program
			pprof.StopCPUProfile()
			return syscall.Exec("/proc/self/exe", os.Args, os.Environ())
		}
		s, err := c.sample(lines.Text() == "cost")
		if err != nil {
			return err
		}
		if err := json.NewEncoder(os.Stdout).Encode(s); err != nil {
			return err
		}
	}
	return lines.Err()
}

type child struct {
	start     time.Time
	began     clockSample // start, on the host's monotonic clock
	stepsBack atomic.Int64
}

// newChild finds the time of its start on the host's monotonic clock, as exactly as possible. With
// package time, a program can only get the time since another moment, not the monotonic time
// itself.
func newChild() *child {
	c := &child{}
	for range 100 {
		after, _ := hostClock(monotonic)
		start := time.Now()
		before, _ := hostClock(monotonic)
		if c.start.IsZero() || before-after < c.began.Before-c.began.After {
			c.start, c.began = start, clockSample{After: after, Before: before}
		}
	}
	return c
}

func (c *child) sample(cost bool) (s sample, err error) {
	if s.Wall.After, err = hostClock(wall); err != nil {
		return s, err
	}
	s.Wall.Low = time.Now().UnixNano()
	s.Wall.High = s.Wall.Low
	s.Wall.Before, _ = hostClock(wall)
	s.Monotonic.After, _ = hostClock(monotonic)
	since := int64(time.Since(c.start))
	s.Monotonic.Before, _ = hostClock(monotonic)
	s.Monotonic.Low, s.Monotonic.High = c.began.After+since, c.began.Before+since
	s.PID = os.Getpid()
	s.StepsBack = c.stepsBack.Load()
	if cost {
		s.NowCost = nowCost()
	}
	return s, nil
}

// nowCost returns the time for one time.Now in ns. It takes the best of several measurements, since
// other processes use the machine too.
func nowCost() float64 {
	const calls = 100_000
	best := time.Hour
	for range 20 {
		began := time.Now()
		for range calls {
			_ = time.Now()
		}
		best = min(best, time.Since(began))
	}
	return float64(best) / calls
}

// keepBusy starts goroutines that read both clocks all the time, while threads and child processes
// start and end, and signals for a profile arrive.
func (c *child) keepBusy() (stop func(), err error) {
	debug.SetGCPercent(20)
	if err := pprof.StartCPUProfile(io.Discard); err != nil {
		return nil, err
	}
	done := make(chan struct{})
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() { c.watch(done) })
	}
	all.Go(func() { // if a goroutine ends while locked to its thread, the thread ends too
		for isOpen(done) {
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				runtime.LockOSThread()
				time.Sleep(time.Microsecond)
			}()
			<-ended
		}
	})
	all.Go(func() { // fork, exec, and SIGCHLD
		for isOpen(done) {
			_ = exec.Command("/proc/self/exe", "-test.list", "^$").Run()
			time.Sleep(20 * time.Millisecond)
		}
	})
	return func() {
		close(done)
		all.Wait()
		pprof.StopCPUProfile()
	}, nil
}

func isOpen(done chan struct{}) bool {
	select {
	case <-done:
		return false
	default:
		return true
	}
}

// watch counts how often the monotonic clock steps back. It panics if the wall clock is obviously
// wrong.
func (c *child) watch(done chan struct{}) {
	var last time.Duration
	for isOpen(done) {
		now := time.Since(c.start)
		if now < last {
			c.stepsBack.Add(1)
		}
		last = now
		if time.Now().Unix() < 0 {
			panic("the wall clock shows a time before 1970")
		}
	}
}
