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

// What every machine says of itself.
const (
	Release = "6.1.0" // of its kernel
	Memory  = 8 << 30
)

// NameServer is the address of every machine's DNS server.
const NameServer = "127.0.0.11"

// Where a machine has what its /proc is made of.
const (
	RealProc      = private + "/proc"      // that of the simulation, with the processes of all machines
	GeneratedFile = private + "/generated" // exists only while a file of /proc is being opened
)

// facts are the files in which a machine describes itself. The kernel generates those that are
// empty here, and some of each process. All others of /proc and /sys are missing, since the real
// ones differ from run to run.
var facts = map[string]string{
	"/proc/cpuinfo":                          "processor\t: 0\nvendor_id\t: GenuineIntel\nmodel name\t: simulated\ncpu MHz\t\t: 1000.000\ncpu cores\t: 1\n\n",
	"/proc/loadavg":                          "0.00 0.00 0.00 1/1 1\n",
	"/proc/meminfo":                          fmt.Sprintf("MemTotal: %d kB\nMemFree: %d kB\nMemAvailable: %[2]d kB\n", Memory>>10, Memory>>11),
	"/proc/net/if_inet6":                     "00000000000000000000000000000001 01 80 10 80       lo\n",
	"/proc/net/tcp":                          "",
	"/proc/net/tcp6":                         "",
	"/proc/net/udp":                          "",
	"/proc/net/udp6":                         "",
	"/proc/stat":                             "",
	"/proc/uptime":                           "",
	"/proc/version":                          "Linux version " + Release + " #1 SMP\n",
	"/proc/sys/fs/pipe-max-size":             "1048576\n",
	"/proc/sys/kernel/osrelease":             Release + "\n",
	"/proc/sys/kernel/pid_max":               "4194304\n",
	"/proc/sys/net/core/somaxconn":           "4096\n",
	"/proc/sys/net/ipv4/ip_local_port_range": "32768\t60999\n",
	"/proc/sys/vm/max_map_count":             "262144\n",
	"/proc/sys/vm/overcommit_memory":         "1\n",
	"/sys/devices/system/cpu/online":         "0\n",
	"/sys/devices/system/cpu/possible":       "0\n",
	"/etc/nsswitch.conf":                     "passwd: files\ngroup: files\nhosts: files dns\n",
	"/etc/resolv.conf":                       "nameserver " + NameServer + "\n",
}

// hiddenSettings are the files of this machine that describe it, its network or its time zone. A
// machine has its own of the first five, and does without the others.
var hiddenSettings = []string{
	"/etc/hosts", "/etc/hostname", "/etc/nsswitch.conf", "/etc/resolv.conf", "/etc/machine-id",
	"/etc/host.conf", "/etc/gai.conf", "/etc/localtime", "/etc/timezone", "/etc/ld.so.preload", "/etc/mtab", "/var/lib/dbus/machine-id",
	"/.dockerenv",
}

// links are the symbolic links that every machine has.
var links = map[string]string{
	"/proc/self": RealProc + "/self", "/proc/thread-self": RealProc + "/thread-self",
	"/dev/fd": "/proc/self/fd", "/dev/stdin": "/proc/self/fd/0", "/dev/stdout": "/proc/self/fd/1", "/dev/stderr": "/proc/self/fd/2",
}

// devices maps a machine's devices to the real ones. The kernel serves the random ones; if a
// program opens them by another name, they at least stay predictable.
var devices = map[string]string{"/dev/null": "/dev/null", "/dev/zero": "/dev/zero", "/dev/random": "/dev/zero", "/dev/urandom": "/dev/zero"}

// furnish adds what the kernel and a container engine would provide.
func (r *Root) furnish(s Spec) (err error) {
	for _, dir := range []string{"/proc", "/sys", "/dev", "/run", "/tmp", "/var/tmp", "/dev/shm"} {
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
	files := maps.Clone(facts)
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
