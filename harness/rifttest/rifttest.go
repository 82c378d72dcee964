// Package rifttest runs Rift from an ordinary Go test:
//
//	func TestStore(t *testing.T) {
//		rifttest.Load(t, "kv.yaml").Soak(t, time.Minute)
//	}
//
// Each bug that Rift finds is a t.Error with its story and the command that replays it. A test also
// fails if Rift's verdict is unknown, since it has then proved nothing. The runs of a test that has
// failed stay in ./store, and go test never takes a result from its cache.
//
// The package is a module of its own, without dependencies. It runs the rift program, so a failure
// replays exactly from the command line. It uses bin/rift in the checkout that the module comes
// from, or else rift on the PATH. docs/guides/go.md shows how to import it.
package rifttest

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"
)

// A System is a store to test.
type System struct{ name string }

// Load returns the system that a system file describes, or the one with a name from `rift list`. It
// ends the test if the file is invalid.
func Load(t testing.TB, file string) System {
	t.Helper()
	if out, err := command(t, "plan", "--system", file).CombinedOutput(); err != nil {
		t.Fatalf("load %s: %v\n%s", file, err, out)
	}
	return System{file}
}

// Soak searches the system for bugs for some time, and returns one finding for each cause. flags
// are those of `rift soak`, such as "--known=known.txt".
func (s System) Soak(t testing.TB, length time.Duration, flags ...string) []Finding {
	t.Helper()
	return run(t, "soak", append(append([]string{"soak", "--system", s.name, "--time", length.String()}, flags...), "--name", "soak"))
}

// Seed simulates one run, which is the same every time, and returns its findings. The seed picks
// the workload and the faults, unless flags of `rift sim` name them, such as "--nemesis=power".
func (s System) Seed(t testing.TB, seed int64, flags ...string) []Finding {
	t.Helper()
	return run(t, "latest", append([]string{"sim", "--system", s.name, "--seeds", fmt.Sprint(seed), "--keep-all"}, flags...))
}

// Regress runs the regression case that `rift adopt` has saved at path, or all those in that
// directory. It returns the findings of the cases that fail.
func Regress(t testing.TB, path string) []Finding {
	t.Helper()
	return run(t, filepath.Join("replay", "*"), []string{"regress", path})
}

// A Finding is a bug, with a run that shows it.
type Finding struct {
	// ID identifies its cause, such as bug-c34ec7. It is empty unless the run has been shrunk.
	ID       string
	Title    string   // such as "Lost write after a power failure (log)"
	Story    []string // what happened, step by step
	Symptoms []string // the violations, such as "durability (lost-write)"
	Dir      string   // the run directory, which has report.html
	Replay   string   // the shell command that repeats the run
	// Command repeats the run without Dir, from the directory of the test in any checkout.
	Command string
}

// String returns the title, the story and the commands, on several lines.
func (f Finding) String() string {
	text := f.Title
	if f.ID != "" {
		text = f.ID + " " + text
	}
	for i, step := range f.Story {
		text += fmt.Sprintf("\n%d. %s", i+1, step)
	}
	text = fmt.Sprintf("%s\nreport: %s\nreplay: %s", text, filepath.Join(f.Dir, "report.html"), f.Replay)
	if f.Command != "" {
		text += "\nanywhere: " + f.Command
	}
	return text
}
