package java

import (
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"rift/harness/need"
)

func run(t *testing.T, program string, args ...string) (out, errOut string) {
	t.Helper()
	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), need.Program(t, program), args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, &stderr)
	}
	return stdout.String(), stderr.String()
}

func TestInstrument(t *testing.T) {
	need.Full(t)
	dir, hook := t.TempDir(), t.TempDir()
	run(t, "javac", "-J-XX:TieredStopAtLevel=1", "-g", "-d", dir, "testdata/Sample.java")
	class := filepath.Join(dir, "Sample.class")
	original, err := os.ReadFile(class)
	if err != nil {
		t.Fatal(err)
	}
	const first = 100
	rewritten, places := Instrument(original, first)

	t.Run("finds the places", func(t *testing.T) {
		for _, want := range []Place{
			{"Sample.add", "Sample.java:11", "a write of total", false},
			{"Sample.dense", "Sample.java:17", "Sample.add", true},
			{"Sample.sparse", "Sample.java:25", "a write of turn", true},
			{"Sample.guarded", "Sample.java:34", "synchronized", true},
			{"Sample.main", "Sample.java:47", "the next iteration", false},
		} {
			if !slices.Contains(places, want) {
				t.Errorf("no %v in %v", want, places)
			}
		}
		if slices.ContainsFunc(places, func(p Place) bool { return p.Before == "a read of log" }) {
			t.Error("a final field has a place")
		}
	})

	t.Run("keeps the behaviour", func(t *testing.T) {
		want, _ := run(t, "java", "-cp", dir, "Sample")
		run(t, "javac", "-J-XX:TieredStopAtLevel=1", "--patch-module", "java.base=testdata", "-d", hook, "testdata/RiftHook.java")
		if err := os.WriteFile(class, rewritten, 0o644); err != nil {
			t.Fatal(err)
		}
		got, passed := run(t, "java", "--patch-module", "java.base="+hook, "-cp", dir, "Sample")
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		for i, p := range places {
			if !slices.Contains(strings.Fields(passed), strconv.Itoa(first+i)) && p.Before != "List.get" && p.Line != "Sample.java:40" {
				t.Errorf("it has not passed %v", p)
			}
		}
	})

	t.Run("leaves what it cannot rewrite", func(t *testing.T) {
		if file, _ := Instrument(original, MaxPlaces-1); file != nil {
			t.Error("it has exceeded MaxPlaces")
		}
		for n := range original {
			if file, _ := Instrument(original[:n], 0); file != nil {
				t.Fatalf("it has rewritten the first %d bytes", n)
			}
		}
		r := rand.New(rand.NewPCG(1, 0))
		for range need.Rounds(2000) {
			damaged := slices.Clone(original)
			damaged[r.IntN(len(damaged))] = byte(r.Uint32())
			if file, places := Instrument(damaged, 0); (file == nil) != (places == nil) || file != nil && !attempt(func() { readClass(file) }) {
				t.Fatalf("it has made an unreadable class of %x", damaged)
			}
		}
	})
}
