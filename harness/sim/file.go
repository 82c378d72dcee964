package sim

import (
	"io"
	"maps"
	"path"
	"slices"

	"rift/internal/diskmodel"
)

const pageSize = diskmodel.PageSize

// file is the live state of a file or directory. It implements the interfaces through which
// package diskmodel reads and restores it.
type file struct {
	diskmodel.Inode
	number  uint64
	path    string           // by which it was last opened, or to which it was last renamed
	names   map[string]*file // the entries of a directory; nil for a file
	data    []byte
	written []bool // for each page, whether it has been written; the others are holes
}

// fileOf returns the file of an inode, or nil for nil.
func fileOf(i *diskmodel.Inode) *file {
	if i == nil {
		return nil
	}
	return i.Owner.(*file)
}

// inode returns the file's inode, or nil for nil.
func (f *file) inode() *diskmodel.Inode {
	if f == nil {
		return nil
	}
	return &f.Inode
}

// resetInode declares the live state durable.
func (f *file) resetInode() {
	f.Inode = diskmodel.Inode{Owner: f, Dir: f.names != nil, Content: diskmodel.Durable(f.Size())}
}

// list returns the names in a directory, sorted.
func (f *file) list() []string { return slices.Sorted(maps.Keys(f.names)) }

// set sets an entry of a directory, or removes it if to is nil.
func (f *file) set(name string, to *file) {
	if to == nil {
		delete(f.names, name)
	} else {
		f.names[name] = to
	}
}

// walk visits the file at a path, and everything below it in sorted order.
func (f *file) walk(at string, visit func(f *file, at string)) {
	visit(f, at)
	for _, name := range f.list() {
		f.names[name].walk(path.Join(at, name), visit)
	}
}

// flip flips one bit, durably.
func (f *file) flip(at, bit int) {
	f.Content.Flip(int64(at), bit)
	_, _ = f.WriteAt([]byte{f.data[at] ^ 1<<bit}, int64(at))
}

// cut truncates the file, durably.
func (f *file) cut(size int) {
	f.Content.Cut(int64(size))
	_ = f.Truncate(int64(size))
}

// Size returns the length of the file.
func (f *file) Size() int64 { return int64(len(f.data)) }

// Unreferenced does nothing: the garbage collector frees removed files.
func (*file) Unreferenced() {}

// ReadAt implements io.ReaderAt.
func (f *file) ReadAt(b []byte, off int64) (int, error) {
	if n := copy(b, f.data[min(off, f.Size()):]); n < len(b) {
		return n, io.EOF
	}
	return len(b), nil
}

// WriteAt implements io.WriterAt. It never fails.
func (f *file) WriteAt(b []byte, off int64) (int, error) {
	end := off + int64(len(b))
	f.grow(end)
	for page := off / pageSize; page*pageSize < end; page++ {
		f.written[page] = true
	}
	return copy(f.data[off:], b), nil
}

// Truncate sets the length of the file. It never fails.
func (f *file) Truncate(size int64) error {
	f.grow(size)
	f.data, f.written = f.data[:size], f.written[:pages(size)]
	return nil
}

// grow extends the file with a hole, if it is shorter than size.
func (f *file) grow(size int64) {
	if more := size - f.Size(); more > 0 {
		f.data = append(f.data, make([]byte, more)...)
		f.written = append(f.written, make([]bool, pages(size)-int64(len(f.written)))...)
	}
}

func pages(size int64) int64 { return (size + pageSize - 1) / pageSize }

// NextData returns the first range at or after an offset that is not a hole.
func (f *file) NextData(off int64) (start, end int64, err error) {
	for start = off; start < f.Size() && !f.written[start/pageSize]; {
		start = (start/pageSize + 1) * pageSize
	}
	if start >= f.Size() {
		return 0, 0, io.EOF
	}
	for end = start; end < f.Size() && f.written[end/pageSize]; {
		end = (end/pageSize + 1) * pageSize
	}
	return start, min(end, f.Size()), nil
}

// HasHole reports whether any of the bytes, which are within the file, has never been written.
func (f *file) HasHole(off, length int64) bool {
	return slices.Contains(f.written[off/pageSize:pages(off+length)], false)
}
