package resources

import (
	"os/exec"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/need"
	"rift/nemesis/internal/faulttest"
)

func TestTheFilesOfAnotherUsersProcessAreLimited(t *testing.T) {
	need.Root(t, "starting a process of another user")
	sleeper := exec.CommandContext(t.Context(), "sleep", "600")
	sleeper.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 4321, Gid: 4322}}
	faulttest.Check(t, sleeper.Start())
	t.Cleanup(func() { _ = sleeper.Wait() }) // the test's end kills it
	var limit unix.Rlimit
	faulttest.Await(t, "the limit can be read", func() bool { return prlimit(sleeper.Process.Pid, nil, &limit) == nil })
	limit.Cur = 17
	faulttest.Check(t, prlimit(sleeper.Process.Pid, &limit, nil))
	faulttest.Check(t, prlimit(sleeper.Process.Pid, nil, &limit))
	if limit.Cur != 17 || unix.Getuid() != 0 {
		t.Errorf("the limit is %d, and this process has the user %d", limit.Cur, unix.Getuid())
	}
}
