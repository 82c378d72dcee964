package storage

import (
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"rift/internal/base/bubble"
)

func TestTwoSnapshotsMayHaveTheSameName(t *testing.T) {
	bubble.Test(t, func(t *testing.T) { // its clock stands still
		const state = "state"
		dir := t.TempDir()
		store, err := OpenSnapshots(Options{Dir: dir, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			sink, err := store.Create(raft.SnapshotVersionMax, 7, 1, raft.Configuration{}, 1, nil)
			if err != nil {
				t.Fatal(err)
			}
			_, err = io.WriteString(sink, state)
			if err := errors.Join(err, sink.Close()); err != nil {
				t.Fatal(err)
			}
			_, content, err := store.Open(sink.ID())
			if err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(content)
			if err := errors.Join(err, content.Close()); err != nil || string(got) != state {
				t.Errorf("the snapshot has %q: %v", got, err)
			}
		}
		if entries, err := os.ReadDir(filepath.Join(dir, SnapshotFolder)); len(entries) != 1 {
			t.Errorf("the directory has %v: %v", entries, err)
		}
	})
}

func TestOtherUsersCannotReadSnapshots(t *testing.T) {
	dir := t.TempDir()
	if _, err := OpenSnapshots(Options{Dir: dir, Logger: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(filepath.Join(dir, SnapshotFolder))
	if err != nil {
		t.Fatal(err)
	}
	if mode := info.Mode().Perm(); mode != 0o700 {
		t.Errorf("the directory of the snapshots has the mode %o", mode)
	}
}
