package runspec

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/history"
)

// TestARunIsMadeAgainWithItsProgram has the program change and vanish after the run.
func TestARunIsMadeAgainWithItsProgram(t *testing.T) {
	store := t.TempDir()
	bin := filepath.Join(store, "tested")
	write := func(text string) {
		t.Helper()
		// a new file, as compilers write it
		if err := os.Remove(bin); err != nil && !os.IsNotExist(err) {
			t.Fatal(err)
		}
		if err := os.WriteFile(bin, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	write("one")
	run := &history.Run{Dir: t.TempDir()}
	if err := KeepProgram(run.Dir, bin, &run.Test); err != nil {
		t.Fatal(err)
	}
	kept := filepath.Join(run.Dir, history.ProgramFile)
	try := func(given, want, refused string) {
		t.Helper()
		got, err := testedProgram(run, given)
		if got != want || (err == nil) != (refused == "") || err != nil && !strings.Contains(err.Error(), refused) {
			t.Errorf("%q, %v; want %q, refused for %q", got, err, want, refused)
		}
	}
	try("", bin, "")
	try("another", "another", "")
	write("two")
	try("", kept, "")
	if err := os.Remove(kept); err != nil {
		t.Fatal(err)
	}
	try("", "", "has since changed; pass that program, or another, with --bin")
	if err := os.Remove(bin); err != nil {
		t.Fatal(err)
	}
	try("", "", "no longer exists")
	run.Test.Program, run.Test.Command = nil, "rift run --system etcd --bin /old/etcd --time 1m"
	try("", "", "/old/etcd, but did not record its checksum")
	try("another", "another", "")
	run.Test.Command = "rift run --system etcd"
	try("", "", "")
}

func TestRunsKeepAProgramThatIsOverwrittenInPlace(t *testing.T) {
	store, bin := t.TempDir(), filepath.Join(t.TempDir(), "kv")
	write := func(text string) {
		t.Helper()
		if err := os.WriteFile(bin, []byte(strings.Repeat(text, maxScript)), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	write("one")
	var kept []string
	runs := []*history.Run{{Dir: filepath.Join(store, "1")}, {Dir: filepath.Join(store, "2")}}
	for _, run := range runs {
		lastCopies.Clear() // as in another process
		if err := errors.Join(os.Mkdir(run.Dir, 0o755), KeepProgram(run.Dir, bin, &run.Test)); err != nil {
			t.Fatal(err)
		}
	}
	write("two")
	for _, run := range runs {
		program, err := testedProgram(run, "")
		if err != nil {
			t.Fatal(err)
		}
		kept = append(kept, program)
	}
	if kept[0] == kept[1] || !SameFile(kept[0], kept[1]) {
		t.Errorf("the runs do not share their copies: %q", kept)
	}
}
