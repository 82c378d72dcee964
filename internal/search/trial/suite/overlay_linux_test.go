package suite

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/base/lists"
	"rift/internal/history/testlog"
)

// Desktops and other programs mount things below /tmp and the home directory.
func TestACommandRunsOutsideWithMountsBelowItsDirectory(t *testing.T) {
	const variable = "RIFT_TEST_MOUNTS_BELOW"
	dir := os.Getenv(variable)
	if dir == "" {
		need.KernelAllows(t, "unshare", "-rm", "true")
		cmd := exec.Command("unshare", "-rm", os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), variable+"="+t.TempDir())
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	at := func(name string) string { return filepath.Join(dir, name) }
	err := errors.Join(os.Mkdir(at("plain"), 0o755), os.MkdirAll(at("a,b/mounted"), 0o755), unix.Mount("test", at("a,b/mounted"), "tmpfs", 0, ""),
		os.Symlink("small", at("link")), os.WriteFile(at("large"), make([]byte, maxCopied+1), 0o644))
	files := []string{"small", "plain/f", "a,b/f", "a,b/mounted/f"}
	for _, name := range files {
		err = errors.Join(err, os.WriteFile(at(name), []byte("old"), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
	run := func(script string) []string {
		args := append([]string{"sh", "-ec", script, "sh"}, files...)
		result, err := Outside(t.Context(), history.Exec{Path: "/bin/sh", Args: args, Dir: dir, Env: []string{"PATH=" + os.Getenv("PATH")}}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		return lists.Map(result.Tests.Blamed(result.Code, result.Killed), func(t testlog.Test) string { return t.Name })
	}
	if failed := run(`test -s large; for f; do grep old $f; echo new >$f; echo new >$f.2; done; grep new link`); len(failed) > 0 {
		t.Error("the command could not read and change its files")
	}
	if failed := run(`grep new small`); len(failed) == 0 {
		t.Error("the next command saw the changes")
	}
	for _, name := range files {
		if data, _ := os.ReadFile(at(name)); string(data) != "old" {
			t.Errorf("%s is now %q", name, data)
		}
		if _, err := os.Stat(at(name + ".2")); err == nil {
			t.Errorf("%s.2 was left", name)
		}
	}
}
