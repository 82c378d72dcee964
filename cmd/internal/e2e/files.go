package e2e

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"rift/harness/need"
	"rift/harness/sim/native"
)

// File writes text to a temporary file and returns its path.
func File(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// Read returns the content of a file.
func Read(t testing.TB, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// InProject makes a new directory with some files the current one, and returns a results directory
// outside it. The test fails if the files have changed by its end.
func InProject(t *testing.T, files map[string]string) (store string) {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	t.Chdir(t.TempDir())
	for name, content := range files {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		now := make(map[string]string)
		err := filepath.WalkDir(".", func(path string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() {
				now[path] = Read(t, path)
			}
			return err
		})
		if err != nil || !maps.Equal(now, files) {
			t.Errorf("the project's files have changed (%v)", err)
		}
	})
	return t.TempDir()
}

// Testdata returns the path of a file that the tests of several packages use.
func Testdata(name string) string {
	return filepath.Join(Repository, "cmd/internal/e2e/testdata", name)
}
