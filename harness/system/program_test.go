package system

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness"
	"rift/harness/history"
)

// TestASimulatedNodeNeedsNoProgramOfThisMachine has none to find.
func TestASimulatedNodeNeedsNoProgramOfThisMachine(t *testing.T) {
	t.Chdir(t.TempDir())
	n := []harness.Node{{Name: "n1", Data: "/data"}}
	if _, err := (Reference{}).Launch(n[0], n, history.Test{Cluster: history.Simulated}); err != nil {
		t.Error(err)
	}
	if _, err := (Reference{}).Launch(n[0], n, history.Test{}); err == nil {
		t.Error("a node was launched without a program")
	}
}

// TestAProgramIsLookedForWhereItMayBe goes from nowhere through an installed one and an unpacked
// one to one that was given.
func TestAProgramIsLookedForWhereItMayBe(t *testing.T) {
	const name = "etcd"
	installed, here := t.TempDir(), t.TempDir()
	t.Chdir(here)
	t.Setenv("PATH", installed)
	if _, err := (Etcd{}).Launch(first, nil, history.Test{}); err == nil || !strings.Contains(err.Error(), "make systems") {
		t.Errorf("nowhere: %v", err)
	}
	put := func(path ...string) string {
		program := filepath.Join(path...)
		if err := os.MkdirAll(filepath.Dir(program), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(program, nil, 0o755); err != nil {
			t.Fatal(err)
		}
		return program
	}
	for _, tc := range []struct{ folder, bin, root string }{
		{installed, "", ""},
		{filepath.Join(here, "bin", "systems", name, "usr", "bin"), "", filepath.Join(here, "bin", "systems", name)},
		{filepath.Join(here, "own"), filepath.Join("own", name), ""},
		{filepath.Join(here, "other", "usr", "bin"), filepath.Join("other", "usr", "bin", name), filepath.Join(here, "other")},
	} {
		want := put(tc.folder, name)
		l, err := Etcd{Bin: tc.bin}.Launch(first, nil, history.Test{})
		if err != nil || l.Program != want || l.Root != tc.root {
			t.Errorf("%q given: got %s of %s, %v; want %s of %s", tc.bin, l.Program, l.Root, err, want, tc.root)
		}
	}
}

// TestRiftIsTheNodeWhereThereIsNoOther has another program of that name first.
func TestRiftIsTheNodeWhereThereIsNoOther(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.Mkdir("bin", 0o755), os.WriteFile("bin/node", []byte("#!/bin/sh\n"), 0o755)); err != nil {
		t.Fatal(err)
	}
	if path, _, err := (Reference{}).program(false); err == nil {
		t.Errorf("%s is no reference node", path)
	}
	NodeWord = "node"
	t.Cleanup(func() { NodeWord = "" })
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	n := []harness.Node{{Name: "n1", Data: "/data"}}
	l, err := (Reference{}).Launch(n[0], n, history.Test{})
	if err != nil || l.Program != self || l.Args[0] != "node" || l.Args[1] != "-id" {
		t.Errorf("got %s %q, %v; want %s node -id", l.Program, l.Args, err, self)
	}
	if l, err = (Reference{}).LaunchVersion(l, "older"); err != nil || l.Program != "older" || l.Args[0] != "-id" {
		t.Errorf("another version: got %s %q, %v; want older -id", l.Program, l.Args, err)
	}
	if l, err = (Reference{Bin: "own"}).Launch(n[0], n, history.Test{}); err != nil || l.Program != "own" || l.Args[0] != "-id" {
		t.Errorf("got %s %q, %v; want own -id", l.Program, l.Args, err)
	}
}
