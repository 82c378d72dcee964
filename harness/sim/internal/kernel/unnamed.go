//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
)

// This file has O_TMPFILE on a lossy disk.

// openUnnamed creates a file without a name in a directory.
func (t *thread) openUnnamed(o opening, dir diskPath) int64 {
	fd := o.execute(t, 0)
	if fd < 0 {
		return fd
	}
	var st unix.Stat_t
	shared, err := t.share(int(fd))
	f := &diskFile{flags: o.flags, fd: shared}
	if err = cmp.Or(err, inode.Fstat(shared, &st)); err == nil {
		f.File, err = t.disk().OpenUnnamed(dir.name, shared)
	}
	if err != nil {
		t.world.Fail(fmt.Errorf("create an unnamed file in %s for %s: %w", dir.name, t, err))
		return fd
	}
	f.id = fileID{st.Dev, st.Ino}
	t.touch(f.id)
	return t.attach(fd, f, o.flags)
}

// linkedDescriptor returns the open file on the disk that the current call links, or nil if it
// links a path.
func (t *thread) linkedDescriptor() *file {
	if t.nr != unix.SYS_LINKAT {
		return nil
	}
	fd, name, flags := -1, t.LoadString(t.args[1]), t.args[4]
	own := strings.Replace(name, fmt.Sprint("/proc/", t.process.id, "/"), "/proc/self/", 1)
	if m := ownDescriptor.FindStringSubmatch(own); m != nil && flags&unix.AT_SYMLINK_FOLLOW != 0 {
		fd, _ = strconv.Atoi(m[1]) // no descriptor has the number that an overflow gives
	} else if name == "" && flags&unix.AT_EMPTY_PATH != 0 {
		fd = t.int(0)
	}
	if d := t.process.fds[fd]; is[*diskFile](d.objectOrNil()) {
		return d.file
	}
	return nil
}

// linkOpen gives such a file a name.
func (t *thread) linkOpen(open *file, to diskPath) int64 {
	open.refs++
	defer open.release()
	f, real := open.object.(*diskFile), t.machine.root+t.pathArgument(1, false)
	return t.diskResult(0, t.disk().LinkOpen(f.File, to.name, func() error {
		return unix.Linkat(unix.AT_FDCWD, fmt.Sprint("/proc/self/fd/", f.fd), unix.AT_FDCWD, real, unix.AT_SYMLINK_FOLLOW)
	}))
}
