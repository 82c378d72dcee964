//go:build linux

package rootfs

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// What every machine says of itself.
const (
	Release = "6.1.0" // of its kernel
	Memory  = 8 << 30
)

// MemoryFile is the statm of every process: 64 MiB are resident.
const MemoryFile = private + "/statm"

// facts are the files in which a machine describes itself. All others of /proc and /sys are
// missing, since the real ones differ from run to run.
var facts = map[string]string{
	MemoryFile:                         "65536 16384 4096 1024 0 16384 0\n",
	"/proc/cpuinfo":                    "processor\t: 0\nvendor_id\t: GenuineIntel\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\ncpu cores\t: 1\n\n",
	"/proc/loadavg":                    "0.00 0.00 0.00 1/1 1\n",
	"/proc/meminfo":                    fmt.Sprintf("MemTotal: %d kB\nMemFree: %d kB\nMemAvailable: %[2]d kB\n", Memory>>10, Memory>>11),
	"/proc/sys/kernel/osrelease":       Release + "\n",
	"/proc/sys/net/core/somaxconn":     "4096\n",
	"/proc/sys/vm/max_map_count":       "262144\n",
	"/proc/sys/vm/overcommit_memory":   "1\n",
	"/sys/devices/system/cpu/online":   "0\n",
	"/sys/devices/system/cpu/possible": "0\n",
	"/etc/nsswitch.conf":               "passwd: files\ngroup: files\nhosts: files\n",
}

// links are the symbolic links that every machine has.
var links = map[string]string{
	"/proc/self": private + "/proc/self", "/proc/thread-self": private + "/proc/thread-self",
	"/dev/fd": "/proc/self/fd", "/dev/stdin": "/proc/self/fd/0", "/dev/stdout": "/proc/self/fd/1", "/dev/stderr": "/proc/self/fd/2",
}

// furnish adds what the kernel and a container engine would provide.
func (r *Root) furnish(s Spec) (err error) {
	for _, dir := range []string{"/proc", "/sys", "/dev", "/run", "/tmp", "/var/tmp", "/dev/shm"} {
		_, failed := r.Make(dir, true)
		err = errors.Join(err, failed)
	}
	err = errors.Join(err, MountMemory(r.Path+"/dev/shm"), r.Bind("/proc", private+"/proc", true), r.Bind(s.Pages, PagesFile, false))
	for _, dir := range []string{"/tmp", "/dev/shm"} {
		if real, failed := r.Resolve(dir); failed == nil {
			err = errors.Join(err, unix.Chmod(real, 0o1777))
		}
	}
	for _, device := range []string{"/dev/null", "/dev/zero"} {
		err = errors.Join(err, r.Bind(device, device, false))
	}
	for _, device := range []string{"/dev/random", "/dev/urandom"} { // by any other name, they stay predictable
		err = errors.Join(err, r.Bind("/dev/zero", device, false))
	}
	for _, path := range slices.Sorted(maps.Keys(links)) {
		_ = os.Remove(filepath.Join(r.Path, path)) // an image may have it
		err = errors.Join(err, os.Symlink(links[path], filepath.Join(r.Path, path)))
	}
	files := maps.Clone(facts)
	files["/etc/hosts"], files["/etc/hostname"], files["/etc/resolv.conf"] = "127.0.0.1 localhost\n"+s.Hosts, s.Name+"\n", ""
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if failed := r.Write(path, files[path], 0o644); !errors.Is(failed, unix.EROFS) { // this machine may lack it too
			err = errors.Join(err, failed)
		}
	}
	return err
}
