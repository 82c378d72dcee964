//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
)

// files holds the virtual times of files.
type files struct {
	modified map[fileID]time.Duration // since 1970
	accessed map[fileID]time.Duration // as a program has set it
	locked   map[fileID]bool          // see lockFile
}

// touch notes that the thread changes a file.
func (t *thread) touch(id fileID) { _, t.world.files.modified[id] = t.machine.clocks() }

// touchParent notes that the thread has created or removed a name, which is at an address.
func (t *thread) touchParent(dir int, addr uint64) {
	if name := t.locate(dir, t.LoadString(addr), false); name != "" {
		t.machine.noteChange(name)
		if id, ok := t.machine.identify(path.Dir(name)); ok {
			t.touch(id)
		}
	}
}

// A plainFile is not on a lossy disk. It is open for writing, or an asynchronous request uses it.
type plainFile struct {
	alwaysReady
	id     fileID
	direct bool
	shared bool // this process has fd for it; see retain
	fd     int
}

func (f *plainFile) close() {
	if f.shared {
		unix.Close(f.fd)
	}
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
	if p := t.namedPipe(o, name); p != nil {
		return t.openNamedPipe(o, p)
	}
	if o.flags&unix.O_CREAT != 0 && strings.HasSuffix(name, "/") {
		return pass // it fails
	}
	if t.machine.disk != nil && name != "" && o.flags&unix.O_PATH == 0 {
		follow := o.flags&unix.O_NOFOLLOW == 0 && o.flags&(unix.O_CREAT|unix.O_EXCL) != unix.O_CREAT|unix.O_EXCL
		if p, ok := t.machine.onDisk(t.locate(o.dir, name, follow)); ok {
			return t.openOnDisk(o, p)
		}
	}
	if !o.writes() && o.flags&(unix.O_CREAT|unix.O_DIRECT) == 0 {
		return pass
	}
	if o.flags&(unix.O_CREAT|unix.O_APPEND) == unix.O_CREAT {
		t.machine.keepAssertions(name)
	}
	var st unix.Stat_t
	isNew := o.flags&unix.O_CREAT != 0 && t.machine.resolve(t.absolute(o.dir, name)) == ""
	fd := o.execute(t, 0)
	if fd < 0 || inode.Stat(t.Proc(fmt.Sprint("fd/", fd)), &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return fd
	}
	id := fileID{st.Dev, st.Ino}
	if st.Size == 0 {
		t.touch(id)
	}
	if isNew {
		t.touchParent(o.dir, o.name)
	}
	if name, ok := t.machine.readLink(t.Proc(fmt.Sprint("fd/", fd))); ok {
		t.machine.written[name] = true
		t.machine.noteChange(name)
	}
	return t.attach(fd, &plainFile{id: id, direct: o.flags&unix.O_DIRECT != 0}, o.flags)
}

// keepAssertions renames a file of assertions that a process is about to create. The Antithesis
// SDKs truncate it, and would overwrite what other processes write.
func (m *Machine) keepAssertions(name string) {
	const extension = ".jsonl"
	if m.SDKDir == "" || path.Dir(name) != m.SDKDir || path.Ext(name) != extension {
		return
	}
	m.sdkFiles++
	kept := fmt.Sprintf("%s.%d%s", strings.TrimSuffix(name, extension), m.sdkFiles, extension)
	_ = unix.Rename(m.root+name, m.root+kept) // or this process is the first
}

// Written lists the files outside the machine's lossy disk that its programs have opened for
// writing, sorted.
func (m *Machine) Written() []string { return slices.Sorted(maps.Keys(m.written)) }

// WrittenElsewhere lists the files outside the machine's lossy disk that its programs have written
// within some time. It leaves out empty files.
func (m *Machine) WrittenElsewhere(within time.Duration) (names []string) {
	_, now := m.clocks()
	for _, name := range m.Written() {
		var st unix.Stat_t
		if inode.Lstat(m.root+name, &st) != nil {
			delete(m.written, name)
		} else if st.Size > 0 && m.world.files.modified[fileID{st.Dev, st.Ino}] >= now-within {
			names = append(names, name)
		}
	}
	return names
}

