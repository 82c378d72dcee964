//go:build linux

package docker

import (
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

// TestMountsThatContainersSee mounts two folders, of which one propagates what is mounted in it.
func TestMountsThatContainersSee(t *testing.T) {
	need.Root(t, "mounting")
	dir := need.Disk(t, 1<<16)
	for flag, shared := range map[uintptr]bool{unix.MS_PRIVATE: false, unix.MS_SHARED: true} {
		must(t, unix.Mount("", dir, "", flag, ""))
		if err := sharesMounts(filepath.Join(dir, "data")); (err == nil) != shared {
			t.Errorf("shared %t: %v", shared, err)
		}
	}
}
