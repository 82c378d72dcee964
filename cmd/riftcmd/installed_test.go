package riftcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
)

// TestInstalled packages rift, unpacks it, and uses it in an empty directory, without Go or any of
// the other programs.
func TestInstalled(t *testing.T) {
	need.Full(t)
	dir, bin := t.TempDir(), built.Dir(t)
	archive := filepath.Join(dir, "rift.tar.gz")
	for _, command := range [][]string{
		{"env", "GZIP=-1", filepath.Join(repository, "cmd/internal/dev/install/tarball"), bin, bin, archive, "0"},
		{"tar", "-C", dir, "-xzf", archive},
	} {
		if out, err := exec.CommandContext(t.Context(), command[0], command[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
	}
	use := func(args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), filepath.Join(dir, "rift", "bin", "rift"), args...)
		cmd.Dir = t.TempDir()
		cmd.Env = []string{"PATH=/usr/sbin:/sbin", "HOME=" + os.Getenv("HOME")} // for the firewall, and the cache
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState == nil || cmd.ProcessState.ExitCode() != e2e.ExitInvalid || !strings.Contains(string(out), "INVALID") {
			t.Errorf("rift %s: %v\n%s", args, err, out)
		}
	}
	use("sim", "--bug", "stale-read", "--seed", "2")
	e2e.NeedCluster(t)
	use("run", "--cluster", "local", "--bug", "stale-read", "--time", "5s", "--seed", "1")
}
