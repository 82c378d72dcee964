//go:build linux && amd64

package snapshot

import (
	"bytes"
	"fmt"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A store holds the data and the descriptors of a snapshot. The data is in a file in memory, since
// the tracer's own memory is copied at each restore.
type store struct {
	fd          int
	end         int64 // of the file
	size, limit int64 // of all the memory that the snapshot takes
	held        []int // descriptors
}

// Data is moved through these buffers.
var saved, live [128 << 10]byte

func newStore(limit int64) *store {
	fd, err := unix.MemfdCreate("snapshot", unix.MFD_CLOEXEC)
	check(err, "create a file in memory")
	return &store{fd: fd, limit: limit, held: []int{fd}}
}

// hold returns a copy of a descriptor, which stays open for as long as the snapshot.
func (s *store) hold(fd int) int {
	copied, err := unix.FcntlInt(uintptr(fd), unix.F_DUPFD_CLOEXEC, 0)
	check(err, "copy a descriptor")
	s.held = append(s.held, copied)
	return copied
}

// charge counts some bytes towards the limit.
func (s *store) charge(n int64) {
	if s.size += n; s.size > s.limit {
		tracee.Failf("it takes more than %d MiB of memory", s.limit>>20)
	}
}

// An extent is a range of a file or of memory.
type extent struct{ from, to int64 }

// data is the content of some extents.
type data struct {
	store   *store
	at      int64 // in the store
	extents []extent
}

// add saves the content of some extents, which read provides.
func (s *store) add(extents []extent, read func(b []byte, off int64)) data {
	d := data{s, s.end, extents}
	d.each(func(b []byte, off, at int64) {
		s.charge(int64(len(b)))
		read(b, off)
		writeAt(s.fd, b, at)
		s.end = at + int64(len(b))
	})
	return d
}

// each calls do for each piece, with a buffer of its length, its offset, and its place in the
// store.
func (d data) each(do func(b []byte, off, at int64)) {
	at := d.at
	for _, x := range d.extents {
		for off := x.from; off < x.to; {
			n := min(x.to-off, int64(len(saved)))
			do(saved[:n], off, at)
			off, at = off+n, at+n
		}
	}
}

// load calls write for each piece of the content.
func (d data) load(write func(b []byte, off int64)) {
	d.each(func(b []byte, off, at int64) {
		readAt(d.store.fd, b, at)
		write(b, off)
	})
}

// gaps returns the parts of a range that the data does not cover.
func (d data) gaps(all extent) (gaps []extent) {
	for _, x := range append(slices.Clone(d.extents), extent{all.to, all.to}) {
		if all.from < x.from {
			gaps = append(gaps, extent{all.from, x.from})
		}
		all.from = x.to
	}
	return gaps
}

func readAt(fd int, b []byte, off int64) {
	n, err := unix.Pread(fd, b, off)
	if check(err, "read a file"); n < len(b) {
		tracee.Failf("a file has changed while it was being read")
	}
}

func writeAt(fd int, b []byte, off int64) {
	for len(b) > 0 {
		n, err := unix.Pwrite(fd, b, off)
		check(err, "write a file")
		b, off = b[n:], off+int64(n)
	}
}

// A content is that of a regular file.
type content struct {
	data
	size, blocks int64
	modified     unix.Timespec
}

// saveContent saves the file at a path, which has a status.
func (s *store) saveContent(path string, st *unix.Stat_t) *content {
	c := &content{size: st.Size, blocks: st.Blocks, modified: st.Mtim}
	if st.Blocks > 0 {
		fd := open(path, unix.O_RDONLY)
		defer unix.Close(fd)
		c.data = s.add(extentsOf(fd, st.Size), func(b []byte, off int64) { readAt(fd, b, off) })
	}
	return c
}

// extentsOf returns the parts of a file that are not holes.
func extentsOf(fd int, size int64) (all []extent) {
	for end := int64(0); end < size; {
		start, err := unix.Seek(fd, end, unix.SEEK_DATA)
		if err == unix.ENXIO {
			break
		}
		if check(err, "find data in a file"); start < size {
			end, err = unix.Seek(fd, start, unix.SEEK_HOLE)
			check(err, "find a hole in a file")
			all = append(all, extent{start, end})
		}
	}
	return all
}

// restore gives the file at a path, which has a status, the saved content. It opens the file for
// writing only if that differs, since a program that is running cannot be opened so.
func (c *content) restore(path string, st *unix.Stat_t) {
	if c.blocks == 0 && st.Blocks == 0 && st.Size == c.size && st.Mtim == c.modified {
		return
	}
	reader, writer := open(path, unix.O_RDONLY), -1
	defer unix.Close(reader)
	writable := func() int {
		if writer < 0 {
			writer = open(path, unix.O_WRONLY)
		}
		return writer
	}
	if st.Size != c.size {
		check(unix.Ftruncate(writable(), c.size), "truncate %s", path)
	}
	sameHoles := c.restoreHoles(reader, writable)
	c.load(func(b []byte, off int64) {
		if sameHoles {
			readAt(reader, live[:len(b)], off)
		}
		if !sameHoles || !bytes.Equal(b, live[:len(b)]) {
			writeAt(writable(), b, off)
		}
	})
	if !sameHoles && blocksOf(reader) < c.blocks { // it had reserved space
		check(unix.Fallocate(writable(), unix.FALLOC_FL_KEEP_SIZE, 0, c.blocks*512), "allocate %s", path)
	}
	if writer >= 0 {
		unix.Close(writer)
	}
	if writer >= 0 || st.Mtim != c.modified {
		check(unix.UtimesNano(path, []unix.Timespec{c.modified, c.modified}), "set the time of %s", path)
	}
}

// restoreHoles frees what the file has beyond the saved extents. It reports whether they were the
// same already.
func (c *content) restoreHoles(fd int, writable func() int) (same bool) {
	const everything = 1 << 40
	if blocksOf(fd) == c.blocks && slices.Equal(extentsOf(fd, c.size), c.extents) {
		return true
	}
	for _, x := range c.gaps(extent{0, everything}) {
		check(unix.Fallocate(writable(), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, x.from, x.to-x.from), "free a part of a file")
	}
	return false
}

func blocksOf(fd int) int64 {
	var st unix.Stat_t
	check(unix.Fstat(fd, &st), "describe a file")
	return st.Blocks
}

func open(path string, flags int) int {
	fd, err := unix.Open(path, flags|unix.O_CLOEXEC, 0)
	check(err, "open %s", path)
	return fd
}

func descriptorPath(process, fd int) string { return tracee.Proc(process, fmt.Sprint("fd/", fd)) }
