//go:build linux

package sandbox

import (
	"errors"
	"fmt"
	"runtime"

	"golang.org/x/sys/unix"
)

// A thread is a thread of this process that no other goroutine ever uses, so it may change its
// namespaces, its root directory and its capabilities.
type thread struct {
	calls   chan func()
	stopped chan struct{}
}

// startThread starts a thread with root and working directories of its own.
func startThread() (*thread, error) {
	t := &thread{calls: make(chan func()), stopped: make(chan struct{})}
	go t.serve(func() {})
	if err := t.do(func() error { return unix.Unshare(unix.CLONE_FS) }); err != nil {
		t.stop()
		return nil, fmt.Errorf("give a thread its own root directory: %w", err)
	}
	return t, nil
}

// serve takes the current thread, calls taken, and runs calls until the thread is stopped.
func (t *thread) serve(taken func()) {
	runtime.LockOSThread() // the thread ends with this goroutine
	taken()
	if unix.Gettid() == unix.Getpid() {
		// The main thread cannot end, and /proc/self describes it. Hold it until another is taken.
		other := make(chan struct{})
		go t.serve(func() { close(other) })
		<-other
		runtime.UnlockOSThread()
		return
	}
	for {
		select {
		case call := <-t.calls:
			call()
		case <-t.stopped:
			return
		}
	}
}

func (t *thread) do(f func() error) error {
	result := make(chan error, 1)
	select {
	case t.calls <- func() { result <- f() }:
		return <-result
	case <-t.stopped:
		return errors.New("the sandbox is closed")
	}
}

func (t *thread) stop() { close(t.stopped) }

// onNewThread calls f on a thread that ends afterwards.
func onNewThread(f func() error) error {
	t, err := startThread()
	if err != nil {
		return err
	}
	defer t.stop()
	return t.do(f)
}
