//go:build linux

package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// While a root directory is built, its memory is mounted on a directory that always exists.
const (
	memory = "/sys"
	root   = memory + "/root"
)

// capacity is how many bytes a sandbox may write outside its mounts, as in the simulation.
const capacity = 4 << 30

// devices lists the devices that a sandbox has. None of them stores anything.
var devices = []string{"/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty"}

var deviceLinks = map[string]string{
	"/dev/fd": "/proc/self/fd", "/dev/stdin": "/proc/self/fd/0", "/dev/stdout": "/proc/self/fd/1", "/dev/stderr": "/proc/self/fd/2",
	"/dev/ptmx": "pts/ptmx",
}

// settings lists the parts of /proc that control the whole machine.
var settings = []string{"/proc/sys", "/proc/sysrq-trigger", "/proc/irq", "/proc/bus", "/proc/fs", "/proc/acpi", "/proc/scsi"}

// newRoot moves the calling thread into a new namespace with the root directory of a sandbox.
func newRoot(spec Spec) (namespace, error) {
	if err := unshareMounts(); err != nil {
		return namespace{}, err
	}
	m, err := newMirror(spec)
	if err != nil {
		return namespace{}, err
	}
	sys, err := cloneTree("/sys", readOnly)
	if err != nil {
		return namespace{}, err
	}
	defer sys.close()
	if err := unix.Mount("rift", memory, "tmpfs", unix.MS_NODEV, fmt.Sprintf("size=%d,mode=755", capacity)); err != nil {
		return namespace{}, fmt.Errorf("mount a tmpfs: %w", err)
	}
	if err := os.Mkdir(root, 0o755); err != nil {
		return namespace{}, err
	}
	for _, step := range []func() error{
		func() error { return m.show("/") },
		func() error { return cmp.Or(os.MkdirAll(root+"/sys", 0o755), sys.attach(root+"/sys")) },
		mountProc,
		mountDevices,
		func() error { return m.show("/dev/shm") },
		pivot,
	} {
		if err := step(); err != nil {
			return namespace{}, err
		}
	}
	return currentNamespace()
}

// mountProc shows /proc. Its settings are read-only, except those of the network, which belong to
// the namespace of the process that opens them.
func mountProc() error {
	if err := cmp.Or(os.MkdirAll(root+"/proc", 0o755), bind("/proc", root+"/proc", 0)); err != nil {
		return err
	}
	for _, path := range settings {
		if err := bind(path, root+path, readOnly); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return bind("/proc/sys/net", root+"/proc/sys/net", 0)
}

// mountDevices creates a /dev without the machine's disks and terminals.
func mountDevices() error {
	const dev = memory + "/dev"
	err := cmp.Or(os.MkdirAll(dev+"/pts", 0o755), os.Mkdir(dev+"/shm", 0o755), os.Chmod(dev, 0o755), os.MkdirAll(root+"/dev", 0o755), bind(dev, root+"/dev", 0))
	if err != nil {
		return fmt.Errorf("create /dev: %w", err)
	}
	for _, path := range devices {
		// The device can still be written, but its mode and owner cannot be changed.
		if err := bindFile(path, unix.MOUNT_ATTR_RDONLY); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for path, target := range deviceLinks {
		if err := os.Symlink(target, root+path); err != nil {
			return err
		}
	}
	if err := unix.Mount("devpts", root+"/dev/pts", "devpts", unix.MS_NOSUID|unix.MS_NOEXEC, "newinstance,ptmxmode=666"); err != nil {
		return fmt.Errorf("mount /dev/pts: %w", err)
	}
	return nil
}

// bindFile shows a file of the machine, and creates its mount point if necessary.
func bindFile(path string, attributes uint64) error {
	t, err := cloneTree(path, attributes)
	if err != nil {
		return err
	}
	defer t.close()
	if err := unix.Mknod(root+path, unix.S_IFREG|0o644, 0); err != nil && err != unix.EEXIST {
		return fmt.Errorf("create a mount point for %s: %w", path, err)
	}
	return t.attach(root + path)
}

// pivot makes the new root directory that of the namespace, and detaches the machine's.
func pivot() error {
	err := os.Chdir(root)
	if err == nil {
		err = unix.PivotRoot(".", ".")
	}
	if err == nil {
		err = unix.Unmount(".", unix.MNT_DETACH)
	}
	if err != nil {
		return fmt.Errorf("change the root directory: %w", err)
	}
	return os.Chdir("/")
}
