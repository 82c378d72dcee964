package scratch

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOnlyAbandonedDirectoriesAreRemoved(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	held, err := Dir()
	abandoned, young, other := filepath.Join(os.TempDir(), prefix+"a"), filepath.Join(os.TempDir(), prefix+"b"), filepath.Join(os.TempDir(), "other")
	err = errors.Join(err, os.MkdirAll(abandoned+"/nodes", 0o700), os.Mkdir(young, 0o700), os.Mkdir(other, 0o700))
	for _, dir := range []string{held, abandoned, other} {
		err = errors.Join(err, os.Chtimes(dir, time.Time{}, time.Now().Add(-2*grace)))
	}
	if err != nil {
		t.Fatal(err)
	}
	sweep()
	for dir, want := range map[string]bool{held: true, abandoned: false, young: true, other: true} {
		if _, err := os.Stat(dir); (err == nil) != want {
			t.Errorf("%s exists: %v, want %v", dir, err == nil, want)
		}
	}
}

func TestTheLocksOfRemovedDirectoriesAreReleased(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	for range 10 {
		dir, err := Dir()
		if err := errors.Join(err, os.Remove(dir)); err != nil {
			t.Fatal(err)
		}
	}
	if len(locks) != 1 {
		t.Errorf("%d files are open, want only the last", len(locks))
	}
}
