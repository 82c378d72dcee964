package nodes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"rift/cmd/internal/e2e"
	"rift/harness/built"
	"rift/harness/need"
)

// nobody is a user and group that own nothing.
const nobody = 65534

// gentlePlan always leaves a majority of three nodes, and has every kind of fault that works
// without root on any machine.
const gentlePlan = `at 200ms delay one delay=20ms jitter=5ms for 1500ms
at 2s pause one for 1s
at 2s clock one skew=bump offset=1m for 1500ms
at 3500ms partition isolate-one for 1500ms
at 5500ms kill one for 700ms
`

// asNobody prepares to start rift as an ordinary user, in a directory that this user owns.
func asNobody(t *testing.T, args ...string) (cmd *exec.Cmd, home string) {
	t.Helper()
	e2e.NeedCluster(t)
	if err := exec.Command("unshare", "-U", "true").Run(); err != nil {
		need.Machine(t, fmt.Errorf("no user namespace can be made: %w", err))
	}
	home, err := os.MkdirTemp("", "rift-test-nobody-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(home) })
	plan := filepath.Join(home, "gentle.plan")
	if err := os.WriteFile(plan, []byte(gentlePlan), 0o644); err != nil {
		t.Fatal(err)
	}
	// other users may not be able to read the build directory
	for _, name := range []string{"rift", "node"} {
		if err := exec.Command("install", built.Program(t, name), home).Run(); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chown(home, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	cmd = exec.Command(filepath.Join(home, "rift"), append(args, "--cluster", "local", "--nodes", "3", "--plan", plan, "--seed", "1", "--store", filepath.Join(home, "store"))...)
	cmd.Dir = home
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + home}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	return cmd, home
}

// nothingOf waits for the kernel to kill the processes of a user's run, and then checks that a
// sweep leaves no claims or data.
func nothingOf(t *testing.T, home string) {
	t.Helper()
	for deadline := time.Now().Add(settled); ; time.Sleep(20 * time.Millisecond) {
		var left []string
		commands, _ := filepath.Glob("/proc/[0-9]*/cmdline") // the pattern is well formed
		for _, path := range commands {
			if b, _ := os.ReadFile(path); strings.Contains(string(b), home) {
				left = append(left, strings.ReplaceAll(string(b), "\x00", " "))
			}
		}
		if len(left) == 0 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("left: %q", left)
		}
	}
	sweep := exec.Command(filepath.Join(home, "rift"), "sweep")
	sweep.Dir, sweep.Env = home, []string{"TMPDIR=" + home}
	sweep.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	if out, err := sweep.CombinedOutput(); err != nil {
		t.Errorf("sweep: %v\n%s", err, out)
	}
	for _, pattern := range []string{"rift-65534/*", "rift-data-65534/*"} {
		left, err := filepath.Glob(filepath.Join(home, pattern))
		if err != nil || len(left) > 0 {
			t.Errorf("left: %q, error %v", left, err)
		}
	}
}

func TestAnOrdinaryUserMakesARun(t *testing.T) {
	need.Full(t)
	cmd, home := asNobody(t, "run", "--time", "6500ms")
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	if e2e.CheckKept(t, cmd.ProcessState.ExitCode(), string(out), ""); !strings.Contains(string(out), "in a user namespace") {
		t.Errorf("%s", out)
	}
	nothingOf(t, home)
	reports, err := filepath.Glob(filepath.Join(home, "store/register/*/report.html"))
	if err != nil || len(reports) != 1 {
		t.Errorf("reports %v, error %v", reports, err)
	}
}

func TestAnOrdinaryUsersRunEndsCleanly(t *testing.T) {
	for signal, exit := range map[syscall.Signal]int{syscall.SIGINT: e2e.ExitUnknown, syscall.SIGKILL: -1} {
		t.Run(signal.String(), func(t *testing.T) {
			cmd, home := asNobody(t, "run", "--time", "60s")
			out := &e2e.Trigger{On: "main ", Then: func() { _ = cmd.Process.Signal(signal) }}
			cmd.Stdout, cmd.Stderr = out, out
			err := cmd.Run()
			if cmd.ProcessState.ExitCode() != exit {
				t.Errorf("%v, exit %d, want %d\n%s", err, cmd.ProcessState.ExitCode(), exit, out)
			}
			nothingOf(t, home)
		})
	}
}
