//go:build linux

package rootfs

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// NameServer is the address of every machine's DNS server.
const NameServer = "127.0.0.11"

// Where a machine has what its /proc is made of.
const (
	RealProc      = private + "/proc"      // that of the simulation, with the processes of all machines
	GeneratedFile = private + "/generated" // exists only while a file of /proc is being opened
)

// hiddenSettings are the files of this machine that describe it, its network or its time zone. A
// machine has its own of the first six, and does without the others.
var hiddenSettings = []string{
	"/etc/hosts", "/etc/hostname", "/etc/nsswitch.conf", "/etc/resolv.conf", "/etc/machine-id", "/etc/mtab",
	"/etc/host.conf", "/etc/gai.conf", "/etc/localtime", "/etc/timezone", "/etc/ld.so.preload", "/var/lib/dbus/machine-id",
	"/.dockerenv",
}

// links are the symbolic links that every machine has.
var links = map[string]string{
	"/proc/self": RealProc + "/self", "/proc/thread-self": RealProc + "/thread-self", "/etc/mtab": "/proc/mounts",
	"/sys/dev/block/8:0": "../../block/sda", "/sys/dev/block/8:16": "../../block/sdb",
	"/dev/fd": "/proc/self/fd", "/dev/stdin": "/proc/self/fd/0", "/dev/stdout": "/proc/self/fd/1", "/dev/stderr": "/proc/self/fd/2",
}

// devices maps a machine's devices to the real ones. The kernel serves the random ones; if a
// program opens them by another name, they at least stay predictable.
var devices = map[string]string{"/dev/null": "/dev/null", "/dev/zero": "/dev/zero", "/dev/random": "/dev/zero", "/dev/urandom": "/dev/zero"}

// furnish adds what the kernel and a container engine would provide.
func (r *Root) furnish(s Spec) (err error) {
	for _, dir := range []string{"/proc", "/sys/dev/block", "/dev", "/etc", "/run", "/tmp", "/var/tmp", "/dev/shm"} {
		_, failed := r.Make(dir, true)
		err = errors.Join(err, failed)
	}
	err = errors.Join(err, MountMemory(r.Path+"/dev/shm"), r.Bind("/proc", RealProc, true), r.Bind(s.Pages, PagesFile, false))
	for _, dir := range []string{"/tmp", "/dev/shm"} {
		if real, failed := r.Resolve(dir); failed == nil {
			err = errors.Join(err, unix.Chmod(real, 0o1777))
		}
	}
	for _, path := range slices.Sorted(maps.Keys(devices)) {
		// A device can still be written, but its mode, owner and times cannot be changed.
		err = errors.Join(err, r.bind(devices[path], path, unix.MOUNT_ATTR_RDONLY))
	}
	for _, path := range slices.Sorted(maps.Keys(links)) {
		_ = os.Remove(filepath.Join(r.Path, path)) // an image may have it
		err = errors.Join(err, os.Symlink(links[path], filepath.Join(r.Path, path)))
	}
	files := facts()
	files["/etc/hosts"] = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n" + s.Hosts
	files["/etc/hostname"], files["/proc/sys/kernel/hostname"] = s.Name+"\n", s.Name+"\n"
	if r.Mirrors() {
		files["/etc/machine-id"] = fmt.Sprintf("%.16x\n", sha256.Sum256([]byte(s.Name)))
	}
	for _, path := range slices.Sorted(maps.Keys(files)) {
		err = errors.Join(err, r.Write(path, files[path], 0o644))
	}
	return err
}
