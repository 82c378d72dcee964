//go:build linux && amd64

package kernel

import "golang.org/x/sys/unix"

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

func (t *thread) mkdir() int64 {
	a := t.asAt(t.nr == unix.SYS_MKDIRAT, 0)
	p, ok := t.entry(int(int32(a[0])), a[1])
	if !ok || t.exists(p) {
		return pass
	}
	return t.diskResult(0, t.disk().Mkdir(p.name, uint32(a[2])&0o1777&^t.process.umask|0o700))
}

// exists reports whether a path on the disk exists. The kernel finds that without the disk, so no
// fault or trap concerns a call that fails for that reason.
func (t *thread) exists(p diskPath) bool {
	return unix.Lstat(t.machine.disk.Mountpoint()+"/"+p.name, new(unix.Stat_t)) == nil
}

func (t *thread) unlink() int64 {
	a := t.asAt(t.nr == unix.SYS_UNLINKAT, 0)
	p, ok := t.entry(int(int32(a[0])), a[1])
	if !ok {
		return pass
	}
	return t.diskResult(0, t.disk().Remove(p.name, t.nr == unix.SYS_RMDIR || t.nr == unix.SYS_UNLINKAT && a[2]&unix.AT_REMOVEDIR != 0))
}

// entries returns the two paths of a rename or a link, if they are in the same volume.
func (t *thread) entries(a [8]uint64) (from, to diskPath, ok bool) {
	from, fromDisk := t.entry(int(int32(a[0])), a[1])
	to, toDisk := t.entry(int(int32(a[2])), a[3])
	return from, to, fromDisk && toDisk && from.volume == to.volume
}

func (t *thread) rename() int64 {
	a := t.asAt(t.nr != unix.SYS_RENAME, 0, 1)
	if t.nr != unix.SYS_RENAMEAT2 {
		a[4] = 0
	}
	from, to, ok := t.entries(a)
	if !ok || from == to || a[4]&unix.RENAME_NOREPLACE != 0 && t.exists(to) {
		return pass
	}
	return t.diskResult(0, t.disk().Rename(from.name, to.name, uint32(a[4])))
}

func (t *thread) link() int64 {
	a := t.asAt(t.nr == unix.SYS_LINKAT, 0, 1)
	from, to, ok := t.entries(a)
	if !ok || t.exists(to) {
		return pass
	}
	return t.diskResult(0, t.disk().Link(from.name, to.name))
}

func (t *thread) symlink() int64 {
	a := t.asAt(t.nr == unix.SYS_SYMLINKAT, 1)
	p, ok := t.entry(int(int32(a[1])), a[2])
	if !ok || t.exists(p) {
		return pass
	}
	return t.diskResult(0, t.disk().Symlink(t.LoadString(a[0]), p.name))
}
