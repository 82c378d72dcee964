//go:build linux && amd64

package native

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"rift/harness/need"
)

// onLinux runs a command on the real kernel, as root of new user, network and IPC namespaces.
func onLinux(t *testing.T, command ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Env, cmd.SysProcAttr = []string{"PATH=/usr/bin:/bin", "HOME=/tmp", "TZ=UTC"}, namespaces()
	cmd.SysProcAttr.Cloneflags, cmd.SysProcAttr.Pdeathsig = syscall.CLONE_NEWUSER|syscall.CLONE_NEWNET|syscall.CLONE_NEWIPC, 0
	return cmd
}

// Each script in testdata/calls prints the same on Linux and on a node with a lossy disk.
func TestCallsBehaveAsOnLinux(t *testing.T) {
	t.Parallel()
	for _, path := range must(filepath.Glob(must(filepath.Abs("testdata/calls/*.py")))) {
		name := strings.TrimSuffix(filepath.Base(path), ".py")
		if name == "common" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := scenario(t, "command", "root", python, "-SB", path, programData)
			real, err := onLinux(t, python, "-SB", path, t.TempDir(), "linux").CombinedOutput()
			if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 77 { // see lib/queues.py
				need.Kernel(t, errors.New(strings.TrimSpace(string(real))))
			}
			if err != nil || len(real) == 0 {
				t.Fatalf("on Linux: %v\n%s", err, real)
			}
			want, got := strings.Split(string(real), "\n"), strings.Split(output(t, j), "\n")
			for i := range min(len(want), len(got)) {
				if got[i] != want[i] {
					t.Errorf("%s.py\n    Linux: %s\nsimulated: %s", name, want[i], got[i])
				}
			}
			if len(got) != len(want) {
				t.Errorf("Linux printed %d lines, and the simulation these:\n%s", len(want), strings.Join(got, "\n"))
			}
		})
	}
}

// Only a machine's real root can compare these with Linux, so the answers are those of
// setresuid(2).
func TestUsers(t *testing.T) {
	t.Parallel()
	const text = `
import os
def attempt(f, *args):
    try: f(*args); return "ok"
    except OSError: return "denied"
open("/tmp/secret", "w").close(), os.chmod("/tmp/secret", 0)
def show(what): print(what, *os.getresuid(), attempt(open, "/tmp/secret"), os.access("/tmp/secret", os.R_OK), attempt(os.setgroups, [7]), flush=True)
show("root")
os.seteuid(5); show("seteuid")
os.seteuid(0); show("back")
os.setuid(5); show("setuid")
print(attempt(os.seteuid, 0), attempt(os.setgid, 9), os.getgroups(), flush=True)
os.execv("/bin/sh", ["sh", "-c", "cat /tmp/secret 2>/dev/null || id -u"])
`
	const want = "root 0 0 0 ok True ok\nseteuid 0 5 0 denied False denied\nback 0 0 0 ok True ok\nsetuid 5 5 5 denied False denied\ndenied denied [7]\n5\n"
	if got := output(t, script(t, 1, text)); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// On Linux, these depend on the file system and the user of the test, so the answers are those of
// open(2) for ext4.
func TestTheDiskChecksPermissionsAndAlignment(t *testing.T) {
	t.Parallel()
	const text = `
import errno, mmap, os, sys
def attempt(f, *args):
    try: f(*args); return "ok"
    except OSError as e: return errno.errorcode[e.errno]
os.chdir(sys.argv[1])
os.mkdir("dir"), os.close(os.open("dir/file", os.O_CREAT, 0o400)), os.chmod("dir", 0o500)
print(attempt(open, "dir/file"), attempt(open, "dir/file", "w"), attempt(open, "dir/new", "w"), attempt(os.unlink, "dir/file"))
print(attempt(os.truncate, "dir/file", 1), attempt(os.link, "dir/file", "first"))
os.chmod("dir", 0)
print(attempt(os.link, "dir/file", "second"))
os.chmod("dir", 0o700)
fd, aligned = os.open("direct", os.O_CREAT | os.O_RDWR | os.O_DIRECT), memoryview(mmap.mmap(-1, 4096))
print(*(attempt(os.pwrite, fd, aligned[:length], offset) for length, offset in [(512, 512), (100, 0), (512, 100)]))
`
	expect(t, scenario(t, "command", "nobody", python, "-S", "-c", text, programData), "ok EACCES EACCES EACCES\nEACCES ok\nEACCES\nok EINVAL EINVAL\n")
}

func TestProgramsCannotChangeThisMachinesDevices(t *testing.T) {
	t.Parallel()
	mode := must(os.Stat(os.DevNull)).Mode().Perm() // so that nothing is harmed if the test fails
	j := script(t, 1, `
import errno, os, sys
for target in "/dev/null", "/dev/zero", "/dev/urandom", "/proc/self/fd/0", 0, 1:
    try: os.chmod(target, int(sys.argv[1])); print("changed")
    except OSError as e: print(errno.errorcode[e.errno])
open("/dev/null", "w").write("x")
`)
	j.Harness = append(j.Harness, strconv.Itoa(int(mode)))
	if got := strings.Fields(output(t, j)); !slices.Equal(got, slices.Repeat([]string{"EROFS"}, 6)) {
		t.Errorf("got %q", got)
	}
}

func TestRootCanSimulateInAnotherUsersHome(t *testing.T) {
	t.Parallel()
	need.Root(t, "a directory of another user")
	const other = 1001
	home := t.TempDir()
	file := filepath.Join(home, "store")
	err := errors.Join(os.WriteFile(file, []byte("readable"), 0o640), os.Chmod(home, 0o750))
	need.Kernel(t, errors.Join(err, os.Chown(file, other, other), os.Chown(home, other, other)))
	j := script(t, 1, `print(open("/rift/home/store").read(), open("/rift/bound").read())`)
	j.Binds = []Bind{{From: home, To: "/rift/home"}, {From: file, To: "/rift/bound"}}
	expect(t, j, "readable readable\n")
}
