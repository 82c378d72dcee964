package atomicfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func TestTheOldFileStaysUntilTheNewOneIsComplete(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("old"), 0o644); err != nil {
		t.Fatal(err)
	}
	broken := errors.New("no more")
	for _, c := range []struct {
		failed error
		want   string
	}{{broken, "old"}, {nil, "new"}} {
		f, err := Create(path)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprint(f, "new")
		if b, err := os.ReadFile(path); err != nil || string(b) != "old" {
			t.Errorf("while it is written: %q, %v", b, err)
		}
		if err := f.Close(c.failed); !errors.Is(err, c.failed) {
			t.Errorf("got %v, want %v", err, c.failed)
		}
		if b, err := os.ReadFile(path); err != nil || string(b) != c.want {
			t.Errorf("got %q, %v, want %q", b, err, c.want)
		}
		if files, _ := filepath.Glob(path + "*"); len(files) != 1 {
			t.Errorf("left: %q", files)
		}
	}
}

func TestWriteFile(t *testing.T) {
	for name, write := range map[string]func(string, []byte, fs.FileMode) error{"atomic": WriteFile, "durable": WriteFileSync} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, "file")
			// A killed writer has left a longer file with wider permissions.
			for _, p := range []string{path, path + tempSuffix} {
				if err := os.WriteFile(p, []byte("old contents"), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			reader, err := os.Open(path)
			if err != nil {
				t.Fatal(err)
			}
			defer reader.Close()
			if err := write(path, []byte("new"), 0o600); err != nil {
				t.Fatal(err)
			}
			if b, err := os.ReadFile(path); err != nil || string(b) != "new" {
				t.Errorf("got %q, %v, want new", b, err)
			}
			if b, err := io.ReadAll(reader); err != nil || string(b) != "old contents" {
				t.Errorf("an earlier reader got %q, %v, want the old contents", b, err)
			}
			if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
				t.Errorf("got %v, %v, want mode 0600", info, err)
			}

			if err := write(filepath.Join(dir, "missing", "file"), nil, 0o600); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("in a missing directory: got %v", err)
			}
			if err := os.Mkdir(path+"-dir", 0o755); err != nil {
				t.Fatal(err)
			}
			if err := write(path+"-dir", nil, 0o600); err == nil {
				t.Error("a directory was replaced")
			}
			if left, _ := filepath.Glob(filepath.Join(dir, "*"+tempSuffix)); len(left) != 0 {
				t.Errorf("temporary files are left: %q", left)
			}
		})
	}
}

// Nodes that start together may share the missing parents of their data directories.
func TestMkdirAllWithSharedParents(t *testing.T) {
	for range 10 {
		parent := filepath.Join(t.TempDir(), "a", "b", "c")
		var making sync.WaitGroup
		for i := range 4 {
			making.Go(func() {
				if err := MkdirAll(filepath.Join(parent, fmt.Sprint(i)), 0o700); err != nil {
					t.Error(err)
				}
			})
		}
		making.Wait()
	}
}
