package nodes

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"rift/cmd/internal/e2e"
	"rift/harness"
	"rift/harness/need"
)

// dockerGroup is the group whose members may use the engine.
func dockerGroup(t *testing.T) uint32 {
	t.Helper()
	engine, err := harness.DockerEngine(t.Context())
	need.Machine(t, err)
	defer engine.Close()
	var socket unix.Stat_t
	if err := unix.Stat(strings.TrimPrefix(engine.DaemonHost(), "unix://"), &socket); err != nil || socket.Gid == 0 {
		need.Machine(t, fmt.Errorf("the engine's socket is of group %d, error %v: no ordinary user may use it", socket.Gid, err))
	}
	return socket.Gid
}

// TestAMemberOfTheGroupDockerMakesARun runs a test as a user whose only privilege is access to
// Docker. All files must belong to that user.
func TestAMemberOfTheGroupDockerMakesARun(t *testing.T) {
	need.Full(t)
	group := dockerGroup(t)
	cmd, home := asNobody(t, "run", "--time", "6500ms")
	cmd.Args = append(cmd.Args, "--cluster", "docker")
	cmd.SysProcAttr.Credential.Groups = []uint32{group}
	checkBeside(t, cmd)
	err := filepath.WalkDir(home, func(path string, e fs.DirEntry, err error) error {
		if err != nil || filepath.Dir(path) == home && !e.IsDir() { // the programs and the plan are the test's
			return err
		}
		info, err := e.Info()
		if err == nil && info.Sys().(*syscall.Stat_t).Uid != nobody {
			t.Errorf("%s is of user %d", path, info.Sys().(*syscall.Stat_t).Uid)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// TestARunWhoseEngineHasOtherProcessNumbers starts rift in a PID namespace of its own, as in a
// container that was given the engine's socket.
func TestARunWhoseEngineHasOtherProcessNumbers(t *testing.T) {
	need.Full(t)
	dockerGroup(t)
	asked, _ := asNobody(t, "run", "--time", "6500ms")
	cmd := exec.Command("unshare", append([]string{"--pid", "--fork", "--mount-proc", "--kill-child"}, append(asked.Args, "--cluster", "docker")...)...)
	cmd.Dir, cmd.Env = asked.Dir, asked.Env
	checkBeside(t, cmd)
}

// checkBeside runs a test that must execute in a container next to the nodes.
func checkBeside(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	if e2e.CheckKept(t, cmd.ProcessState.ExitCode(), string(out), ""); !strings.Contains(string(out), "next to the nodes") {
		t.Errorf("said:\n%s", out)
	}
	if _, err := os.Stat(filepath.Join(cmd.Dir, "store", "latest", "report.html")); err != nil {
		t.Error(err)
	}
}
