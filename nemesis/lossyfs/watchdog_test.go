//go:build linux

package lossyfs

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

// stuckChild mounts a file system, and makes a call to it that gets no answer. Then it exits if the
// third argument says so, or waits until it is killed.
func stuckChild(args []string) error {
	f, err := Mount(Options{Backing: args[0], Mountpoint: args[1]})
	if err != nil {
		return err
	}
	if _, err := f.Arm(Faults{Stall: true}); err != nil {
		return err
	}
	go os.WriteFile(f.at("file"), []byte("text"), 0o644)
	for f.Counts().Stalls == 0 {
		time.Sleep(time.Millisecond)
	}
	fmt.Println("stuck")
	if args[2] != "exit" {
		time.Sleep(time.Minute)
	}
	return nil
}

func TestProcessEndsDuringACallToItsOwnMount(t *testing.T) {
	need.FUSE(t)
	for _, how := range []string{"exit", "kill"} {
		t.Run(how, func(t *testing.T) {
			backing, mountpoint := t.TempDir(), t.TempDir()
			defer unmount(mountpoint) // also frees a child that hangs
			c := startWith(t, &syscall.SysProcAttr{Setpgid: true}, "stuck", backing, mountpoint, how)
			c.expect(t, "stuck")
			if how == "kill" {
				unix.Kill(-c.Process.Pid, unix.SIGKILL)
			}
			select {
			case <-c.done:
			case <-time.After(30 * time.Second):
				t.Fatal("the process hangs")
			}
			checkError(t, "use of the mount", os.Mkdir(filepath.Join(mountpoint, "new"), 0o755), unix.ENOTCONN)
		})
	}
}

// hasWatchdog reports whether a watchdog runs for a mount point.
func hasWatchdog(mountpoint string) bool {
	paths, _ := filepath.Glob("/proc/*/cmdline")
	return slices.ContainsFunc(paths, func(path string) bool {
		command, _ := os.ReadFile(path)
		return strings.HasPrefix(string(command), watchdogName+"\x00"+mountpoint)
	})
}

func TestWatchdogEndsWithClose(t *testing.T) {
	f := mount(t, Options{})
	failPower(t, f)
	if !hasWatchdog(f.Mountpoint()) {
		t.Fatal("no watchdog after a power failure")
	}
	if err := f.Close(); err != nil || hasWatchdog(f.Mountpoint()) {
		t.Errorf("after Close: error %v, watchdog %v", err, hasWatchdog(f.Mountpoint()))
	}
}
