package storage

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/cespare/xxhash/v2"
	"github.com/hashicorp/raft"
)

// Open opens a snapshot after checking all of it. The state machine ends a snapshot with its
// xxHash64, which is several times faster to check than the library's CRC-64. The library judges
// those that fail this check: they are encrypted or damaged.
func (s durableSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	all, _ := s.List()
	i := slices.IndexFunc(all, func(m *raft.SnapshotMeta) bool { return m.ID == id })
	if i >= 0 && !s.sealed {
		if f, err := os.Open(filepath.Join(s.dir, id, StateFile)); err == nil {
			if endsWithSum(f, all[i].Size) {
				return all[i], f, nil
			}
			f.Close() // it was only read
		}
	}
	return s.FileSnapshotStore.Open(id)
}

// endsWithSum reports whether f has the given size, and ends with the xxHash64 of the rest.
func endsWithSum(f io.ReaderAt, size int64) bool {
	stored := make([]byte, SumSize+1)
	if n, err := f.ReadAt(stored, size-SumSize); n != SumSize || err != io.EOF {
		return false
	}
	sum := xxhash.New()
	_, err := io.CopyBuffer(sum, io.NewSectionReader(f, 0, size-SumSize), make([]byte, min(size, 256<<10)))
	return err == nil && bytes.Equal(sum.Sum(nil), stored[:SumSize])
}
