//go:build linux

package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"
)

// Spec describes a sandbox. All paths are absolute.
type Spec struct {
	Network string // the path of the network namespace that its processes join
	Dir     string // their working directory
	// Writable lists further directories that must be writable, even if another user owns them.
	// If one does not exist, it can be created.
	Writable []string
	// Hidden lists files that the sandbox lacks at first, so that it can have its own.
	Hidden []string
}

// A Mount shows a directory or a socket of this machine in a sandbox. Changes to it are real.
type Mount struct {
	Source, Target string
	ReadOnly       bool
}

// A Sandbox has one thread, from which its processes inherit their namespaces and restrictions.
type Sandbox struct {
	dir    string
	base   namespace // without the caller's mounts
	thread *thread
	close  sync.Once
}

// New creates a sandbox. It needs Linux 5.12, and root or a user namespace.
func New(spec Spec) (*Sandbox, error) {
	s := &Sandbox{dir: spec.Dir}
	err := onNewThread(func() (err error) {
		s.base, err = newRoot(spec)
		return err
	})
	if err != nil {
		return nil, err
	}
	if s.thread, err = startThread(); err != nil {
		s.base.close()
		return nil, err
	}
	err = s.Do(func() error {
		if err := joinNetwork(spec.Network); err != nil {
			return err
		}
		if err := s.base.enter(); err != nil {
			return err
		}
		return confine()
	})
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Do calls f on the sandbox's thread. The paths that f uses are those of the sandbox, and the
// processes that it starts run there.
func (s *Sandbox) Do(f func() error) error { return s.thread.do(f) }

// Mount replaces the sandbox's mounts, for the processes that start from now on. It creates missing
// targets. A mount must come before the mounts below it.
func (s *Sandbox) Mount(mounts []Mount) error {
	var mounted namespace
	err := onNewThread(func() (err error) {
		mounted, err = s.base.with(mounts)
		return err
	})
	if err != nil {
		return err
	}
	defer mounted.close()
	return s.Do(func() error {
		if err := mounted.enter(); err != nil {
			return err
		}
		return os.Chdir(s.dir)
	})
}

// Close ends the sandbox's thread, which sends its processes their parent-death signal. The private
// files disappear with the last process. Close accepts a nil sandbox.
func (s *Sandbox) Close() {
	if s != nil {
		s.close.Do(func() {
			s.thread.stop()
			s.base.close()
		})
	}
}

func joinNetwork(path string) error {
	network, err := os.Open(path)
	if err == nil {
		defer network.Close()
		err = unix.Setns(int(network.Fd()), unix.CLONE_NEWNET)
	}
	if err != nil {
		return fmt.Errorf("enter network namespace %s: %w", path, err)
	}
	return nil
}

// A namespace is a mount namespace with a root directory. If this program runs in a chroot, that
// directory is not the namespace's own root.
type namespace struct{ mounts, root *os.File }

// currentNamespace returns the namespace of the calling thread.
func currentNamespace() (n namespace, err error) {
	if n.mounts, err = os.Open("/proc/thread-self/ns/mnt"); err != nil {
		return n, err
	}
	if n.root, err = os.Open("/"); err != nil {
		n.mounts.Close()
	}
	return n, err
}

// enter moves the calling thread into the namespace.
func (n namespace) enter() error {
	if err := cmp.Or(unix.Setns(int(n.mounts.Fd()), unix.CLONE_NEWNS), n.root.Chdir(), unix.Chroot(".")); err != nil {
		return fmt.Errorf("enter a mount namespace: %w", err)
	}
	return nil
}

func (n namespace) close() {
	n.mounts.Close()
	n.root.Close()
}

// with moves the calling thread into a copy of the namespace that has further mounts.
func (n namespace) with(mounts []Mount) (namespace, error) {
	var trees []tree
	defer func() {
		for _, t := range trees {
			t.close()
		}
	}()
	for _, m := range mounts {
		attributes := uint64(unix.MOUNT_ATTR_NODEV)
		if m.ReadOnly {
			attributes = readOnly
		}
		t, err := cloneTree(m.Source, attributes)
		if err != nil {
			return namespace{}, err
		}
		trees = append(trees, t)
	}
	if err := n.enter(); err != nil {
		return namespace{}, err
	}
	if err := unshareMounts(); err != nil {
		return namespace{}, err
	}
	for i, m := range mounts {
		if _, err := os.Stat(m.Target); errors.Is(err, fs.ErrNotExist) {
			if err := os.MkdirAll(Resolve(m.Target), 0o755); err != nil {
				return namespace{}, err
			}
		}
		if err := trees[i].attach(m.Target); err != nil {
			return namespace{}, err
		}
	}
	return currentNamespace()
}

// Resolve returns an absolute path without symbolic links. Its last elements need not exist.
func Resolve(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	if path == filepath.Dir(path) {
		return path
	}
	return resolveParent(path)
}

// resolveParent is like Resolve, but keeps the last element even if it is a link.
func resolveParent(path string) string {
	return filepath.Join(Resolve(filepath.Dir(path)), filepath.Base(path))
}
