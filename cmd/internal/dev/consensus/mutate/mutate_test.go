package mutate

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func mutateFixture(t *testing.T, prefix string) ([]byte, []Mutant) {
	t.Helper()
	source, err := os.ReadFile("testdata/fixture.go")
	if err != nil {
		t.Fatal(err)
	}
	rewritten, mutants, err := File("fixture.go", bytes.Replace(source, []byte("func grants"), []byte(prefix+"func grants"), 1))
	if err != nil {
		t.Fatal(err)
	}
	return rewritten, mutants
}

// compile builds a rewritten program, and returns a function that runs it with some mutants on.
func compile(t *testing.T, source []byte) func(on string) (stdout, stderr string) {
	t.Helper()
	dir := t.TempDir()
	module := "module fixture\n\ngo 1.22\n\nrequire mutant v0.0.0\n\nreplace mutant => ./mutant\n"
	err := errors.Join(WriteSupport(filepath.Join(dir, "mutant")),
		os.WriteFile(filepath.Join(dir, "go.mod"), []byte(module), 0o644), os.WriteFile(filepath.Join(dir, "fixture.go"), source, 0o644))
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command("go", "build", "-C", dir, "-buildvcs=false").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, out, source)
	}
	return func(on string) (string, string) {
		var stderr strings.Builder
		cmd := exec.Command(filepath.Join(dir, "fixture"))
		cmd.Env, cmd.Stderr = []string{"MUTANTS=" + on}, &stderr
		stdout, err := cmd.Output()
		if err != nil {
			t.Fatalf("with %q: %v\n%s", on, err, &stderr)
		}
		return strings.TrimSpace(string(stdout)), stderr.String()
	}
}

func TestEachMutantMakesItsMistake(t *testing.T) {
	const rest = " <nil> 66" // the line number has not changed
	const original = "false true false true ws 2" + rest
	const sync = `if err := step("s"); err != nil { return errors.Join(err) }`
	// The fixture has no other mutants: locks, logs, checks of errors and String are left alone.
	want := map[string]string{
		"negate term < current":         "true false false false ws 2",
		"drop-condition term < current": "true true false true ws 2",
		"shift term < current":          "false false false true ws 2",
		"drop-condition term > current": "false true false false ws 2",
		"drop-condition !voted":         "false false false true ws 2",
		"shift term > current":          "false true true true ws 2",
		"drop-statement calls += name":  "false true false true  2",
		`drop-statement step( "w", )`:   "false true false true s 2",
		"drop-statement " + sync:        "false true false true w 2",
		`swap step( "w", ) ` + sync:     "false true false true sw 2",
		"negate n == limit":             "false true false true ws 0",
		"drop-statement n++":            "false true false true ws 0",
	}
	source, mutants := mutateFixture(t, "")
	run := compile(t, source)
	if stdout, stderr := run(""); stdout != original || stderr != "" {
		t.Errorf("without mutants: printed %q and logged %q, want %q and nothing", stdout, stderr, original)
	}
	watched, log := run("watch")
	if watched != original {
		t.Errorf("while watching: printed %q, want %q", watched, original)
	}
	for _, m := range mutants {
		name := fmt.Sprint(m.Operator, " ", m.Code)
		infected, reached := "mutant "+m.ID+" is infected\n", "mutant "+m.ID+" is reached\n"
		if stdout, stderr := run(m.ID); stdout != want[name]+rest || stderr != infected {
			t.Errorf("%s: printed %q and logged %q, want %q and %q", name, stdout, stderr, want[name]+rest, infected)
		}
		if strings.Count(log, infected) != 1 || strings.Count(log, reached) != 1 {
			t.Errorf("%s: want each of its lines once while watching, got\n%s", name, log)
		}
		delete(want, name)
	}
	if len(want) > 0 {
		t.Errorf("missing mutants: %q", slices.Sorted(maps.Keys(want)))
	}
}

func TestAMutantIsSilentUntilItDiffers(t *testing.T) {
	source, mutants, err := File("a.go", []byte("package main\n\nfunc main() { a := 1; println(a <= 2, a >= 2) }\n"))
	if err != nil {
		t.Fatal(err)
	}
	run := compile(t, source)
	shifts := slices.DeleteFunc(mutants, func(m Mutant) bool { return m.Operator != Shift })
	if _, log := run(shifts[0].ID + "." + shifts[1].ID); log != "true false\n" {
		t.Errorf("logged %q, want only the program's output", log)
	}
	if _, log := run("watch"); !strings.Contains(log, shifts[0].ID+" is reached") || strings.Contains(log, shifts[0].ID+" is infected") {
		t.Errorf("logged %q while watching, want %s reached and not infected", log, shifts[0].ID)
	}
}

func TestIDsSurviveOtherChanges(t *testing.T) {
	_, before := mutateFixture(t, "")
	_, after := mutateFixture(t, "func other(term, current int) bool {\n\treturn term < current != (term < current)\n}\n\n")
	if len(after) != len(before)+2 || after[0].ID == after[1].ID {
		t.Fatalf("got %v, want two more mutants with their own IDs", after)
	}
	for i, m := range before {
		if moved := after[i+2]; moved.ID != m.ID || moved.Line != m.Line+4 {
			t.Errorf("%v became %v, want the same ID four lines later", m, moved)
		}
	}
}
