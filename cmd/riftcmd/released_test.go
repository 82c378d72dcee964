package riftcmd

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
	"rift/harness/sim/native"
	"rift/internal/search/ledger"
	"rift/reports"
)

// TestReleasedFlags checks that help still lists every flag of the released versions.
func TestReleasedFlags(t *testing.T) {
	flag := regexp.MustCompile(`(?m)^\s+(?:-\w, )?(--?[\w-]+)`)
	help := make(map[string][][]string) // the matches of flag, by command
	for _, list := range need.Released(t, "flags.txt") {
		f, err := os.Open(list)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		lines, flags := bufio.NewScanner(f), 0
		for lines.Scan() {
			words := strings.Fields(lines.Text())
			command, name := words[:len(words)-1], words[len(words)-1]
			key := strings.Join(command, " ")
			if _, ok := help[key]; !ok {
				help[key] = flag.FindAllStringSubmatch(helpOf(t, command), -1)
			}
			if !slices.ContainsFunc(help[key], func(m []string) bool { return m[1] == name }) {
				t.Errorf("%s: %s is gone", list, lines.Text())
			}
			flags++
		}
		if err := lines.Err(); err != nil || flags == 0 {
			t.Fatalf("%s: %d flags, %v", list, flags, err)
		}
	}
}

func helpOf(t *testing.T, command []string) string {
	t.Helper()
	if command[0] == "rift" && !slices.Contains(command, "node") { // that has its own main function
		_, out, _ := rift(t, append(command[1:], "--help", "--all")...)
		return out
	}
	cmd := exec.CommandContext(t.Context(), built.Program(t, command[0]), append(command[1:], "--help")...)
	out, err := cmd.CombinedOutput()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return string(out)
}

// TestReleasedRuns checks runs that released versions recorded.
func TestReleasedRuns(t *testing.T) {
	for _, archive := range need.Released(t, "run-*.tar.gz") {
		runs, err := filepath.Glob(filepath.Join(need.Unpack(t, archive), "*"))
		if err != nil || len(runs) == 0 {
			t.Fatalf("%s: %v, %v", archive, runs, err)
		}
		for _, run := range runs {
			if code, out, errOut := e2e.Rift(t, "check", run); code != e2e.ExitInvalid {
				t.Errorf("rift check of %s: exit code %d, want %d\n%s%s", archive, code, e2e.ExitInvalid, out, errOut)
			}
		}
	}
}

// TestReleasedSoaks checks each run in the soaks of released versions, summarizes the soaks, and
// resumes them. They are complete, but one that has recorded another build than ours starts again.
func TestReleasedSoaks(t *testing.T) {
	for _, archive := range need.Released(t, "soak.tar.gz") {
		store := need.Unpack(t, archive)
		var record reports.Soak
		if err := json.Unmarshal([]byte(e2e.Read(t, filepath.Join(store, "soak", "soak.json"))), &record); err != nil || len(record.Runs) == 0 {
			t.Fatalf("%s: %d runs, %v", archive, len(record.Runs), err)
		}
		for _, run := range record.Runs {
			want := map[bool]int{true: e2e.ExitValid, false: e2e.ExitUnknown}[run.Outcome == reports.OutcomeValid]
			if code, out, errOut := e2e.Rift(t, "check", filepath.Join(store, "soak", run.Dir)); code != want {
				t.Errorf("rift check of run %d in %s: exit code %d, want %d\n%s%s", run.Number, archive, code, want, out, errOut)
			}
		}
		want := fmt.Sprintf("%d of %d runs", record.Counts.Valid, len(record.Runs))
		e2e.ExpectIn(t, store, e2e.ExitValid, want, "report", "soak")
		resume := []string{"soak", "--resume", "--name", "soak", "--store", "."}
		if record.Build.Digest != "" {
			resume = append(resume, "--runs", "1")
		}
		out := e2e.ExpectIn(t, store, e2e.ExitValid, "", resume...)
		resumed, err := reports.ReadSoak(filepath.Join(store, "soak"))
		if err != nil {
			t.Fatal(err)
		}
		if record.Build.Digest != "" && resumed.Build.Digest != record.Build.Digest {
			want = "the soak starts again"
		}
		if !strings.Contains(out, want) {
			t.Errorf("resuming %s: no %q in\n%s", archive, want, out)
		}
	}
}

// unpackFindings unpacks a soak called night into the directory of its store, which is in the
// regressions of the same version. It returns that directory, and the soak's record.
func unpackFindings(t *testing.T, archive string) (dir string, record reports.Soak) {
	t.Helper()
	dir = need.Unpack(t, filepath.Join(filepath.Dir(archive), "regressions.tar.gz"))
	if err := os.Rename(need.Unpack(t, archive), filepath.Join(dir, "store")); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(e2e.Read(t, filepath.Join(dir, "store/night/soak.json"))), &record); err != nil || len(record.Failures) == 0 {
		t.Fatalf("%s: %d findings, %v", archive, len(record.Failures), err)
	}
	return dir, record
}

