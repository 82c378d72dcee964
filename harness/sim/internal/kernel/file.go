//go:build linux && amd64

package kernel

import (
	"fmt"
	"path"
	"regexp"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/rootfs"
	"rift/harness/sim/internal/tracee"
)

// files holds the virtual times of files.
type files struct {
	modified map[fileID]time.Duration // since 1970
	locked   map[fileID]bool          // see lockFile
}

// FixTime makes programs see a file as if it had been written when the world began.
func (w *World) FixTime(name string) {
	var st unix.Stat_t
	if unix.Stat(name, &st) == nil {
		w.files.modified[fileID{st.Dev, st.Ino}] = epoch
	}
}

// touch notes that the thread changes a file.
func (t *thread) touch(id fileID) { _, t.world.files.modified[id] = t.machine.clocks() }

// A plainFile is open for writing, and is not on a lossy disk.
type plainFile struct {
	alwaysReady
	id fileID
}

// opening is a call that opens a file.
type opening struct {
	dir         int
	name        uint64 // its address
	flags, mode uint64
}

// execute lets the kernel open the file, without some flags. The real files are in memory, which
// may rule out O_DIRECT.
func (o opening) execute(t *thread, without uint64) int64 {
	return t.Inject(unix.SYS_OPENAT, uint64(o.dir), o.name, o.flags&^(without|unix.O_DIRECT), o.mode)
}

func (o opening) writes() bool { return o.flags&unix.O_ACCMODE != unix.O_RDONLY }

var (
	// ownDescriptor matches the names of a process's descriptors.
	ownDescriptor = regexp.MustCompile(`^/(?:proc/(?:self|thread-self)|dev)/fd/(\d+)$`)
	// memoryFile matches the file that says how much memory a process uses.
	memoryFile = regexp.MustCompile(`^/proc/(?:self|\d+)/statm$`)
	// ownFile matches all files that describe a process, and steadyFile those that a seed repeats.
	ownFile    = regexp.MustCompile(`^/proc/(?:self|thread-self)/`)
	steadyFile = regexp.MustCompile(`^/proc/[^/]+/(?:exe|maps|cmdline|environ|comm|fd|task|(?:cwd|root)(?:/.*)?)$`)
)

var standardStreams = map[string]int{"/dev/stdin": 0, "/dev/stdout": 1, "/dev/stderr": 2}

func (t *thread) open() int64 {
	a := t.args
	o := opening{t.int(0), a[1], a[2], a[3]}
	switch t.nr {
	case unix.SYS_OPEN:
		o = opening{unix.AT_FDCWD, a[0], a[1], a[2]}
	case unix.SYS_CREAT:
		o = opening{unix.AT_FDCWD, a[0], unix.O_CREAT | unix.O_WRONLY | unix.O_TRUNC, a[1]}
	}
	name := t.LoadString(o.name)
	if result, special := t.openSpecial(o, path.Clean(name)); special {
		return result
	}
	if t.machine.disk != nil && name != "" && o.flags&unix.O_PATH == 0 && o.flags&unix.O_TMPFILE != unix.O_TMPFILE {
		follow := o.flags&unix.O_NOFOLLOW == 0 && o.flags&(unix.O_CREAT|unix.O_EXCL) != unix.O_CREAT|unix.O_EXCL
		if p, ok := t.machine.onDisk(t.locate(o.dir, name, follow)); ok {
			return t.openOnDisk(o, p)
		}
	}
	if !o.writes() && o.flags&(unix.O_CREAT|unix.O_DIRECT) == 0 {
		return pass
	}
	fd := o.execute(t, 0)
	var st unix.Stat_t
	if fd < 0 || unix.Stat(t.Proc(fmt.Sprint("fd/", fd)), &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return fd
	}
	id := fileID{st.Dev, st.Ino}
	if st.Size == 0 {
		t.touch(id)
	}
	return t.attach(fd, &plainFile{id: id}, o.flags)
}

