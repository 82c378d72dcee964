//go:build linux && amd64

package kernel

import (
	"fmt"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/inode"
)

// An operand is a file as a call names it, in the terms of fstatat(2).
type operand struct {
	dir   int
	name  uint64 // its address
	flags uint64
}

func pathOperand(name uint64, follow bool) operand {
	if follow {
		return operand{unix.AT_FDCWD, name, 0}
	}
	return operand{unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW}
}

func descriptorOperand(fd int) operand { return operand{fd, tracee.Zeros, unix.AT_EMPTY_PATH} }

// operand returns the existing file that the current call reads or changes.
func (t *thread) operand() operand {
	a := t.args
	switch t.nr {
	case unix.SYS_CHMOD, unix.SYS_CHOWN, unix.SYS_TRUNCATE, unix.SYS_UTIME, unix.SYS_UTIMES,
		unix.SYS_SETXATTR, unix.SYS_GETXATTR, unix.SYS_LISTXATTR, unix.SYS_REMOVEXATTR:
		return pathOperand(a[0], true)
	case unix.SYS_LCHOWN, unix.SYS_LSETXATTR, unix.SYS_LGETXATTR, unix.SYS_LLISTXATTR, unix.SYS_LREMOVEXATTR:
		return pathOperand(a[0], false)
	case unix.SYS_INOTIFY_ADD_WATCH:
		return pathOperand(a[1], a[2]&unix.IN_DONT_FOLLOW == 0)
	case unix.SYS_FCHMODAT:
		return operand{t.int(0), a[1], 0}
	case unix.SYS_FCHOWNAT:
		return operand{t.int(0), a[1], a[4]}
	case unix.SYS_UTIMENSAT:
		if a[1] != 0 {
			return operand{t.int(0), a[1], a[3]}
		}
	}
	return descriptorOperand(t.int(0))
}

// pathOf returns the absolute path of an operand, without symbolic links, or "".
func (t *thread) pathOf(o operand) string {
	if name := t.LoadString(o.name); name != "" {
		return t.locate(o.dir, t.withoutProc(name), o.flags&unix.AT_SYMLINK_NOFOLLOW == 0)
	}
	return t.descriptorPath(o.dir)
}

// descriptorPath returns the absolute path of an open file, or "".
func (t *thread) descriptorPath(fd int) string {
	if name, ok := t.machine.readLink(t.Proc(fmt.Sprint("fd/", fd))); ok {
		return name
	}
	return ""
}

// inspect returns the ID and the type of an operand, or the error of looking it up. It provides the
// file first, as visitPaths does.
func (t *thread) inspect(o operand, u use) (id fileID, kind uint32, errno unix.Errno) {
	if name := t.LoadString(o.name); name != "" && t.machine.files.Mirrors() {
		t.machine.visit(t.withoutProc(t.absolute(o.dir, name)), u)
	}
	if result := t.Inject(unix.SYS_NEWFSTATAT, uint64(o.dir), o.name, tracee.Scratch, o.flags); result != 0 {
		return id, 0, unix.Errno(-result)
	}
	st := load[unix.Stat_t](t, tracee.Scratch)
	store(t, tracee.Scratch, unix.Stat_t{}) // no program may see the real one
	return fileID{st.Dev, inode.Of(st.Dev, st.Ino)}, st.Mode & unix.S_IFMT, 0
}

// permit returns an error unless the thread has a permission of access(2) for an operand.
func (t *thread) permit(o operand, permission uint64) unix.Errno {
	return unix.Errno(-t.Inject(unix.SYS_FACCESSAT2, uint64(o.dir), o.name, permission, o.flags|unix.AT_EACCESS))
}
