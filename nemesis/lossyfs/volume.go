//go:build linux

package lossyfs

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
	"rift/internal/diskmodel"
)

// volume is the file system during one mount. Its exported methods answer the kernel's requests.
type volume struct {
	fuse.RawFileSystem // answers ENOSYS to every request that has no method here
	options            *Options
	faults             *injector
	syncs              *syncCounter
	aside              *os.File
	root               *node
	device             uint64         // of the backing directory
	server             *fuse.Server   // nil if the calls are intercepted
	direct             *watched       // takes the intercepted calls; nil if the volume is mounted
	running            sync.WaitGroup // the server, its notifications and the write-back
	// closed when the mount ends, so that waiting requests end, too
	gone chan struct{}
	end  sync.Once

	tick func() int64    // the clock for the times of files
	disk *diskmodel.Disk // what is not durable

	mu       sync.Mutex // guards the fields below, and every change of a name; locked before a node's
	lastID   uint64
	byID     map[uint64]*node
	byIno    map[uint64]*node
	listings map[uint64][]fuse.DirEntry
	kept     int // how many nodes the last trim has left
}

// node is a file, directory or other entry of the backing directory. It exists as long as the
// kernel knows it, or some of its changes are not durable. Its open descriptor keeps the inode
// number from being reused meanwhile.
type node struct {
	diskmodel.Inode // its lock guards opens and file too

	volume *volume
	id     uint64 // its number for the kernel
	ino    uint64
	mode   uint32 // its type, as in stat(2)
	fd     int    // opened with O_PATH
	cached atomic.Pointer[cachedPath]

	// Guarded by the volume's mutex.
	lookups uint64 // how many references the kernel has to it
	aside   bool   // whether it has a link in the directory of removed files
	// its handles, and whether each has yet to learn of a failed sync
	unreported map[uint64]bool
	lastHandle uint64
	failures   int    // of its syncs
	renamed    string // its old name, if it was renamed with data that has not been synced since
	linked     string // the path of its latest link, if it got one
	unnamed    string // stands for its path if it has never had one
	uses       int    // by intercepted calls that have not returned, and by open directories

	opens int
	file  *os.File // open for reading and writing while opens is above 0

	mapped shadow // nil unless an intercepted program may change the file in memory
}

// ownerOf returns the node of an inode, or nil for nil.
func ownerOf(i *diskmodel.Inode) *node {
	if i == nil {
		return nil
	}
	return i.Owner.(*node)
}

// inode returns the node's inode, or nil for nil.
func (n *node) inode() *diskmodel.Inode {
	if n == nil {
		return nil
	}
	return &n.Inode
}

// entry returns a name in the directory n.
func (n *node) entry(name string) diskmodel.Entry { return diskmodel.Entry{Dir: &n.Inode, Name: name} }

// coarseTime returns the time of the clock that file systems use. It advances a few hundred times a
// second.
func coarseTime() int64 {
	var now unix.Timespec
	if unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &now) != nil {
		return 0 // cannot happen: every Linux has this clock
	}
	return now.Nano()
}

// newVolume returns a volume in which everything in the backing directory is durable.
func newVolume(o *Options, faults *injector, aside *os.File) (*volume, error) {
	if err := emptyAside(aside); err != nil {
		return nil, fmt.Errorf("empty the directory of removed files: %w", err)
	}
	v := &volume{
		RawFileSystem: fuse.NewDefaultRawFileSystem(),
		options:       o,
		faults:        faults,
		aside:         aside,
		gone:          make(chan struct{}),
		byID:          make(map[uint64]*node),
		byIno:         make(map[uint64]*node),
		tick:          coarseTime,
		listings:      make(map[uint64][]fuse.DirEntry),
	}
	v.disk = diskmodel.New(diskmodel.Model(o.Model), diskmodel.Clock{Now: o.now, Tick: func() int64 { return v.tick() }})
	fd, err := unix.Open(o.Backing, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open the backing directory: %w", err)
	}
	if v.root, err = v.adopt(fd); err != nil {
		return nil, err
	}
	v.root.lookups = 1 // the kernel never forgets it
	return v, nil
}

// String returns the file system's name for the library.
func (v *volume) String() string { return "lossyfs" }

// close closes all files of the volume. The volume no longer serves any calls.
func (v *volume) close() error {
	err := emptyAside(v.aside)
	for _, n := range v.byID {
		err = errors.Join(err, unix.Close(n.fd))
		if n.file != nil {
			err = errors.Join(err, n.file.Close())
		}
	}
	clear(v.byID)
	return err
}

// node returns the node with an ID. The kernel only uses IDs that it got from the volume.
func (v *volume) node(id uint64) *node {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.byID[id]
}

