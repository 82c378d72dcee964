package soaks

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
	"rift/reports"
)

func TestSearchInParts(t *testing.T) {
	need.Full(t)
	t.Parallel()
	program, dir := built.Program(t, "rift"), t.TempDir()
	cmd := exec.CommandContext(t.Context(), filepath.Join(e2e.Repository, "docs/examples/parts/compare.sh"), dir, "2",
		"--seeds", "1..5", "--bug", "stale-read", "--nodes", "3", "--time", "6s")
	cmd.Env = append(os.Environ(), "RIFT="+program)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	again := regexp.MustCompile(`reproduce +(.*)`).FindStringSubmatch(e2e.Read(t, filepath.Join(dir, "merged.txt")))
	if err := os.RemoveAll(filepath.Join(dir, "parts")); err != nil || again == nil {
		t.Fatalf("%v, or no seed failed", err)
	}
	cmd = exec.CommandContext(t.Context(), "sh", "-c", again[1]+" --store "+dir)
	if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != e2e.ExitInvalid {
		t.Errorf("%s does not fail again:\n%s", again[1], out)
	}
}

func TestSoakInParts(t *testing.T) {
	need.Full(t)
	t.Parallel()
	wasm, store := built.Program(t, "node.wasm"), t.TempDir()
	_, _, whole := soaked(t, soakArgs(wasm, t.TempDir(), "--runs", "3"))
	for _, p := range []string{"0/2", "1/2", "1/2"} {
		t.Log(e2e.Output(t, soakArgs(wasm, store, "--runs", "3", "--part", p, "--resume")...))
	}
	_, out, errOut := e2e.Rift(t, "merge", store, "--store", store)
	merged, err := reports.ReadSoak(filepath.Join(store, "night"))
	if err != nil || len(merged.Runs) != 3 || !merged.Merged.Complete() {
		t.Fatalf("%v\n%s%s", err, out, errOut)
	}
	for i, want := range whole.Runs {
		if got := merged.Runs[i]; got.Command != want.Command || got.Reason != want.Reason || got.Dir == "" {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	if code, _, errOut := e2e.Rift(t, soakArgs(wasm, store, "--resume")...); code != e2e.ExitUsage {
		t.Errorf("a merged soak was resumed: exit %d, %s", code, errOut)
	}
}

func TestBadPartsAreRefused(t *testing.T) {
	for args, want := range map[string]string{
		"sim --part 1/2":                    "needs --seeds",
		"sim --seeds 1..3 --part 1/4":       "at most 3 parts",
		"sim --seeds 1..9 --part 5/4":       `invalid --part "5/4": must be a part such as 3/100`,
		"soak --runs 3 --part 1/2":          "needs --seed",
		"soak --runs 3 --part 1/4 --seed 1": "at most 3 parts",
		"merge":                             "missing DIR",
	} {
		store := t.TempDir()
		code, _, errOut := e2e.Rift(t, append(strings.Fields(args), "--store", store)...)
		if left, _ := os.ReadDir(store); code != e2e.ExitUsage || !strings.Contains(errOut, want) || len(left) > 0 {
			t.Errorf("rift %s: exit %d, %s, and %d files", args, code, errOut, len(left))
		}
	}
}

func TestAPartOfASearchResumesOnlyWithItsFlags(t *testing.T) {
	need.Full(t)
	t.Parallel()
	wasm, store := built.Program(t, "node.wasm"), t.TempDir()
	args := searchArgs(wasm, store, "--bug", "stale-read", "--seeds", "1..4", "--part", "2/2")
	_, first := e2e.Output(t, args...)
	if _, again := e2e.Output(t, args...); strings.Count(first, "\nrun ") == 0 || strings.HasPrefix(again, "run ") || !strings.Contains(again, "2 runs: ") {
		t.Errorf("it prints\n%s\nand then\n%s", first, again)
	}
	if code, out := e2e.Output(t, append(args, "--rate", "50")...); code != e2e.ExitUsage || !strings.Contains(out, "a different search (--rate") {
		t.Errorf("exit %d\n%s", code, out)
	}
}
