package nodecmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestToolsExplainThemselves(t *testing.T) {
	file, dir := filepath.Join(t.TempDir(), "x"), t.TempDir()
	if err := os.WriteFile(file, []byte("no backup"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ args, says string }{
		{"restore", "-from is required"},
		{"restore -from " + file, "one data directory, got 0"},
		{"restore -from " + file + " " + dir, "invalid -id"},
		{"restore -from " + file + " -id n1 -raddr x " + dir, "raddr: "},
		{"restore -from " + file + " -id n1 -raddr 127.0.0.1:1 " + dir, "is not a backup"},
		{"restore -skip-revisions x", "skip-revisions"},
		{"verify", "one data directory or backup, got 0"},
		{"verify " + dir, "is not a data directory"},
		{"verify " + file, "is not a backup"},
		{"verify " + dir + "/none", "no such file"},
	} {
		code, _, stderr := try(strings.Fields(test.args)...)
		if code != 1 || !strings.Contains(stderr, test.says) || !strings.HasPrefix(stderr, "node "+strings.Fields(test.args)[0]+": ") {
			t.Errorf("%q: exit %d, %s, want %q", test.args, code, stderr, test.says)
		}
	}
	for name := range tools {
		if code, stdout, _ := try(name, "-help"); code != 0 || !strings.Contains(stdout, "Examples:\n") || !strings.Contains(stdout, "node "+name) {
			t.Errorf("%s -help: exit %d, %s", name, code, stdout)
		}
	}
}

// TestABackupGoesThroughTheCommandLine makes a node's data, its backup, and a new cluster of that.
func TestABackupGoesThroughTheCommandLine(t *testing.T) {
	dir, backup := t.TempDir(), filepath.Join(t.TempDir(), "kv.backup")
	p := launch(t, "-id", "n1", dir+"/old")
	p.must("PUT", "/v1/kv/city", "Paris")
	if err := os.WriteFile(backup, []byte(p.must("GET", "/v1/backup", "")), 0o600); err != nil {
		t.Fatal(err)
	}
	p.kill()
	for _, step := range []struct{ args, says string }{
		{"verify " + dir + "/old", "log: entries 1 to "},
		{"verify " + backup, "1 keys at revision 1"},
		{"restore -from " + backup + " -id n7 -raddr 127.0.0.1:1 -skip-revisions 9 " + dir + "/new", "restored 1 keys at revision 10: n7 is the only member in the new cluster"},
		{"verify -json " + dir + "/new", `"starts": true`},
	} {
		if code, stdout, stderr := try(strings.Fields(step.args)...); code != 0 || !strings.Contains(stdout, step.says) {
			t.Fatalf("%s: exit %d, %s%s", step.args, code, stdout, stderr)
		}
	}
	p = launch(t, "-id", "n7", dir+"/new")
	if got := p.read("city"); got != "Paris" {
		t.Errorf("read %q", got)
	}
}
