package riftcmd

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/history/crashstate"
	"rift/reports"
)

// enumerateStore tries the crash states of testdata/crashes/store.c, one run after another, until
// done reports true or none is left. It returns the last summary.
func enumerateStore(t *testing.T, engine, mistake string, done func(*reports.Soak) bool) (string, *reports.Soak) {
	t.Helper()
	need.Machine(t, native.Able(t.Context()))
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), need.Program(t, "cc"), "-O1", "-o", filepath.Join(dir, "kv"), "testdata/crashes/store.c").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	file := filepath.Join(dir, "kv.yaml")
	text := fmt.Sprintf("program: ./kv\nrun: [$DATA, %s, %s]\nport: 8080\nnodes: 1\nmax-nodes: 1\n"+
		"http: {read: GET /$KEY, write: {put: /$KEY, body: $VALUE}, delete: DELETE /$KEY}\n", engine, mistake)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	for runs := 1; ; runs++ {
		args := []string{"soak", "--resume", "--store", dir, "--name", "night", "--runs", fmt.Sprint(runs)}
		if runs == 1 {
			args = append(args, file, "--cluster", "sim", "--seed", "1", "--crash-states")
		}
		out, _, record := soaked(t, built.Program(t, "rift"), args)
		if done(record) || record.Enumeration.Finished() {
			return out, record
		}
	}
}

func TestACrashMistakeIsNamedInFileTerms(t *testing.T) {
	need.Full(t)
	t.Parallel()
	out, _ := enumerateStore(t, "log", "rename-first", func(s *reports.Soak) bool { return s.Enumeration.Counts()[crashstate.Invalid] > 0 })
	for _, want := range []string{"tried one state, and failed", "CURRENT, which was renamed from next.tmp before its data was synced", "rename next.tmp to CURRENT"} {
		if !strings.Contains(out, want) {
			t.Errorf("the summary lacks %q:\n%s", want, out)
		}
	}
}

func TestACorrectStoreRecoversFromAllCrashStates(t *testing.T) {
	need.Full(t)
	t.Parallel()
	out, record := enumerateStore(t, "header", "none", func(s *reports.Soak) bool { return s.Counts.Valid < len(s.Runs) })
	if record.Counts.Valid < len(record.Runs) || !strings.Contains(out, "The store recovered from all") {
		t.Error(out)
	}
}

func TestCrashMistakesAreFound(t *testing.T) {
	for i, name := range []string{
		"header one-sync", "log retry-fsync", "log short-write", "log keep-torn-tail", "log marker-first",
		"log late-table-sync", "log pointer-in-place", "log empty-log-fatal", "log exclusive-temporary", "log empty-log-first",
		"log ignore-fsync-error", "log no-checksum", "log sync-first", "segments newest-first", "slots unsynced-journal",
	} {
		t.Run(name, func(t *testing.T) {
			if i > 0 {
				need.Full(t)
			}
			if i > 2 {
				need.Asked(t, os.Getenv("RIFT_ALL_MISTAKES") != "", "RIFT_ALL_MISTAKES=1")
			}
			t.Parallel()
			engine, mistake, _ := strings.Cut(name, " ")
			if out, record := enumerateStore(t, engine, mistake, func(s *reports.Soak) bool { return s.Counts.Invalid > 0 }); record.Counts.Invalid == 0 {
				t.Error(out)
			}
		})
	}
}