// TestReleasedFindings checks that findings keep their IDs, which users list as known.
func TestReleasedFindings(t *testing.T) {
	need.Full(t)
	t.Parallel()
	for _, archive := range need.Released(t, "soak-own-store.tar.gz") {
		dir, record := unpackFindings(t, archive)
		var known strings.Builder
		for _, f := range record.Failures {
			e2e.ExpectIn(t, dir, e2e.ExitValid, fmt.Sprintf(`"id": %q`, f.ID), "report", "store/night", "--format", "findings")
			e2e.ExpectIn(t, dir, e2e.ExitInvalid, "INVALID", "check", filepath.Join("store/night", f.Dir))
			e2e.ExpectIn(t, dir, e2e.ExitInvalid, f.ID+" "+f.Title, "soak", "--resume", "--name", "night")
			fmt.Fprintln(&known, f.ID)
		}
		if err := os.WriteFile(filepath.Join(dir, "known.txt"), []byte(known.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		e2e.ExpectIn(t, dir, e2e.ExitValid, "[listed as known]", "soak", "--resume", "--name", "night", "--known", "known.txt")
	}
}

// TestReleasedLedgers checks that a ledger has all runs of its soak, and that their findings keep
// their IDs and verdicts.
func TestReleasedLedgers(t *testing.T) {
	t.Parallel()
	for _, archive := range need.Released(t, "soak-with-ledger.tar.gz") {
		dir, record := unpackFindings(t, archive)
		ended := make(map[int]bool)
		if _, err := ledger.Scan(filepath.Join(dir, "store/night"), 0, func(e ledger.Entry) {
			if e.Run != nil && e.Run.Ended() {
				ended[e.Run.Number] = true
			}
		}); err != nil || len(ended) != record.Counts.Ended() {
			t.Errorf("%s: the ledger has %d of %s, %v", archive, len(ended), record.Counts, err)
		}
		for _, f := range record.Failures {
			e2e.ExpectIn(t, dir, e2e.ExitValid, fmt.Sprintf(`"id": %q`, f.ID), "report", "store/night", "--format", "findings")
			e2e.ExpectIn(t, dir, e2e.ExitInvalid, "INVALID", "check", filepath.Join("store/night", f.Dir))
		}
	}
}

// TestReleasedCommandSoaks checks that the findings of a command keep their IDs and verdicts.
func TestReleasedCommandSoaks(t *testing.T) {
	t.Parallel()
	for _, archive := range need.Released(t, "soak-command.tar.gz") {
		dir := need.Unpack(t, archive)
		record, err := reports.ReadSoak(filepath.Join(dir, "check"))
		if err != nil || len(record.Failures) == 0 {
			t.Fatalf("%s has no findings: %v", archive, err)
		}
		for _, f := range record.Failures {
			e2e.ExpectIn(t, dir, e2e.ExitValid, fmt.Sprintf(`"id": %q`, f.ID), "report", "check", "--format", "findings")
			e2e.ExpectIn(t, dir, e2e.ExitInvalid, "INVALID", "check", filepath.Join("check", f.Dir))
		}
	}
}

// TestReleasedFindingsReplay replays each finding, and adds a run to its soak.
func TestReleasedFindingsReplay(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Machine(t, native.Able(t.Context()))
	need.Program(t, "/usr/bin/python3")
	for _, archive := range need.Released(t, "soak-own-store.tar.gz") {
		dir, record := unpackFindings(t, archive)
		for _, f := range record.Failures {
			e2e.ExpectIn(t, dir, e2e.ExitInvalid, "reproduced", "replay", filepath.Join("store/night", f.Dir))
		}
		runs := len(record.Runs) + 1
		out := e2e.ExpectUntil(t, dir, e2e.ExitInvalid, fmt.Sprintf("\nrun %d ", runs), "soak", "--resume", "--name", "night", "--runs", fmt.Sprint(runs))
		e2e.InOrder(t, out, record.Failures[0].ID)
		if resumed, err := reports.ReadSoak(filepath.Join(dir, "store/night")); err != nil || len(resumed.Runs) != runs || resumed.Counts.Unmade > 0 {
			t.Errorf("%s: after resuming, the record is %+v, %v", archive, resumed, err)
		}
	}
}

// TestReleasedRegressions runs cases that expect their store's bug, which has not been fixed.
func TestReleasedRegressions(t *testing.T) {
	need.Full(t)
	t.Parallel()
	need.Machine(t, native.Able(t.Context()))
	need.Program(t, "/usr/bin/python3")
	for _, archive := range need.Released(t, "regressions.tar.gz") {
		e2e.ExpectIn(t, need.Unpack(t, archive), e2e.ExitValid, "✓ regressions/lost-write.json", "regress", "regressions")
	}
}

// TestReleasedAPI compiles programs that use the Go names of released versions.
func TestReleasedAPI(t *testing.T) {
	need.Full(t)
	args := append([]string{"list", "-export"}, built.GoFlags(t)...) // compiles without linking
	for _, api := range need.Released(t, "api.go.txt") {
		program := filepath.Join(t.TempDir(), "main.go")
		if err := os.WriteFile(program, []byte(e2e.Read(t, api)), 0o600); err != nil {
			t.Fatal(err)
		}
		compile := exec.CommandContext(t.Context(), "go", append(args, program)...)
		compile.Env = append(os.Environ(), "CGO_ENABLED=0") // as in the build, even if this test has the race detector
		if out, err := compile.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", api, err, out)
		}
	}
}