// child returns the node that a directory has under a name, or ENOENT. The volume is locked.
func (v *volume) child(dir *node, name string) (*node, error) {
	fd, err := unix.Openat(dir.fd, name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	return v.adopt(fd)
}

// adopt returns the node of an inode, and creates it if necessary. It takes ownership of the
// descriptor. The volume is locked, or does not serve yet.
func (v *volume) adopt(fd int) (*node, error) {
	var st unix.Stat_t
	if err := inode.Fstat(fd, &st); err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	if v.root == nil {
		v.device = st.Dev
	}
	if st.Dev != v.device {
		// inode numbers mean nothing across devices
		return nil, errors.Join(unix.EXDEV, unix.Close(fd))
	}
	if n := v.byIno[st.Ino]; n != nil {
		return n, unix.Close(fd)
	}
	v.lastID++ // the root is the first, and FUSE_ROOT_ID is 1
	n := &node{volume: v, id: v.lastID, ino: st.Ino, mode: st.Mode & unix.S_IFMT, fd: fd}
	n.Owner, n.Dir, n.Content = n, n.mode == unix.S_IFDIR, diskmodel.Durable(st.Size)
	v.byID[n.id], v.byIno[n.ino] = n, n
	return n, nil
}

// settle releases what is no longer needed of a node. It may be called again for a released node.
// The volume is locked.
func (v *volume) settle(n *node) { v.disk.Release(&n.Inode) }

// Unreferenced removes the node's link in the directory of removed files, and drops the node if
// nothing else needs it. The volume is locked.
func (n *node) Unreferenced() {
	v := n.volume
	if v.byID[n.id] == nil {
		return
	}
	if n.aside {
		n.aside = false
		if err := unix.Unlinkat(int(v.aside.Fd()), n.asideName(), 0); err != nil {
			v.options.Log.Error("remove a removed file", "inode", n.ino, "error", err)
		}
	}
	n.Lock()
	needed := n.lookups > 0 || n.opens > 0 || n.uses > 0 || len(n.Saved()) > 0 || !n.Content.Clean() && n.links() > 0
	n.Unlock()
	if needed {
		return
	}
	delete(v.byID, n.id)
	delete(v.byIno, n.ino)
	v.disk.Forget(&n.Inode)
	if err := unix.Close(n.fd); err != nil {
		v.options.Log.Error("close a forgotten file", "inode", n.ino, "error", err)
	}
}

// Forget releases references of the kernel to a node.
func (v *volume) Forget(id, lookups uint64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if n := v.byID[id]; n != nil && n != v.root {
		n.lookups -= min(lookups, n.lookups)
		v.settle(n)
	}
}

// writeBack makes old changes durable until the mount ends, as a kernel does by itself.
func (v *volume) writeBack() {
	tick := time.NewTicker(max(v.options.DurableAfter/4, time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case now := <-tick.C:
			v.expire(now)
		case <-v.gone:
			return
		}
	}
}

// expire makes changes durable that are older than Options.DurableAfter.
func (v *volume) expire(now time.Time) {
	if v.options.DurableAfter == 0 {
		return
	}
	v.persist(now.Add(-v.options.DurableAfter))
}

// persist makes the changes from before a time durable.
func (v *volume) persist(before time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.disk.WriteBack(before, func(yield func(*diskmodel.Inode) bool) {
		for _, n := range v.byID {
			if !yield(&n.Inode) {
				return
			}
		}
	})
}

// proc returns a path to the node that does not depend on its names.
func (n *node) proc() string { return "/proc/self/fd/" + strconv.Itoa(n.fd) }

// asideName returns the node's name in the directory of removed files.
func (n *node) asideName() string { return strconv.FormatUint(n.ino, 10) }

// open opens the backing file again. It avoids os.OpenFile, which makes five more system calls to
// find that a file cannot be polled.
func (n *node) open() (*os.File, error) {
	name := n.proc()
	for {
		switch fd, err := unix.Open(name, unix.O_RDWR|unix.O_CLOEXEC, 0); err {
		case nil:
			return os.NewFile(uintptr(fd), name), nil
		case unix.EINTR:
		default:
			return nil, &os.PathError{Op: "open", Path: name, Err: err}
		}
	}
}

// stat returns the node's state in the backing directory. It cannot fail on an open descriptor.
func (n *node) stat() (st unix.Stat_t) {
	if err := inode.Fstat(n.fd, &st); err != nil {
		panic(fmt.Sprintf("stat an open descriptor: %v", err))
	}
	return st
}

// Size returns the live length in bytes.
func (n *node) Size() int64 { return n.stat().Size }

// links returns the number of the node's links, with the one in the directory of removed files.
func (n *node) links() uint64 { return uint64(n.stat().Nlink) }

// path returns the node's path relative to the backing directory, or "" if it has no name there.
func (v *volume) path(n *node) string {
	target, err := os.Readlink(n.proc())
	if err != nil {
		return ""
	}
	var st unix.Stat_t
	if err := inode.Lstat(target, &st); err != nil || st.Ino != n.ino {
		return "" // the name by which it was opened is gone
	}
	if target == v.options.Backing {
		return "."
	}
	path, _ := strings.CutPrefix(target, v.options.Backing+"/")
	return path
}
