// Package built gives tests the programs that `make build` produces: rift, node, clusterctl, and
// node.wasm for the simulation. They are built without the race detector, which keeps tests that
// start them fast.
package built

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"rift/harness/need"
)

// folder is the environment variable in which `make test` passes the programs' directory.
const folder = "RIFT_TEST_BIN"

// here is where this process built the programs, if it had to.
var here struct {
	sync.Mutex
	dir string
}

// Dir returns the directory of the programs. Outside `make test` it runs `make build`, once per
// test binary; call [Main] from TestMain to clean up.
func Dir(t testing.TB) string {
	t.Helper()
	if dir := os.Getenv(folder); dir != "" {
		return dir
	}
	here.Lock()
	defer here.Unlock()
	if here.dir != "" {
		return here.dir
	}
	dir, err := os.MkdirTemp("", "rift-test-bin-")
	if err != nil {
		t.Fatal(err)
	}
	make := exec.CommandContext(t.Context(), "make", "-C", need.Module(t), "build", "BIN="+dir)
	if out, err := make.CombinedOutput(); err != nil {
		os.RemoveAll(dir)
		t.Fatalf("%v: %v\n%s", make, err, out)
	}
	here.dir = dir
	return dir
}

// Program returns the path of one of the programs.
func Program(t testing.TB, name string) string {
	t.Helper()
	path := filepath.Join(Dir(t), name)
	if name == "rift" { // few test binaries contain all of its code
		_, _ = os.Stat(path) // so that go test does not reuse a result for an earlier build
	}
	return path
}

// GoFlags returns the flags with which the go command reuses the packages of the programs.
func GoFlags(t testing.TB) []string {
	t.Helper()
	modfile := Program(t, "engine/go.mod")
	if _, err := os.Stat(modfile); err != nil { // they have the original engine
		return nil
	}
	return []string{"-modfile=" + modfile}
}

// Inherited returns the environment entry that lets a child process find the same directory.
func Inherited(t testing.TB) string {
	t.Helper()
	return folder + "=" + Dir(t)
}

// Main runs a package's tests, and removes the programs that they built.
func Main(m *testing.M) (exit int) {
	defer func() { os.RemoveAll(here.dir) }()
	return m.Run()
}
