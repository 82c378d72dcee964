package failures

import (
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
	"rift/harness/sim/native"
)

// rerunLine matches the command that needs only the checkout.
var rerunLine = regexp.MustCompile(`(?m)rift sim \S* ?--build .*--seed \d+ --rest [\w.-]+( -- .*)?`)

// lineIn returns that command from a text.
func lineIn(t *testing.T, where, text string) string {
	t.Helper()
	line := rerunLine.FindString(text)
	if line == "" || len(line) > 300 {
		t.Fatalf("%s has the command %q:\n%.3000s", where, line, text)
	}
	return line
}

// checkReports checks that the reports of a run or a soak, and some of its files, have a line.
func checkReports(t *testing.T, line, dir string, files ...string) {
	t.Helper()
	texts := make(map[string]string)
	for _, format := range []string{"text", "markdown", "findings"} {
		_, texts[format] = e2e.Output(t, "report", dir, "--format", format)
	}
	for _, name := range files {
		texts[name] = e2e.Read(t, filepath.Join(dir, name))
	}
	for where, text := range texts {
		if !strings.Contains(plainText(text), line) {
			t.Errorf("%s lacks %s:\n%.3000s", where, line, text)
		}
	}
}

// plainText returns a report without the markup and the escapes in its commands.
func plainText(report string) string {
	return html.UnescapeString(strings.NewReplacer("<span>", "", "</span>", "", `\u003e`, ">").Replace(report))
}

// pasteIn runs a command line in a shell, and requires that it fails.
func pasteIn(t *testing.T, dir, line string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+os.Getenv("PATH")+":"+built.Dir(t))
	out, _ := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != e2e.ExitInvalid {
		t.Fatalf("%s: %s\n%s", line, cmd.ProcessState, out)
	}
	return string(out)
}

// cloneWithout removes the results from a directory, and returns a copy of the rest.
func cloneWithout(t *testing.T, dir, results string) (clone string) {
	t.Helper()
	clone = filepath.Join(t.TempDir(), "another clone")
	if err := os.RemoveAll(filepath.Join(dir, results)); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(clone, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return clone
}

func TestTheLineOfAShrunkRunRepeatsItInAnotherClone(t *testing.T) {
	need.Full(t)
	t.Parallel()
	dir := filepath.Dir(e2e.CrashStore(t, "log", "one-sync"))
	if err := os.WriteFile(filepath.Join(dir, "plan"), []byte("at 100ms power one loss=all for 50ms\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	lineIn(t, "the output of the run", pasteIn(t, dir, `rift sim "$PWD/kv.yaml" -w durability --plan plan --time 200ms --rate 50 -c 1 --holds none --seed 1`))
	line := lineIn(t, "the output of shrinking", pasteIn(t, dir, "rm plan; rift shrink store/latest"))
	shrunk := filepath.Join(dir, "store/latest")
	checkReports(t, line, shrunk, history.ReportFile, history.JUnitFile)

	want := e2e.Read(t, filepath.Join(shrunk, history.HistoryFile))
	clone := cloneWithout(t, dir, "store")
	if out := pasteIn(t, clone, line); strings.Contains(out, "differ") || e2e.Read(t, filepath.Join(clone, "store/latest", history.HistoryFile)) != want {
		t.Errorf("%s has another history or build:\n%s", line, out)
	}
	if out := pasteIn(t, clone, "echo >>kv; "+line); !strings.Contains(out, "differs from the one that the run tested") {
		t.Errorf("another build gets no note:\n%s", out)
	}
	e2e.ExpectIn(t, clone, e2e.ExitUsage, "cut off", strings.Fields(line[:len(line)-5])[1:]...)
}

func TestTheLineOfACommandHasItsCrashStateAndItsSettings(t *testing.T) {
	t.Parallel()
	need.Machine(t, native.Able(t.Context()))
	dir := t.TempDir()
	out := pasteIn(t, dir, `SAVE_MODE=fast rift soak --seed 1 --jobs 1 --nemesis power --check 'test -s f || ! grep -q saved' `+
		`-- sh -c 'echo x >f; test $SAVE_MODE = fast || sync; echo saved'`)
	line := lineIn(t, "the output", out)
	shrunk := filepath.Join(dir, regexp.MustCompile(`rift replay (\S+)`).FindStringSubmatch(out)[1])
	checkReports(t, line, filepath.Dir(shrunk), "soak.md", "soak.html", "soak.xml")
	want := e2e.Read(t, filepath.Join(shrunk, history.EvidenceFile))
	clone := cloneWithout(t, dir, "store")
	if out := pasteIn(t, clone, "SAVE_MODE=slow "+line); e2e.Read(t, filepath.Join(clone, "store/latest", history.EvidenceFile)) != want {
		t.Errorf("%s has other faults:\n%s", line, out)
	}
}

func TestTheLineOfACommandKnowsWhatOnlyItsRunReveals(t *testing.T) {
	t.Parallel()
	need.Machine(t, native.Able(t.Context()))
	need.Program(t, "git")
	dir := t.TempDir()
	line := lineIn(t, "the output", pasteIn(t, dir, `echo '. ./inner.sh' >outer.sh; echo '! test -f "$FIXTURE" -a "$SUITE" = full' >inner.sh; : >data
		git init -q && git add . && FIXTURE=$PWD/data SUITE=full rift sim --seed 1 -- sh outer.sh`))
	clone := cloneWithout(t, dir, "store")
	if err := os.Remove(filepath.Join(dir, "data")); err != nil {
		t.Fatal(err)
	}
	if out := pasteIn(t, clone, line); strings.Contains(out, "differ") {
		t.Errorf("the same files get a note:\n%s", out)
	}
	if out := pasteIn(t, clone, "echo >>inner.sh; "+line); !strings.Contains(out, "differs from what it read") {
		t.Errorf("another script gets no note:\n%s", out)
	}
}
