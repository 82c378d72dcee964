package soak

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/search/ledger"
)

func TestSavedFilesCountTowardsTheDiskBudget(t *testing.T) {
	const size = 100_000
	s, run := &Soak{Dir: t.TempDir()}, &ledger.Run{Dir: "run"}
	original := filepath.Join(s.Dir, "library")
	programs := filepath.Join(s.folder(run), history.ProgramsDir)
	if err := errors.Join(os.MkdirAll(programs, 0o755), os.WriteFile(original, noise(size), 0o644), os.Link(original, filepath.Join(programs, "library"))); err != nil {
		t.Fatal(err)
	}
	before := s.size(run)
	if err := native.SaveFiles(s.folder(run), native.Files{}, nil); err != nil {
		t.Fatal(err)
	}
	if after := s.size(run); before >= size || after < size {
		t.Errorf("the run takes %d bytes, and %d with saved files", before, after)
	}
}

// noise returns bytes that no file system compresses.
func noise(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func TestTheDiskBudgetCountsBlocks(t *testing.T) {
	const budget = 1_000_000
	s := newSoak(t, &standIn{files: 10}, 200, 2)
	s.Limits.Size = budget
	work(t, s)
	var used int64
	dirs, _ := filepath.Glob(filepath.Join(s.Dir, "run*"))
	for _, dir := range dirs {
		used += diskUsage(dir)
	}
	if used > budget || len(dirs) == 0 || len(dirs) == 200 {
		t.Errorf("%d directories take %d bytes", len(dirs), used)
	}
}
