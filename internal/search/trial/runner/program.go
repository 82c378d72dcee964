package runner

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"rift/harness/history"
	"rift/harness/sim"
)

// Embedded returns the node program that is built into this binary, or nil. Package main sets it,
// so that no other package has to be compiled again when the program changes.
var Embedded = func() ([]byte, error) { return nil, nil }

// LoadProgram reads and compiles the node program for the simulation. If path is empty, it tries
// node.wasm next to the rift binary, then the embedded copy, then bin/node.wasm. The engine for
// unmodified programs needs none, and gets nil.
func LoadProgram(ctx context.Context, engine, path string) (*sim.Program, error) {
	if engine == history.Native {
		return nil, nil
	}
	wasm, err := ReadProgram(path)
	if err != nil {
		return nil, err
	}
	cache := ""
	if dir, err := os.UserCacheDir(); err == nil {
		cache = filepath.Join(dir, "rift", "wasm-"+runtime.GOARCH)
	}
	return sim.LoadProgram(ctx, wasm, cache)
}

// ReadProgram returns the program that LoadProgram compiles.
func ReadProgram(path string) ([]byte, error) {
	if path != "" {
		wasm, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("--bin: %w", err)
		}
		return wasm, nil
	}
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the node program: %w", err)
	}
	const name = "node.wasm"
	beside := func() ([]byte, error) { return os.ReadFile(filepath.Join(filepath.Dir(self), name)) }
	built := func() ([]byte, error) { return os.ReadFile(filepath.Join("bin", name)) }
	for _, read := range []func() ([]byte, error){beside, Embedded, built} {
		if wasm, err := read(); len(wasm) > 0 || err != nil && !errors.Is(err, fs.ErrNotExist) {
			return wasm, err
		}
	}
	return nil, errors.New("this rift was built without the reference node for the simulation: add it with `make build`, " +
		"or run `GOOS=wasip1 GOARCH=wasm go build -o node.wasm rift/cmd/node` and put the result next to rift")
}
