package e2e

import (
	"os"
	"os/exec"
	"sync"
	"testing"
)

// A sharedDir holds something that several tests need.
type sharedDir struct {
	sync.Mutex
	path     string
	complete bool
}

var sharedDirs sync.Map // of *sharedDir, by key

// Shared returns a private copy of the directory that create fills. Only the first test that asks
// for a key calls create, unless that fails. The original remains until all tests have ended, so a
// run in it may refer to its files.
func Shared(t testing.TB, key string, create func(dir string)) (copied string) {
	t.Helper()
	entry, _ := sharedDirs.LoadOrStore(key, new(sharedDir))
	d := entry.(*sharedDir)
	d.Lock()
	defer d.Unlock()
	if !d.complete {
		os.RemoveAll(d.path)
		var err error
		if d.path, err = os.MkdirTemp("", "rift-test-shared-"); err != nil {
			t.Fatal(err)
		}
		create(d.path)
		d.complete = true
	}
	copied = t.TempDir()
	if out, err := exec.CommandContext(t.Context(), "cp", "-a", d.path+"/.", copied).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return copied
}

func removeShared() {
	for _, entry := range sharedDirs.Range {
		os.RemoveAll(entry.(*sharedDir).path)
	}
}
