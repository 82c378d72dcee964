package nodes

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/history"
	"rift/harness/need"
)

func TestANodeWithoutDescriptorsExitsWithAnError(t *testing.T) {
	need.Program(t, "prlimit")
	for limit := 3; limit <= 8; limit++ {
		out, err := exec.CommandContext(t.Context(), "prlimit", fmt.Sprint("--nofile=", limit), built.Program(t, "rift"), "node",
			"-id", "n1", "-haddr", "127.0.0.1:24711", "-raddr", "127.0.0.1:24712", t.TempDir()).CombinedOutput()
		if err == nil || !strings.Contains(string(out), "too many open files") || strings.Contains(string(out), "goroutine") {
			t.Errorf("with %d descriptors: %v\n%s", limit, err, out)
		}
	}
}

// TestABlockedCommandExitsAfterASignal has rift read a pipe to which nothing is written.
func TestABlockedCommandExitsAfterASignal(t *testing.T) {
	t.Parallel()
	pipe := filepath.Join(t.TempDir(), "plan")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	p := e2e.Start(t, built.Program(t, "rift"), "plan", "--plan", pipe)
	fd, err := syscall.Open(pipe, syscall.O_WRONLY|syscall.O_CLOEXEC, 0) // returns once rift has opened it
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	if err := p.Cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if p.KillAfter(time.Minute); p.Cmd.ProcessState.ExitCode() != e2e.ExitFailed {
		t.Errorf("%s\n%s", p.Cmd.ProcessState, p.Output())
	}
}

// TestLocalNodesWithAReadOnlyProcSys mounts /proc/sys as a container does.
func TestLocalNodesWithAReadOnlyProcSys(t *testing.T) {
	need.Root(t, "mounting")
	e2e.NeedCluster(t)
	const script = `mount --bind /proc/sys /proc/sys && mount -o remount,bind,ro /proc/sys && exec "$@"`
	out, err := exec.CommandContext(t.Context(), need.Program(t, "unshare"), "--mount", "sh", "-c", script, "sh", built.Program(t, "rift"),
		"run", "--cluster", "local", "--nodes", "1", "--time", "500ms", "--rate", "100", "--store", t.TempDir()).CombinedOutput()
	if !strings.Contains(string(out), history.ReportFile) { // the run is too short for a verdict
		t.Errorf("%v\n%s", err, out)
	}
}
