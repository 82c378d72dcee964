package runspec

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rift/harness/custom"
	"rift/harness/history"
)

// write writes a file, creates its directory if necessary, and returns its path.
func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestARunKeepsTheSystemOfAFile(t *testing.T) {
	dir, run := t.TempDir(), t.TempDir()
	program := write(t, dir, "kv", "#!/bin/sh\n")
	path := write(t, dir, "kv.yaml", "program: ./kv\nnodes: 2\nrun: [$NAME]\nport: 80\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n")
	o := Options{System: path, Workload: "register", Nodes: 5}
	if err := o.FillForSystem(); err != nil || o.Nodes != 2 {
		t.Fatalf("%d nodes, %v; want those of the file", o.Nodes, err)
	}
	s, err := FindSystem(path, "")
	if err != nil {
		t.Fatal(err)
	}
	test := history.Test{SystemFile: path}
	if err := KeepSystem(run, s, &test); err != nil {
		t.Fatal(err)
	}
	kept := filepath.Join(run, history.SystemFile)
	programOf := func() string {
		again, err := FindSystem(kept, "")
		if err != nil {
			t.Fatal(err)
		}
		return again.(*custom.System).File().Roles[0].Program
	}
	if got := programOf(); got != program {
		t.Errorf("the same program is taken from %s", got)
	}
	write(t, dir, "kv", "#!/bin/sh\nanother version\n")
	if got := programOf(); !strings.HasPrefix(got, run) {
		t.Errorf("once the program has changed, it is taken from %s, not from the run's folder", got)
	}
	if err := os.RemoveAll(filepath.Join(run, history.ProgramsDir)); err != nil {
		t.Fatal(err)
	}
	if _, err := FindSystem(kept, ""); err == nil || !strings.Contains(err.Error(), program) || !strings.Contains(err.Error(), "has since changed") {
		t.Errorf("without the program it says %v", err)
	}
	if _, err := FindSystem(kept, program); err != nil {
		t.Errorf("with another program it says %v", err)
	}
}

func TestFaultsAreNotAimedAtAnUnknownLeader(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "kv", "#!/bin/sh\n")
	path := write(t, dir, "kv.yaml", "program: ./kv\nrun: [$NAME]\nport: 80\nhttp: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}}\n")
	o := Options{System: path, Workload: "register", Nodes: 3, Concurrency: "1n", Time: 1e9, OpTimeout: 1e9, Nemesis: []string{"kill"}}
	s, err := New(o)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range s.faults {
		for _, target := range f.Targets {
			if aimsAtLeader(target) {
				t.Errorf("%s may be aimed at %s", f.Kind.Name, target)
			}
		}
	}
	o.Nemesis, o.Swarm = nil, true
	if s, err := New(o); err != nil || slices.Contains(s.Test.Nemesis, "leader-kill") {
		t.Errorf("a swarm has the faults %q: %v", s.Test.Nemesis, err)
	}
	o.Nemesis = []string{"kill:leader"}
	if _, err := New(o); err == nil || !strings.Contains(err.Error(), "cannot tell which node of kv is the leader") {
		t.Errorf("kill:leader: %v", err)
	}
}

func TestASystemThatFitsNoWorkloadIsRefused(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, "kv", "#!/bin/sh\n")
	o := Options{System: write(t, dir, "kv.yaml", "program: ./kv\nrun: [$NAME]\nport: 80\nhttp: {delete: {post: /$KEY}}\n")}
	for _, o.Fixed.Workload = range []bool{false, true} {
		if err := o.FillForSystem(); err == nil || !strings.Contains(err.Error(), "only has delete; add") {
			t.Errorf("got %v, want an error that says what to add", err)
		}
	}
}

func TestOnlyTheSameSystemComesFromTheCache(t *testing.T) {
	const file = "program: /bin/true\nredis: {}\nnodes: "
	dir := t.TempDir()
	o := Options{System: write(t, dir, "kv.yaml", file+"2"), Workload: "register"}
	if err := o.CacheSystem(); err != nil {
		t.Fatal(err)
	}
	write(t, dir, "kv.yaml", file+"3")
	otherFile, otherProgram := o, o
	otherFile.System, otherProgram.Program = write(t, dir, "other.yaml", file+"4"), "/bin/false"
	for nodes, o := range map[int]Options{2: o, 3: otherProgram, 4: otherFile} {
		if err := o.FillForSystem(); err != nil || o.Nodes != nodes {
			t.Errorf("got %d nodes, want %d: %v", o.Nodes, nodes, err)
		}
	}
}
