//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
)

// A fileID identifies a real file.
type fileID struct{ device, inode uint64 }

// absolute joins a name to the directory of a descriptor, or to the working directory.
func (t *thread) absolute(dir int, name string) string {
	if path.IsAbs(name) {
		return name
	}
	link := "cwd"
	if dir != unix.AT_FDCWD {
		link = fmt.Sprint("fd/", dir)
	}
	base, ok := t.machine.readLink(t.Proc(link))
	if !ok {
		return ""
	}
	return base + "/" + name
}

// readLink reads a link in /proc, and returns its target as the machine sees it.
func (m *Machine) readLink(link string) (string, bool) {
	target, err := os.Readlink(link)
	rest, ok := strings.CutPrefix(target, m.root)
	return shownName(cmp.Or(rest, "/")), ok && err == nil
}

// resolve returns an existing file's path without symbolic links, or "".
func (m *Machine) resolve(name string) string {
	fd, err := unix.Openat2(m.rootFD, name, &unix.OpenHow{Flags: unix.O_PATH | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT})
	for err == unix.EAGAIN { // something on this machine was renamed meanwhile
		fd, err = unix.Openat2(m.rootFD, name, &unix.OpenHow{Flags: unix.O_PATH | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT})
	}
	if err != nil {
		return ""
	}
	defer unix.Close(fd)
	resolved, _ := m.readLink(fmt.Sprint("/proc/self/fd/", fd)) // it is open, and in the root
	return resolved
}

// locate returns the absolute path that a name means to the thread, without symbolic links, or ""
// if its directory does not exist. It follows a link in the last element only if follow is set.
func (t *thread) locate(dir int, name string, follow bool) string {
	const maxLinks = 40
	name = t.absolute(dir, name)
	for links := 0; name != "" && links <= maxLinks; links++ {
		parent, last := path.Split(strings.TrimRight(name, "/"))
		if follow || last == "" || last == "." || last == ".." {
			if resolved := t.machine.resolve(name); resolved != "" {
				return resolved
			}
		}
		if parent = t.machine.resolve(parent); parent == "" {
			break
		}
		if name = path.Join(parent, last); !follow {
			return name
		}
		target, err := os.Readlink(t.machine.root + name) // of a link to a missing file
		switch {
		case err != nil:
			return name
		case strings.HasSuffix(target, "/"): // no call creates a directory through a link
			return ""
		case path.IsAbs(target):
			name = target
		default:
			name = parent + "/" + target
		}
	}
	return ""
}

// identify returns the ID of the file at a path from locate.
func (m *Machine) identify(name string) (fileID, bool) {
	var st unix.Stat_t
	err := inode.Lstat(m.root+name, &st)
	return fileID{st.Dev, st.Ino}, name != "" && err == nil
}

// A diskPath is a path on a machine's lossy disk.
type diskPath struct {
	name   string // relative to the disk's root
	volume Volume
	slash  bool // the program's name ends with one, so it means a directory
}

// isTop reports whether the path is where its volume is mounted.
func (p diskPath) isTop() bool { return p.name == p.volume.Dir }

// onDisk returns the path on the disk for a path from locate, if it has one.
func (m *Machine) onDisk(name string) (diskPath, bool) {
	for _, v := range m.volumes {
		if rest, ok := strings.CutPrefix(name, v.Target); ok && (rest == "" || rest[0] == '/') {
			return diskPath{name: path.Join(v.Dir, rest), volume: v}, true
		}
	}
	return diskPath{}, false
}

// entry is like pathOnDisk, for a name that the thread may create or remove.
func (t *thread) entry(dir int, addr uint64) (diskPath, bool) {
	p, ok := t.pathOnDisk(dir, addr, false)
	return p, ok && t.mayChange(p)
}

// pathOnDisk returns the path on the disk of a name in the thread's memory, if it has one.
func (t *thread) pathOnDisk(dir int, addr uint64, follow bool) (diskPath, bool) {
	if t.machine.disk == nil {
		return diskPath{}, false
	}
	name := t.LoadString(addr)
	p, ok := t.machine.onDisk(t.locate(dir, name, follow))
	p.slash = strings.HasSuffix(name, "/")
	return p, ok && name != "" && !p.isTop() && path.Base(name) != "." && path.Base(name) != ".."
}
