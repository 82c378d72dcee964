//go:build linux

package disks

import (
	"fmt"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

func TestMountIsSeenWithoutAskingItsServer(t *testing.T) {
	need.FUSE(t)
	dir := t.TempDir()
	if isMounted(dir) {
		t.Fatal("an empty folder counts as a mount")
	}
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	err = unix.Mount("test", dir, "fuse", 0, fmt.Sprintf("fd=%d,rootmode=%o,user_id=0,group_id=0", fd, unix.S_IFDIR))
	unix.Close(fd) // any request now fails
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Unmount(dir, unix.MNT_DETACH)
	if !isMounted(dir) {
		t.Error("the mount was not seen")
	}
}
