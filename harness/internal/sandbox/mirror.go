//go:build linux

package sandbox

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"rift/internal/base/lists"
)

// A mirror shows the machine's directories below root, each in one of three ways:
//
//   - An overlay sends all changes to memory. This is the usual way.
//   - A directory in memory has a mount or a link for each of the real one's entries. This serves
//     where overlayfs refuses a directory. In a user namespace, it refuses any that has submounts.
//   - A read-only bind mount serves for the rest.
//
// None of the machine's sockets accepts a connection through the first two. So a store's tools
// cannot reach the user's own server by its default socket.
type mirror struct {
	mounts           map[string]string // the types of the machine's file systems, by mount point
	writable, hidden []string          // as in Spec, without links
	layers           int               // directories in memory so far
}

// temporary lists the directories that are writable in every sandbox.
var temporary = []string{"/tmp", "/var/tmp", "/run", "/dev/shm"}

// special lists the directories that a mirror of / leaves out.
var special = []string{"/proc", "/sys", "/dev"}

// omitted lists the types of mount that a mirror leaves out: namespaces, and other nodes' disks.
var omitted = []string{"nsfs", "fuse.lossyfs"}

// remote has the prefixes of the types of file systems whose server may never respond. Mounting an
// overlay on one would wait for that server.
var remote = []string{"autofs", "nfs", "cifs", "smb", "ceph", "fuse."}

func newMirror(spec Spec) (*mirror, error) {
	table, err := procfs.GetProcMounts(unix.Gettid())
	if err != nil {
		return nil, fmt.Errorf("list mounts: %w", err)
	}
	m := &mirror{mounts: make(map[string]string), hidden: lists.Map(spec.Hidden, resolveParent)}
	m.writable = lists.Map(slices.Concat(temporary, spec.Writable, []string{spec.Dir}, lists.Map(m.hidden, filepath.Dir)), Resolve)
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	for _, mount := range table {
		m.mounts[unescape.Replace(mount.MountPoint)] = mount.FSType
	}
	return m, nil
}

// Within reports whether a path is dir or is below it. Both are absolute and clean.
func Within(dir, path string) bool {
	return path == dir || strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
}

// show shows a directory with the mounts below it. Its mount point must exist.
func (m *mirror) show(dir string) error {
	below := m.mountsBelow(dir)
	mustSplit := slices.ContainsFunc(m.writable, func(w string) bool { return Within(dir, w) })
	if dir == "/" || !slices.ContainsFunc(remote, func(prefix string) bool { return strings.HasPrefix(m.mounts[dir], prefix) }) {
		if m.overlay(dir) == nil {
			return m.showMounts(below)
		}
		mustSplit = mustSplit || len(below) > 0
	}
	if mustSplit {
		if entries, err := os.ReadDir(dir); err == nil {
			return m.split(dir, entries)
		}
	}
	return unlessUnreachable(bind(dir, root+dir, readOnly))
}

// unlessUnreachable ignores the error for a path that has just been removed, or that this user may
// not see.
func unlessUnreachable(err error) error {
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.EACCES) {
		return nil
	}
	return err
}

// mountsBelow returns the outermost mount points below a directory.
func (m *mirror) mountsBelow(dir string) (points []string) {
	for _, point := range slices.Sorted(maps.Keys(m.mounts)) {
		if point != dir && Within(dir, point) && !slices.ContainsFunc(points, func(outer string) bool { return Within(outer, point) }) {
			points = append(points, point)
		}
	}
	return points
}

func (m *mirror) leavesOut(path string) bool {
	return slices.Contains(special, path) || slices.Contains(m.hidden, path) || slices.Contains(omitted, m.mounts[path])
}

// showMounts shows the machine's mounts in an overlay, which has only their mount points.
func (m *mirror) showMounts(points []string) error {
	for _, point := range points {
		if m.leavesOut(point) {
			continue
		}
		info, err := os.Lstat(root + point)
		if err == nil && info.IsDir() {
			err = m.show(point)
		} else if err == nil {
			err = bindRegular(point)
		}
		if err := unlessUnreachable(err); err != nil {
			return err
		}
	}
	return nil
}