// number returns the number by which a machine knows a real one: 1 for the first that it sees.
func number[K comparable](known map[K]uint64, real K) uint64 {
	if known[real] == 0 {
		known[real] = uint64(len(known) + 1)
	}
	return known[real]
}

// inode returns the inode number that programs see for a file.
func (m *Machine) inode(id fileID) uint64 {
	if n, ok := m.files.Inode(id.device, id.inode); ok {
		return n
	}
	if id.device == m.world.procDevice { // the real kernel renumbers these, which must not affect others
		return 1<<46 + number(m.procInodes, id)
	}
	return number(m.inodes, id)
}

// stat hides what depends on the real machine and on real time. All files belong to the caller.
func (t *thread) stat() int64 {
	const block = 4096
	at := t.args[1]
	if t.nr == unix.SYS_NEWFSTATAT {
		at = t.args[2]
	}
	t.redirectTerminal()
	t.redirectProcess()
	if result := t.execute(); result != 0 {
		return result
	}
	st, m := load[unix.Stat_t](t, at), t.machine
	st.Ino = inode.Of(st.Dev, st.Ino)
	dated := m.files.Disguise(&st)
	id := fileID{st.Dev, st.Ino}
	modified, known := t.world.files.modified[id]
	switch kind := st.Mode & unix.S_IFMT; {
	case known:
		st.Mtim = timespecOf(modified)
	case kind != unix.S_IFREG || !dated && st.Mtim.Nano() >= t.world.Since.UnixNano():
		st.Mtim = timespecOf(t.world.epoch())
	default:
		st.Mtim = t.world.backdate(st.Mtim)
	}
	// Only of the files that programs write is it known that their holes are the same everywhere.
	if whole := (st.Size + block - 1) / block * (block / 512); !known || st.Blocks > whole {
		st.Blocks = whole
	}
	if m.disk != nil {
		m.disk.Correct(&st)
	}
	t.disguiseOutput(&st)
	if st.Mode&unix.S_IFMT == unix.S_IFDIR {
		st.Size, st.Nlink, st.Blocks = block, 2, block/512
	}
	st.Dev, st.Ino, st.Uid, st.Gid = number(m.devices, st.Dev), m.inode(id), t.process.uid, t.process.gid
	st.Atim, st.Ctim, st.Blksize = st.Mtim, st.Mtim, block
	if accessed, ok := t.world.files.accessed[id]; ok {
		st.Atim = timespecOf(accessed)
	}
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
	if result != 0 || inode.Stat(real, &st) != nil {
		return result
	}
	id, given := fileID{st.Dev, st.Ino}, load[[2]unix.Timespec](t, times)
	_, now := t.machine.clocks()
	set := func(all map[fileID]time.Duration, given, real unix.Timespec) {
		switch {
		case times == 0 || t.nr == unix.SYS_UTIMENSAT && given.Nsec == unix.UTIME_NOW:
			all[id] = now
		case t.nr != unix.SYS_UTIMENSAT || given.Nsec != unix.UTIME_OMIT:
			all[id] = durationOf(real)
		}
	}
	if _, ok := t.world.files.accessed[id]; !ok { // it has been the modification time so far
		t.world.files.accessed[id] = cmp.Or(t.world.files.modified[id], t.world.epoch())
	}
	set(t.world.files.accessed, given[0], st.Atim)
	set(t.world.files.modified, given[1], st.Mtim)
	return 0
}

// chown changes no owner, since all files belong to the caller. It fails only for a bad path or
// descriptor.
func (t *thread) chown() int64 {
	const unchanged = 1<<32 - 1
	args, user := t.args, 1
	if t.nr == unix.SYS_FCHOWNAT {
		user = 2
	}
	args[user], args[user+1] = unchanged, unchanged
	if result := t.Inject(t.nr, args[:]...); result != failure(unix.EROFS) && result != failure(unix.EPERM) {
		return result
	}
	return 0
}
