//go:build linux && amd64

package kernel

import (
	"bytes"
	"debug/elf"
	"fmt"
	"io"
	"os"
	"path"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"
)

// A machine gets this machine's files only when it names them; see rootfs.Root.Visit. So every call
// that takes a path stops, and is listed here.

// A use is what a call does with the file at a path.
type use int

const (
	looks use = iota
	opens     // or changes it, which must fail as for the real file
	executes
	removes // it may be a directory, which must then be known to be empty
	moves   // it may be a directory, whose files must move with it
)

// pathArguments says which arguments of a call are paths.
type pathArguments struct {
	at     bool // each follows the descriptor of a directory
	places []int
	use    use
}

var pathCalls = map[int]pathArguments{
	unix.SYS_STAT: {false, []int{0}, looks}, unix.SYS_LSTAT: {false, []int{0}, looks}, unix.SYS_NEWFSTATAT: {true, []int{1}, looks},
	unix.SYS_ACCESS: {false, []int{0}, looks}, unix.SYS_FACCESSAT: {true, []int{1}, looks}, unix.SYS_FACCESSAT2: {true, []int{1}, looks},
	unix.SYS_READLINK: {false, []int{0}, looks}, unix.SYS_READLINKAT: {true, []int{1}, looks},
	unix.SYS_STATFS: {false, []int{0}, looks}, unix.SYS_CHDIR: {false, []int{0}, looks},
	unix.SYS_MKDIR: {false, []int{0}, looks}, unix.SYS_MKDIRAT: {true, []int{1}, looks}, unix.SYS_RMDIR: {false, []int{0}, removes},
	unix.SYS_MKNOD: {false, []int{0}, looks}, unix.SYS_MKNODAT: {true, []int{1}, looks},
	unix.SYS_SYMLINK: {false, []int{1}, looks}, unix.SYS_SYMLINKAT: {true, []int{2}, looks},
	unix.SYS_CHOWN: {false, []int{0}, looks}, unix.SYS_LCHOWN: {false, []int{0}, looks}, unix.SYS_FCHOWNAT: {true, []int{1}, looks},
	unix.SYS_UNLINK: {false, []int{0}, removes}, unix.SYS_UNLINKAT: {true, []int{1}, removes},

	unix.SYS_OPEN: {false, []int{0}, opens}, unix.SYS_CREAT: {false, []int{0}, opens}, unix.SYS_OPENAT: {true, []int{1}, opens},
	unix.SYS_TRUNCATE: {false, []int{0}, opens}, unix.SYS_CHMOD: {false, []int{0}, opens}, unix.SYS_FCHMODAT: {true, []int{1}, opens},
	unix.SYS_UTIME: {false, []int{0}, opens}, unix.SYS_UTIMES: {false, []int{0}, opens}, unix.SYS_UTIMENSAT: {true, []int{1}, opens},
	unix.SYS_RENAME: {false, []int{0, 1}, moves}, unix.SYS_RENAMEAT: {true, []int{1, 3}, moves}, unix.SYS_RENAMEAT2: {true, []int{1, 3}, moves},
	unix.SYS_LINK: {false, []int{0, 1}, opens}, unix.SYS_LINKAT: {true, []int{1, 3}, opens},

	unix.SYS_EXECVE: {false, []int{0}, executes}, unix.SYS_EXECVEAT: {true, []int{1}, executes},
}

// visitPaths provides the files that the current call names.
func (t *thread) visitPaths() {
	c, ok := pathCalls[t.nr]
	if !ok || !t.machine.files.Mirrors() {
		return
	}
	for _, place := range c.places {
		dir, name := unix.AT_FDCWD, t.LoadString(t.args[place])
		if c.at {
			dir = t.int(place - 1)
		}
		switch {
		case c.use == executes:
			t.machine.visitProgram(t.withoutProc(t.absolute(dir, name)), t.absolute(unix.AT_FDCWD, ""))
		case name != "":
			t.machine.visit(t.withoutProc(t.absolute(dir, name)), c.use)
		}
	}
}

// throughProc matches a path that begins with one of a process's own directories.
var throughProc = regexp.MustCompile(`^/(?:proc/self|proc/thread-self|dev)/(cwd|root|fd/\d+)(/.*)$`)

// withoutProc returns a path without a link in /proc, which only the thread itself could follow.
func (t *thread) withoutProc(name string) string {
	if m := throughProc.FindStringSubmatch(name); m != nil {
		if dir, ok := t.machine.readLink(t.Proc(m[1])); ok {
			return dir + m[2]
		}
	}
	return name
}

// visit provides the file at an absolute path, and returns its path without links, or "".
func (m *Machine) visit(name string, u use) string {
	found, err := m.files.Visit(name, u != looks && u != removes)
	if err == nil && (u == removes || u == moves) {
		err = m.files.VisitNames(found, u == moves)
	}
	if err != nil {
		m.world.Fail(fmt.Errorf("%s: %w", m.Name, err))
	}
	return found
}

// visitProgram provides a program with its interpreters, given the working directory.
func (m *Machine) visitProgram(name, dir string) {
	const maxInterpreters = 6
	for i := 0; i <= maxInterpreters && name != ""; i++ {
		if !path.IsAbs(name) {
			name = dir + "/" + name
		}
		if name = m.visit(name, executes); name != "" {
			name = interpreterOf(m.root + name)
		}
	}
}

// interpreterOf returns the interpreter of a script or the loader of a program, or "".
func interpreterOf(file string) string {
	const longestLine = 256
	f, err := os.OpenFile(file, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	start := make([]byte, longestLine)
	n, _ := f.ReadAt(start, 0) // it may be shorter
	if line, ok := bytes.CutPrefix(start[:n], []byte("#!")); ok {
		line, _, _ = bytes.Cut(line, []byte("\n"))
		name, _, _ := strings.Cut(strings.TrimLeft(strings.ReplaceAll(string(line), "\t", " "), " "), " ")
		return name
	}
	program, err := elf.NewFile(f)
	if err != nil {
		return ""
	}
	for _, p := range program.Progs {
		if p.Type == elf.PT_INTERP {
			name, _ := io.ReadAll(io.LimitReader(p.Open(), unix.PathMax)) // the kernel reports any error
			return strings.TrimRight(string(name), "\x00")
		}
	}
	return ""
}

// visited serves the calls that stop only for visitPaths.
func (t *thread) visited() int64 { return pass }