// bindRegular shows a file read-only, unless it is a socket, a pipe or a device.
func bindRegular(path string) error {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return err
	}
	return bindFile(path, readOnly)
}

// newLayer creates a directory in memory.
func (m *mirror) newLayer() (string, error) {
	m.layers++
	dir := filepath.Join(memory, strconv.Itoa(m.layers))
	return dir, os.Mkdir(dir, 0o755)
}

// overlay shows a directory, without the mounts below it, as an overlay.
func (m *mirror) overlay(dir string) error {
	if err := os.Chdir(dir); err != nil { // the options cannot quote every path
		return err
	}
	layer, err := m.newLayer()
	if err != nil {
		return err
	}
	upper, work := layer+"/upper", layer+"/work"
	if err := cmp.Or(os.Mkdir(work, 0o700), m.fillUpper(dir, upper)); err != nil {
		return err
	}
	options := "lowerdir=.,upperdir=" + upper + ",workdir=" + work
	if unix.Setxattr(work, "trusted.rift", nil, 0) != nil { // as in any user namespace
		options += ",userxattr"
	}
	return unix.Mount("rift", root+dir, "overlay", unix.MS_NODEV, options)
}

// fillUpper creates the upper layer of an overlay, with the writable directories and with whiteouts
// for the hidden files. In a user namespace, overlayfs could not copy other users' directories
// there, nor remove their files.
func (m *mirror) fillUpper(dir, upper string) error {
	if err := copyDir(dir, upper); err != nil {
		return err
	}
	// Another mount has the paths below its mount point.
	mounts := m.mountsBelow(dir)
	inOverlay := func(path string) bool {
		return Within(dir, path) && !slices.ContainsFunc(mounts, func(point string) bool { return Within(point, path) })
	}
	for _, path := range m.writable {
		if !inOverlay(path) {
			continue
		}
		from, to := dir, upper
		for name := range strings.SplitSeq(strings.TrimPrefix(path, dir), "/") {
			from, to = filepath.Join(from, name), filepath.Join(to, name)
			if copyDir(from, to) != nil {
				break // the rest is created in the sandbox
			}
		}
	}
	for _, path := range m.hidden {
		if _, err := os.Lstat(path); err == nil && inOverlay(path) {
			if err := unix.Mknod(filepath.Join(upper, strings.TrimPrefix(path, dir)), unix.S_IFCHR, 0); err != nil && err != unix.EEXIST {
				return err
			}
		}
	}
	return nil
}

// copyDir gives a directory, which it creates if necessary, the mode and owner of another.
func copyDir(from, to string) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		return &fs.PathError{Op: "copy", Path: from, Err: unix.ENOTDIR}
	}
	if err := os.MkdirAll(to, 0o700); err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	_ = os.Chown(to, int(owner.Uid), int(owner.Gid)) // a user namespace may lack the owner
	return os.Chmod(to, info.Mode())
}

// split shows a directory as one in memory, and shows each of its entries there.
func (m *mirror) split(dir string, entries []fs.DirEntry) error {
	layer, err := m.newLayer()
	if err != nil {
		return err
	}
	if err := cmp.Or(copyDir(dir, layer), bind(layer, root+dir, 0)); err != nil {
		return unlessUnreachable(err)
	}
	for _, e := range entries {
		if err := unlessUnreachable(m.showEntry(filepath.Join(dir, e.Name()), e.Type())); err != nil {
			return err
		}
	}
	return nil
}

func (m *mirror) showEntry(path string, kind fs.FileMode) error {
	switch {
	case m.leavesOut(path):
		return nil
	case kind == fs.ModeSymlink:
		target, err := os.Readlink(path)
		if err != nil {
			return err
		}
		return os.Symlink(target, root+path)
	case kind == fs.ModeDir:
		if err := os.Mkdir(root+path, 0o755); err != nil {
			return err
		}
		return m.show(path)
	}
	return bindRegular(path)
}
