//go:build linux && amd64

package snapshot

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
	"rift/internal/base/inode"
)

// descriptors holds the open files of the tracer and of all programs.
type descriptors struct {
	files  *files
	opened []*description
	own    []descriptor // of the tracer
}

// A description is an open file, which several descriptors may share. Each restore opens it anew:
// a template that kept it would also keep its locks, and the file may have been replaced.
type description struct {
	path     string
	unlinked bool // it was opened by a name that is gone, and path is another
	inProc   bool // path is in /proc, and has the threads' own IDs
	flags    int
	position int64
	locks    []lock

	id          fileID
	process, fd int // the first that has it
	reopened    int // in the tracer, during a restore
}

// A lock is a line of fdinfo.
type lock struct {
	kind string // POSIX, OFDLCK or FLOCK
	unix.Flock_t
}

// A descriptor is a descriptor of a process.
type descriptor struct {
	number      int
	flags       int
	closeOnExec bool
	position    int64
	signals     *uint64      // the mask of a signalfd
	locks       []lock       // those that belong to the process
	reopens     *description // nil if a template or the snapshot keeps the file open
	held        int          // for such a file of the tracer
}

// describe returns a descriptor of a process, and the locks of its description.
func describe(process, fd int) (d descriptor, shared []lock) {
	d.number = fd
	for line := range strings.Lines(readFile(tracee.Proc(process, fmt.Sprint("fdinfo/", fd)))) {
		switch f := append(strings.Fields(line), ""); f[0] { // the kernel has written the numbers
		case "pos:":
			d.position, _ = strconv.ParseInt(f[1], 10, 64)
		case "flags:":
			flags, _ := strconv.ParseInt(f[1], 8, 64)
			d.flags, d.closeOnExec = int(flags)&^unix.O_CLOEXEC, flags&unix.O_CLOEXEC != 0
		case "sigmask:":
			mask, _ := strconv.ParseUint(f[1], 16, 64)
			d.signals = &mask
		case "lock:":
			l := lock{f[2], unix.Flock_t{Type: unix.F_RDLCK}}
			if l.Start, _ = strconv.ParseInt(f[7], 10, 64); f[4] == "WRITE" {
				l.Type = unix.F_WRLCK
			}
			if last, err := strconv.ParseInt(f[8], 10, 64); err == nil { // or it is EOF
				l.Len = last + 1 - l.Start
			}
			if l.kind == "POSIX" {
				d.locks = append(d.locks, l)
			} else {
				shared = append(shared, l)
			}
		}
	}
	return d, shared
}

// save saves some descriptors of a process.
func (s *descriptors) save(process int, fds []int) (all []descriptor) {
	var proc, st unix.Stat_t
	check(unix.Stat("/proc", &proc), "describe /proc")
	for _, fd := range fds {
		link := descriptorPath(process, fd)
		check(inode.Stat(link, &st), "describe %s", link)
		d, locks := describe(process, fd)
		id, ofProcess := idOf(&st), st.Dev == proc.Dev && process != os.Getpid()
		switch {
		case s.files.byID[id] != nil || ofProcess || len(locks) > 0 && st.Nlink > 0:
			if d.reopens = s.find(id, process, fd); d.reopens == nil {
				d.reopens = s.add(id, readLink(link), d.flags)
				d.reopens.position, d.reopens.locks, d.reopens.process, d.reopens.fd = d.position, locks, process, fd
				if d.reopens.inProc = ofProcess; ofProcess { // a restore changes the outer IDs
					d.reopens.path = tracee.InnerPath(d.reopens.path)
				}
			}
		default:
			s.files.pin(link)
		}
		all = append(all, d)
	}
	return all
}

// find returns the description that a descriptor shares with an earlier one, or nil.
func (s *descriptors) find(id fileID, process, fd int) *description {
	for _, o := range s.opened {
		if o.id != id || o.process == 0 {
			continue
		}
		order, _, errno := unix.RawSyscall6(unix.SYS_KCMP, uintptr(process), uintptr(o.process), 0, uintptr(fd), uintptr(o.fd), 0)
		if errno != 0 {
			tracee.Failf("compare two descriptors: %w", errno)
		}
		if order == 0 {
			return o
		}
	}
	return nil
}

