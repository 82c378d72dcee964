//go:build linux && amd64

package kernel

import (
	"path"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/rootfs"
)

// The calls in this file change the names on a machine's disk. Unless it is a lossy one, or the
// call must fail because it leaves a volume, the kernel executes them.

// asAt returns the arguments that the "at" form of the current call would have, given the places
// of its paths and whether it has that form already.
func (t *thread) asAt(isAt bool, paths ...int) (args [8]uint64) {
	if copy(args[:], t.args[:]); isAt {
		return args
	}
	cwd := unix.AT_FDCWD
	for i, place := range paths {
		copy(args[place+i+1:], args[place+i:])
		args[place+i] = uint64(cwd)
	}
	return args
}

// renamed completes a call that creates or removes names, and updates the times of their
// directories. Each name is a descriptor and an address.
func (t *thread) renamed(result int64, names ...uint64) int64 {
	if result == pass {
		if result = t.execute(); result == failure(unix.EIO) && t.machine.files.Overlays() {
			t.world.Fail(rootfs.ErrOverlay)
		}
	}
	for ; result == 0 && !t.dead && len(names) > 0; names = names[2:] {
		t.touchParent(int(int32(names[0])), names[1])
	}
	return result
}

func (t *thread) mkdir() int64 {
	a, result := t.asAt(t.nr == unix.SYS_MKDIRAT, 0), int64(pass)
	if p, ok := t.entry(int(int32(a[0])), a[1]); ok && !t.exists(p) {
		result = t.diskResult(0, t.disk().Mkdir(p.name, uint32(a[2])&0o1777&^t.process.umask))
	}
	return t.renamed(result, a[:2]...)
}

// mayChange reports whether the thread has permission to create or remove a path on the disk. If it
// does not, the kernel rejects the call. All files belong to the caller.
func (t *thread) mayChange(p diskPath) bool { return t.mayEnter(p, unix.S_IWUSR|unix.S_IXUSR) }

// mayEnter reports whether the thread has some permissions for the directory of a path on the disk,
// and may search those above.
func (t *thread) mayEnter(p diskPath, needed uint32) bool {
	for ; t.process.uid != 0 && !p.isTop(); needed = unix.S_IXUSR {
		var st unix.Stat_t
		if p.name = path.Dir(p.name); unix.Stat(t.machine.disk.Mountpoint()+"/"+p.name, &st) != nil {
			break // the call fails anyway
		}
		if st.Mode&needed != needed {
			return false
		}
	}
	return true
}

// exists reports whether a path on the disk exists. The kernel finds that without the disk, so no
// fault or trap concerns a call that fails for that reason.
func (t *thread) exists(p diskPath) bool {
	return unix.Lstat(t.machine.disk.Mountpoint()+"/"+p.name, new(unix.Stat_t)) == nil
}

// isDir reports whether a path on the disk is a directory, and not a link to one.
func (t *thread) isDir(p diskPath) bool {
	var st unix.Stat_t
	return unix.Lstat(t.machine.disk.Mountpoint()+"/"+p.name, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFDIR
}

func (t *thread) unlink() int64 {
	a, result := t.asAt(t.nr == unix.SYS_UNLINKAT, 0), int64(pass)
	dir := t.nr == unix.SYS_RMDIR || t.nr == unix.SYS_UNLINKAT && a[2]&unix.AT_REMOVEDIR != 0
	if p, ok := t.entry(int(int32(a[0])), a[1]); ok && (dir || !p.slash) {
		result = t.diskResult(0, t.disk().Remove(p.name, dir))
	}
	return t.renamed(result, a[:2]...)
}

// entries returns the two paths of a rename, if they are in the same volume.
func (t *thread) entries(a [8]uint64) (from, to diskPath, ok bool) {
	from, fromDisk := t.entry(int(int32(a[0])), a[1])
	to, toDisk := t.entry(int(int32(a[2])), a[3])
	return from, to, fromDisk && toDisk && from.volume == to.volume
}

func (t *thread) rename() int64 {
	a, result := t.asAt(t.nr != unix.SYS_RENAME, 0, 1), int64(pass)
	if t.nr != unix.SYS_RENAMEAT2 {
		a[4] = 0
	}
	from, to, ok := t.entries(a)
	becomes := from // what the new name will be
	if a[4]&unix.RENAME_EXCHANGE != 0 {
		becomes = to // or is, since the kernel checks each name of an exchange by itself
	}
	ok = ok && (!from.slash || t.isDir(from)) && (!to.slash || t.isDir(becomes))
	if ok && from.name != to.name && (a[4]&unix.RENAME_NOREPLACE == 0 || !t.exists(to)) {
		result = t.diskResult(0, t.disk().Rename(from.name, to.name, uint32(a[4])))
	}
	return t.noteNewName(t.renamed(result, a[:4]...), a)
}

func (t *thread) link() int64 {
	a, result := t.asAt(t.nr == unix.SYS_LINKAT, 0, 1), int64(pass)
	from, fromDisk := t.pathOnDisk(int(int32(a[0])), a[1], t.nr == unix.SYS_LINKAT && a[4]&unix.AT_SYMLINK_FOLLOW != 0)
	to, toDisk := t.entry(int(int32(a[2])), a[3])
	onDisk := fromDisk && toDisk && from.volume == to.volume
	if open := t.linkedDescriptor(); open != nil && toDisk && !to.slash && !t.exists(to) {
		result = t.linkOpen(open, to)
	} else if onDisk && !from.slash && !to.slash && t.mayEnter(from, unix.S_IXUSR) && !t.exists(to) {
		result = t.diskResult(0, t.disk().Link(from.name, to.name))
	}
	return t.noteNewName(t.renamed(result, a[2:4]...), a)
}

// noteNewName completes a command's rename or link, which may have put its report in place. The new
// name counts as written, as do the files that were written below a directory.
func (t *thread) noteNewName(result int64, a [8]uint64) int64 {
	m := t.machine
	if result != 0 || t.dead || t.world.holds.command == nil || m.disk != nil {
		return result
	}
	from, to := t.locate(int(int32(a[0])), t.LoadString(a[1]), false), t.locate(int(int32(a[2])), t.LoadString(a[3]), false)
	if m.written[to] = true; from != "" && !m.written[from] {
		for name := range m.written {
			if below, ok := strings.CutPrefix(name, from+"/"); ok {
				m.written[to+"/"+below] = true
			}
		}
	}
	return result
}

func (t *thread) symlink() int64 {
	a, result := t.asAt(t.nr == unix.SYS_SYMLINKAT, 1), int64(pass)
	if p, ok := t.entry(int(int32(a[1])), a[2]); ok && !p.slash && !t.exists(p) {
		result = t.diskResult(0, t.disk().Symlink(t.LoadString(a[0]), p.name))
	}
	return t.renamed(result, a[1:3]...)
}
