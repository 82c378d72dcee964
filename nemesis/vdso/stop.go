//go:build linux && (amd64 || arm64)

package vdso

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// stopTime is how long the threads of a process may take to stop. A thread that is frozen or
// blocked in the kernel does not stop.
const stopTime = 2 * time.Second

// stopped is a process whose threads are all stopped by ptrace.
type stopped struct {
	pid int
	// of the stopped program; after an exec, that may not be the expected one
	mem     *os.File
	threads map[int]*thread

	mu     sync.Mutex
	others []int // the seized threads except the first, for collect
}

// whileStopped stops all threads of a process, runs do, and resumes them. do runs on the
// operating-system thread that traces the process, since no other may use ptrace on it.
func whileStopped(pid int, do func(s *stopped) error) error {
	return whileSeized(pid, func(s *stopped, failure error) error {
		if failure != nil {
			return failure
		}
		return s.withMemory(do)
	})
}

// whileSeized is like whileStopped, but it also runs do if it could not stop all threads, with the
// reason.
func whileSeized(pid int, do func(s *stopped, failure error) error) error {
	done := make(chan error)
	go onOwnThread(func() (clean bool) {
		s := &stopped{pid: pid, threads: make(map[int]*thread)}
		finish := s.collect()
		err := do(s, s.stop())
		finish()
		clean = s.release()
		done <- err
		return clean
	})
	return <-done
}

func (s *stopped) withMemory(do func(s *stopped) error) (err error) {
	if s.mem, err = openMemory(s.pid); err != nil {
		return err
	}
	defer s.mem.Close()
	return do(s)
}

// stop seizes threads until it has all, since threads that still run may start others. At the end,
// it checks that all seized threads are still stopped. So none can have started an exec that the
// list of threads did not show.
func (s *stopped) stop() error {
	deadline := time.Now().Add(stopTime)
	for {
		fresh, err := s.seize(deadline)
		if err != nil {
			return err
		}
		if err := s.settle(deadline); err != nil {
			return err
		}
		if fresh == 0 {
			break
		}
	}
	still := 0
	for _, t := range s.threads {
		if t.stopped {
			still++
		}
		if t.ended && t.first {
			return fmt.Errorf("stop process %d: %w", s.pid, ErrGone)
		}
	}
	if still == 0 {
		return fmt.Errorf("stop process %d: %w", s.pid, ErrGone)
	}
	return nil
}

// seize starts to stop new threads, and returns their number. It skips threads that are ending. If
// another part of this program is tracing the process, seize waits for it. All begin with the same
// thread, so they cannot deadlock.
func (s *stopped) seize(deadline time.Time) (fresh int, err error) {
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", s.pid))
	if err != nil {
		return 0, gone(err)
	}
	for _, e := range entries {
		tid, err := strconv.Atoi(e.Name())
		if err != nil || s.threads[tid] != nil {
			continue
		}
		for try := 0; ; try++ {
			err = unix.PtraceSeize(tid)
			if err == unix.EPERM && unix.PtraceInterrupt(tid) == nil {
				err = nil // a seized thread has got this ID by an exec
			}
			if err != unix.EPERM || hasEnded(s.pid, tid) || time.Now().After(deadline) {
				break
			}
			pause(try)
		}
		if err == unix.ESRCH || err == unix.EPERM && hasEnded(s.pid, tid) {
			continue
		}
		if err != nil {
			return 0, fmt.Errorf("seize thread %d of process %d (needs CAP_SYS_PTRACE, and no debugger on it): %w", tid, s.pid, err)
		}
		s.add(tid)
		fresh++
		if err := unix.PtraceInterrupt(tid); err != nil && err != unix.ESRCH {
			return 0, fmt.Errorf("interrupt thread %d of process %d: %w", tid, s.pid, err)
		}
	}
	return fresh, nil
}

func (s *stopped) add(tid int) {
	s.threads[tid] = &thread{tid: tid, first: tid == s.pid}
	if tid != s.pid {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.others = append(s.others, tid)
	}
}

// settle waits until each seized thread has stopped or ended. An exec by one thread ends all
// others, even stopped ones, and continues after their ends have been collected. So settle checks
// all threads repeatedly.
func (s *stopped) settle(deadline time.Time) error {
	for try := 0; ; try++ {
		var moving *thread
		for _, t := range s.threads {
			if t.ended {
				continue
			}
			if err := t.poll(s.pid); err != nil {
				return err
			}
			if t.stopped || t.ended {
				continue
			}
			// After an exec, a thread that was not seized has the ID of the first thread, which has
			// ended.
			if t.ended = unix.PtraceInterrupt(t.tid) == unix.ESRCH; !t.ended {
				moving = t
			}
		}
		if moving == nil {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("thread %d of process %d, in state %s, did not stop within %v", moving.tid, s.pid, threadState(s.pid, moving.tid), stopTime)
		}
		pause(try)
	}
}

// collect reaps ended threads every few milliseconds, until finish is called. The seizing thread
// cannot do this: seizing waits for a running exec, and the exec waits until the ended threads are
// reaped (ptrace(2), BUGS). So does the last thread of a container's first process, if that is
// killed during a call.
func (s *stopped) collect() (finish func()) {
	done, finished := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(finished)
		again := time.NewTicker(10 * time.Millisecond)
		defer again.Stop()
		for {
			select {
			case <-done:
				return
			case <-again.C:
				s.mu.Lock()
				s.others = slices.DeleteFunc(s.others, func(tid int) bool { return hasEnded(s.pid, tid) && reap(tid) })
				s.mu.Unlock()
			}
		}
	}()
	return func() {
		close(done)
		<-finished
	}
}

// release resumes all threads, each with its pending signal. It returns false if the kernel still
// considers a thread as traced by this program.
func (s *stopped) release() (clean bool) {
	clean = true
	for _, t := range s.threads {
		if !t.reaped && (!t.stopped || ptrace(unix.PTRACE_DETACH, t.tid, 0, uintptr(t.signal.number)) != nil) {
			clean = false // the thread did not stop in time, has ended, or has another ID after an exec
		}
	}
	return clean
}
