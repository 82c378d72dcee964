package riftcmd

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
)

// tickets is the example program that extends rift with a system, a workload and a fault.
const tickets = "docs/examples/tickets"

// TestAModuleOfOnesOwn loads the example as a separate module, with the go.mod from
// docs/internals/adding.md. That fails if the example imports an internal package.
func TestAModuleOfOnesOwn(t *testing.T) {
	need.Full(t)
	root, err := filepath.Abs(repository)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	err = errors.Join(
		os.CopyFS(dir, os.DirFS(filepath.Join(root, tickets))),
		os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module tickets\n\ngo 1.26.0\n\nrequire rift v0.0.0\nreplace rift => "+root+"\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "go.sum"), []byte(e2e.Read(t, filepath.Join(root, "go.sum"))), 0o600),
	)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "go", "list", "-mod=mod", "-deps", "./...")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// TestAProgramOfOnesOwn uses the example to find the bug in the example's store.
func TestAProgramOfOnesOwn(t *testing.T) {
	need.Full(t)
	e2e.NeedCluster(t)
	bin := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-ldflags=-s", "-o", bin+"/")
	build.Args = append(append(build.Args, built.GoFlags(t)...), "./"+tickets+"/...")
	build.Dir, build.Env = repository, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(bin, "tickets"), "run", "--cluster", "local", "--system", "tickets",
		"--bin", filepath.Join(bin, "store"), "--nodes", "1", "--workload", "in-order", "--nemesis", "outage", "--time", "5s", "--seed", "3")
	cmd.Dir = t.TempDir()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != e2e.ExitInvalid {
		t.Errorf("%v\n%s", err, out)
	}
}
