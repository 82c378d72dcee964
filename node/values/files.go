package values

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

const (
	// fileBytes is the length from which a record goes to a plain file. The engine would copy it
	// several times on its way to the disk.
	fileBytes = 32 << 10
	// packBytes is the length at which a file takes no more records.
	packBytes = 2 << 20
	// pageBytes is the alignment of records, so that removing one frees whole blocks.
	pageBytes = 4 << 10
)

// files is a disk that appends records to plain files. A removed record leaves a hole, and a file
// goes with its last record, so nothing is ever copied.
type files struct {
	dir string

	writing sync.Mutex // held by set
	open    *os.File   // the newest file, or nil

	mu      sync.Mutex // guards what follows, and the counts of all packs
	newest  *pack
	extents map[uint64]extent // by the record's number
}

// A pack is one file of records.
type pack struct {
	path    string
	size    int64
	records int // that have not been removed
}

// An extent is where a record is.
type extent struct {
	*pack
	offset, length int64
}

func padded(length int64) int64 { return (length + pageBytes - 1) / pageBytes * pageBytes }

// allocate finds the place for a new record, and reports whether it begins a new file.
func (f *files) allocate(number uint64, length int64) (e extent, first bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if first = f.newest == nil || f.newest.records == 0 || f.newest.size >= packBytes; first {
		f.newest = &pack{path: filepath.Join(f.dir, fmt.Sprintf("%d.value", number))}
	}
	e = extent{f.newest, f.newest.size, length}
	f.newest.size += padded(length)
	f.newest.records++
	f.extents[number] = e
	return e, first
}

func (f *files) set(number uint64, b []byte) (err error) {
	f.writing.Lock()
	defer f.writing.Unlock()
	e, first := f.allocate(number, int64(len(b)))
	if first {
		if err := f.close(); err != nil {
			return err
		}
		if f.open, err = os.OpenFile(e.path, os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
			return err
		}
	}
	_, err = f.open.WriteAt(b, e.offset)
	return err
}

func (f *files) get(number uint64) ([]byte, error) {
	f.mu.Lock()
	e := f.extents[number]
	f.mu.Unlock()
	file, err := os.Open(e.path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	b := make([]byte, e.length)
	_, err = file.ReadAt(b, e.offset)
	return b, err
}

func (f *files) remove(number uint64, _ int) error {
	f.mu.Lock()
	e := f.extents[number]
	delete(f.extents, number)
	e.records--
	empty := e.records == 0
	f.mu.Unlock()
	// Where this fails, the room comes back once the whole file is removed and closed.
	_ = punchHole(e.path, e.offset, padded(e.length))
	if empty {
		return os.Remove(e.path)
	}
	return nil
}

func (f *files) close() error {
	file := f.open
	if file == nil {
		return nil
	}
	f.open = nil
	return file.Close()
}
