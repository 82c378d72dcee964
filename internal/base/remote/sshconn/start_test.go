//go:build linux

package sshconn

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

// Hardened machines mount their temporary directories with noexec.
func TestStartAvoidsNoexec(t *testing.T) {
	need.Root(t, "mounting")
	runtime.LockOSThread() // the thread ends with the test, and its mounts with it
	need.Machine(t, unix.Unshare(unix.CLONE_NEWNS))
	need.Machine(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	mount := func(dir string, flags uintptr) {
		t.Helper()
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		need.Machine(t, unix.Mount("tmpfs", dir, "tmpfs", flags, ""))
	}
	const home = "/tmp/home"
	mount("/var/tmp", unix.MS_NOEXEC)
	mount("/tmp", unix.MS_NOEXEC)
	for _, c := range []struct {
		homeFlags uintptr
		want      string
	}{
		{0, "running " + home + "/rift-agent."},
		{unix.MS_NOEXEC, "install this build of rift in the PATH"},
	} {
		mount(home, c.homeFlags)
		const program = "#!/bin/sh\necho running $0\n"
		login := exec.Command("/bin/sh", "-c", startCommand())
		login.Env = []string{"PATH=/usr/bin:/bin", "HOME=" + home}
		login.Stdin = strings.NewReader(fmt.Sprintln(len(program)) + program)
		if out, err := login.CombinedOutput(); !strings.Contains(string(out), c.want) {
			t.Errorf("got %q (%v), want %q in it", out, err, c.want)
		}
		for dir, want := range map[string]int{"/var/tmp": 0, "/tmp": 1, home: 0} {
			if left, err := os.ReadDir(dir); err != nil || len(left) != want {
				t.Errorf("%s has %v (%v), want %d entries", dir, left, err, want)
			}
		}
	}
}