// add adds a description of the file with an ID, given its path as /proc shows that.
func (s *descriptors) add(id fileID, path string, flags int) *description {
	o := &description{id: id, path: path, flags: flags}
	var st unix.Stat_t
	if e := s.files.byID[id]; e != nil && (inode.Lstat(path, &st) != nil || idOf(&st) != id) {
		o.path, o.unlinked = e.path, e.content != nil
	}
	s.opened = append(s.opened, o)
	return o
}

// ownDescriptors returns the tracer's descriptors.
func ownDescriptors() []int {
	return slices.DeleteFunc(numbers("/proc/self/fd"), func(fd int) bool { // that of the listing
		_, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
		return err != nil
	})
}

// saveOwn saves some of the tracer's descriptors.
func (s *descriptors) saveOwn(fds []int) {
	s.own = s.save(os.Getpid(), fds)
	for i, d := range s.own {
		if d.reopens == nil {
			s.own[i].held = s.files.store.hold(d.number)
		}
	}
}

// reset closes a descriptor of the tracer, unless restoreKept replaces it. Go's runtime may use
// such a one at any time.
func (s *descriptors) reset(fd int) {
	if !slices.ContainsFunc(s.own, func(d descriptor) bool { return d.number == fd && d.reopens == nil }) {
		unix.Close(fd)
	}
}

// restoreKept restores the tracer's descriptors that the snapshot has kept open.
func (s *descriptors) restoreKept() {
	for _, d := range s.own {
		if d.reopens == nil {
			d.replace(d.held)
			d.rewindOwn()
		}
	}
}

// rewindOwn restores the position of a file that the tracer may keep open for a program, after
// that has closed it. It leaves the run's output files alone.
func (d descriptor) rewindOwn() {
	var st unix.Stat_t
	if unix.Fstat(d.number, &st) == nil && st.Mode&unix.S_IFMT == unix.S_IFREG && (st.Nlink == 0 || d.flags&unix.O_ACCMODE == unix.O_RDONLY) {
		_, _ = unix.Seek(d.number, d.position, io.SeekStart) // it fails only with O_PATH
	}
}

// replace makes a descriptor of the tracer a copy of another.
func (d descriptor) replace(with int) {
	check(unix.Dup3(with, d.number, d.dupFlags()), "copy a descriptor")
}

func (d descriptor) dupFlags() int {
	if d.closeOnExec {
		return unix.O_CLOEXEC
	}
	return 0
}

// reopen opens the descriptions, and restores the tracer's descriptors of them. The caller passes
// them to the programs, and then calls done.
func (s *descriptors) reopen() (done func()) {
	free := 0
	for _, d := range s.own {
		free = max(free, d.number+1)
	}
	for _, o := range s.opened {
		fd := o.open()
		moved, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, free)
		check(err, "copy a descriptor")
		unix.Close(fd)
		o.reopened = moved
	}
	for _, d := range s.own {
		if d.reopens != nil {
			d.replace(d.reopens.reopened)
		}
	}
	return func() {
		for _, o := range s.opened {
			unix.Close(o.reopened)
		}
	}
}

func (o *description) open() int {
	path := o.path
	if o.inProc {
		path = tracee.OuterPath(path)
	}
	if o.unlinked {
		path += ".snapshot"
		check(unix.Link(o.path, path), "link %s", o.path)
		defer unix.Unlink(path)
	}
	fd := open(path, o.flags)
	if o.position != 0 {
		_, err := unix.Seek(fd, o.position, io.SeekStart)
		check(err, "seek in %s", path)
	}
	for _, l := range o.locks {
		switch {
		case l.kind == "OFDLCK":
			check(unix.FcntlFlock(uintptr(fd), unix.F_OFD_SETLK, &l.Flock_t), "lock %s", path)
		case l.Type == unix.F_WRLCK:
			check(unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB), "lock %s", path)
		default:
			check(unix.Flock(fd, unix.LOCK_SH|unix.LOCK_NB), "lock %s", path)
		}
	}
	return fd
}

// rewind undoes what has since been done to an open file that a template has kept.
func (d descriptor) rewind(template int) {
	fd := tracee.Borrow(template, d.number)
	defer unix.Close(fd)
	// These fail for the kinds of file that do not have such a state.
	_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETFL, d.flags)
	_, _ = unix.Seek(fd, d.position, io.SeekStart)
	if d.signals != nil {
		_, err := unix.Signalfd(fd, &unix.Sigset_t{Val: [16]uint64{*d.signals}}, 0)
		check(err, "set the signals of a signalfd")
	}
}