// openSpecial opens the files that must not be the real ones.
func (t *thread) openSpecial(o opening, name string) (result int64, special bool) {
	fd, isDescriptor := standardStreams[name]
	if m := ownDescriptor.FindStringSubmatch(name); m != nil {
		fd, _ = strconv.Atoi(m[1]) // no descriptor has the number that an overflow gives
		isDescriptor = true
	}
	switch {
	case name == "/dev/urandom" || name == "/dev/random":
		return t.attach(t.execute(), &randomDevice{machine: t.machine}, o.flags), true
	case isDescriptor:
		if f := t.process.fds[fd].file; f != nil {
			if again, ok := f.object.(interface{ reopen() }); ok {
				again.reopen()
				return t.attach(t.placeholder(o.flags), f.object, o.flags), true
			}
		}
		return pass, true
	case memoryFile.MatchString(name):
		t.Store(tracee.Scratch, []byte(rootfs.MemoryFile+"\x00"))
		o.name = tracee.Scratch
		return o.execute(t, 0), true
	case ownFile.MatchString(name) && !steadyFile.MatchString(name):
		return failure(unix.ENOENT), true
	}
	return 0, false
}

// number returns the number by which a machine knows a real one: 1 for the first that it sees.
func number[K comparable](known map[K]uint64, real K) uint64 {
	if known[real] == 0 {
		known[real] = uint64(len(known) + 1)
	}
	return known[real]
}

// stat hides what depends on the real machine and on real time. All files belong to the caller.
func (t *thread) stat() int64 {
	const block = 4096
	at := t.args[1]
	if t.nr == unix.SYS_NEWFSTATAT {
		at = t.args[2]
	}
	if result := t.execute(); result != 0 {
		return result
	}
	st, m := load[unix.Stat_t](t, at), t.machine
	id := fileID{st.Dev, st.Ino}
	modified, known := t.world.files.modified[id]
	switch kind := st.Mode & unix.S_IFMT; {
	case known:
		st.Mtim = timespecOf(modified)
	case kind != unix.S_IFREG || st.Mtim.Nano() >= t.world.Since.UnixNano():
		st.Mtim = timespecOf(epoch)
	}
	if st.Mode&unix.S_IFMT == unix.S_IFDIR {
		st.Size, st.Nlink = block, 2
	}
	st.Dev, st.Ino, st.Uid, st.Gid = number(m.devices, st.Dev), number(m.inodes, id), t.process.uid, t.process.gid
	st.Atim, st.Ctim, st.Blksize, st.Blocks = st.Mtim, st.Mtim, block, (st.Size+block-1)/block*(block/512)
	store(t, at, st)
	return 0
}

// statfs describes every file system as a large, half empty ext4.
func (t *thread) statfs() int64 {
	const block, blocks, names = 4096, 1 << 24, 255
	if result := t.execute(); result != 0 {
		return result
	}
	store(t, t.args[1], unix.Statfs_t{
		Type: unix.EXT4_SUPER_MAGIC, Bsize: block, Frsize: block, Namelen: names,
		Blocks: blocks, Bfree: blocks / 2, Bavail: blocks / 2, Files: blocks, Ffree: blocks / 2,
	})
	return 0
}

// setTimes serves utime and its successors.
func (t *thread) setTimes() int64 {
	dir, name, times := unix.AT_FDCWD, t.args[0], t.args[1]
	if t.nr == unix.SYS_UTIMENSAT {
		dir, name, times = t.int(0), t.args[1], t.args[2]
	}
	result, real := t.execute(), t.Proc(fmt.Sprint("fd/", dir))
	if name != 0 {
		real = t.machine.root + t.locate(dir, t.LoadString(name), true)
	}
	var st unix.Stat_t
	if result != 0 || unix.Stat(real, &st) != nil {
		return result
	}
	switch id, given := (fileID{st.Dev, st.Ino}), load[[2]unix.Timespec](t, times)[1]; {
	case times == 0 || t.nr == unix.SYS_UTIMENSAT && given.Nsec == unix.UTIME_NOW:
		t.touch(id)
	case t.nr != unix.SYS_UTIMENSAT || given.Nsec != unix.UTIME_OMIT:
		t.world.files.modified[id] = durationOf(st.Mtim)
	}
	return 0
}
