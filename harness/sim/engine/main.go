// Command engine writes a faster copy of wazero, which runs the simulated nodes. The copy does not
// check whether an address is in a guest's memory. The hardware does that instead, since package
// sim reserves all addresses that a guest can name, and opens only those that the guest may use.
// The copy also compiles most jumps as direct ones. `make build` builds rift with the copy. A plain
// `go build` uses the original wazero. Both give the same results for a seed.
//
// With -schedule, the command builds the simulated nodes' program instead.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

const usage = `engine prepares the simulation for 'make build'.

Usage:
  engine DIR                    writes a copy of wazero without bounds checks, and prints a file for -modfile
  engine -schedule DIR ARG...   runs 'go build ARG...' for WebAssembly, with a scheduler that follows the seed

It is run at the root of the module. Example:
  go build -modfile=$(go run ./harness/sim/engine bin/engine) ./cmd/rift
`

// module is the module that is copied.
const module = "github.com/tetratelabs/wazero"

func main() {
	flag.Usage = func() { fmt.Fprint(flag.CommandLine.Output(), usage) }
	schedule := flag.Bool("schedule", false, "")
	flag.Parse()
	var err error
	switch {
	case *schedule && flag.NArg() > 1:
		err = buildSeeded(os.Stderr, flag.Arg(0), flag.Args()[1:])
	case !*schedule && flag.NArg() == 1:
		var path string
		if path, err = writeEngine(flag.Arg(0)); err == nil {
			fmt.Println(path)
		}
	default:
		flag.Usage()
		os.Exit(64)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "engine: %v\n", err)
		os.Exit(1)
	}
}

// download returns the directory of the module's sources. It gets them first where they are
// missing, as on a machine that has built nothing yet.
func download() (string, error) {
	out, err := exec.Command("go", "mod", "download", "-json", module).Output()
	var got struct{ Dir, Error string }
	if json.Unmarshal(out, &got) == nil && got.Error != "" {
		err = errors.New(got.Error)
	}
	if err != nil {
		return "", fmt.Errorf("download %s: %w", module, err)
	}
	return got.Dir, nil
}

// writeEngine writes the copy and a go.mod that uses it, and returns the path of the go.mod.
func writeEngine(dir string) (string, error) {
	from, err := download()
	if err != nil {
		return "", err
	}
	to := filepath.Join(dir, "wazero")
	if err := patch(from, to); err != nil {
		return "", err
	}
	goMod, err := os.ReadFile("go.mod")
	if err != nil {
		return "", fmt.Errorf("run it in the module's root directory: %w", err)
	}
	goSum, err := os.ReadFile("go.sum")
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "go.mod")
	if !filepath.IsAbs(to) {
		to = "./" + to
	}
	goMod = fmt.Appendf(goMod, "\nreplace %s => %s\n", module, filepath.ToSlash(to))
	return path, errors.Join(update(path, goMod), update(filepath.Join(dir, "go.sum"), goSum))
}
