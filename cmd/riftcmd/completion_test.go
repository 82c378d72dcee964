package riftcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
)

// TestCompletion sends the requests that shells send.
func TestCompletion(t *testing.T) {
	t.Chdir(t.TempDir())
	const run = "store/register/20260504T100000.000-1"
	if err := os.MkdirAll(run, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(run, "test.json"), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	for typed, want := range map[string]string{
		"run --workload reg":                      "register\t",
		"run --nemesis kill,part":                 "kill,partition\t",
		"run --nemesis kill:lea":                  "kill:leader\n",
		"run --system re":                         "redis\t",
		"run --bug stale":                         "stale-read\t",
		"run --system redis --set appendfsync=al": "appendfsync=always\t",
		"sim --schedule f":                        "fifo\n",
		"soak --workloads set,ba":                 "set,bank\t",
		"bugs --only lost":                        "lost-ack\t",
		"report --format ju":                      "junit\n",
		"replay store/re":                         run + "\n",
		"check ":                                  "store/latest\n" + run + "\n",
	} {
		words := strings.Split(typed, " ")
		code, out, errOut := rift(t, append([]string{"__complete"}, words...)...)
		if code != e2e.ExitValid || !strings.Contains(out, want) {
			t.Errorf("rift %s: exit %d, %q wanted\n%s%s", typed, code, want, out, errOut)
		}
	}
}

// TestManual expects a man page for each command, and a script for each shell.
func TestManual(t *testing.T) {
	dir := t.TempDir()
	if code, _, errOut := rift(t, "manual", dir); code != e2e.ExitValid {
		t.Fatal(errOut)
	}
	for path, has := range map[string]string{
		"man/man1/rift.1": "rift-run(1)", "man/man1/rift-run.1": "\\fB--workload\\fP", "man/man1/rift-sim-bugs.1": "bugs",
		"bash-completion/completions/rift": "__start_rift", "zsh/site-functions/_rift": "#compdef rift", "fish/vendor_completions.d/rift.fish": "complete -c rift",
	} {
		if text := e2e.Read(t, filepath.Join(dir, path)); !strings.Contains(text, has) {
			t.Errorf("%s has no %q", path, has)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "man/man1/rift-enclosed.1")); err == nil {
		t.Error("a hidden command has a man page")
	}
}
