package soak

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"rift/harness/history"
	"rift/harness/sim/native"
	"rift/internal/harness/search/record"
)

func TestSavedFilesCountTowardsTheDiskBudget(t *testing.T) {
	const size = 100_000
	s, run := &Soak{Dir: t.TempDir()}, &record.Run{Dir: "run"}
	programs := filepath.Join(s.folder(run), history.ProgramsDir)
	if err := errors.Join(os.MkdirAll(programs, 0o755), os.WriteFile(filepath.Join(programs, "library"), make([]byte, size), 0o644)); err != nil {
		t.Fatal(err)
	}
	before := s.size(run)
	if err := native.SaveFiles(s.folder(run), native.Files{}, nil); err != nil {
		t.Fatal(err)
	}
	if after := s.size(run); before != 0 || after < size {
		t.Errorf("the run takes %d bytes, and %d with saved files", before, after)
	}
}
