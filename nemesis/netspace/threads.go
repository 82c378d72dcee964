//go:build linux

package netspace

import (
	"errors"
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// Able returns an error if this program cannot create named network namespaces. As a test, it
// creates an unnamed one, which ends at once.
func Able() error {
	err := os.MkdirAll(Dir, 0o755)
	if err == nil {
		err = unix.Access(Dir, unix.W_OK)
	}
	if err != nil {
		return fmt.Errorf("create named network namespaces in %s: %w", Dir, err)
	}
	if err := InNew(func() error { return nil }); err != nil {
		return fmt.Errorf("create a network namespace: %w", err)
	}
	return nil
}

// Create creates a network namespace with a name. It only has a loopback device, which is down.
func Create(name string) error {
	err := os.MkdirAll(Dir, 0o755)
	if err == nil {
		err = away(
			func() error { return unix.Unshare(unix.CLONE_NEWNET) },
			func() error { return keep(Path(name)) },
		)
	}
	if err != nil {
		return fmt.Errorf("create network namespace %s: %w", name, err)
	}
	return nil
}

// keep mounts the calling thread's network namespace on a path, so that it exists without a
// process.
func keep(path string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL, 0o444)
	if err != nil {
		return err
	}
	f.Close()
	if err := unix.Mount("/proc/thread-self/ns/net", path, "", unix.MS_BIND, ""); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// Remove removes a namespace's name. The namespace ends when it has no processes and sockets any
// more. Remove does nothing if the name does not exist.
func Remove(name string) error {
	err := unix.Unmount(Path(name), unix.MNT_DETACH)
	if err == nil || errors.Is(err, unix.EINVAL) { // EINVAL: nothing is mounted there
		err = os.Remove(Path(name))
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove network namespace %s: %w", name, err)
	}
	return nil
}

// Inside runs f on a thread in the network namespace at path (/run/netns/NAME, /proc/PID/ns/net).
// Sockets and processes that f creates stay in the namespace. f runs on the calling goroutine.
func Inside(path string, f func() error) error {
	there, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("enter network namespace: %w", err)
	}
	defer there.Close()
	if isCurrent(there) { // entering even that one needs privileges
		return f()
	}
	return away(func() error {
		if err := unix.Setns(int(there.Fd()), unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("enter network namespace %s: %w", path, err)
		}
		return nil
	}, f)
}

// isCurrent reports whether the calling thread is in a network namespace.
func isCurrent(namespace *os.File) bool {
	there, err := namespace.Stat()
	here, hereErr := os.Stat("/proc/thread-self/ns/net")
	return err == nil && hereErr == nil && os.SameFile(here, there)
}

// InNew runs f on a thread in a new network namespace. The namespace ends when no socket or process
// of f is left in it. f runs on the calling goroutine.
func InNew(f func() error) error {
	return away(func() error { return unix.Unshare(unix.CLONE_NEWNET) }, f)
}

// away moves the calling thread to another network namespace, runs f, and moves the thread back. If
// it cannot move back, the thread stays locked to its goroutine and ends with it, so that no other
// goroutine runs in the wrong namespace.
func away(leave, f func() error) error {
	runtime.LockOSThread()
	home, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		runtime.UnlockOSThread()
		return fmt.Errorf("open this thread's network namespace: %w", err)
	}
	defer home.Close()
	if err := leave(); err != nil {
		runtime.UnlockOSThread()
		return err
	}
	err = f()
	if back := unix.Setns(int(home.Fd()), unix.CLONE_NEWNET); back != nil {
		return errors.Join(err, fmt.Errorf("return to this program's network namespace: %w", back))
	}
	runtime.UnlockOSThread()
	return err
}
