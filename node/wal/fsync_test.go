package wal

import (
	"strings"
	"testing"

	"rift/harness/need"
	"rift/nemesis/lossyfs"
)

// After a failed fsync, the page cache has data that no later fsync writes. A log that is opened
// again reads them, and must make them durable before it appends.
func TestPowerFailsAfterARestartFromAFailedFsync(t *testing.T) {
	need.FUSE(t)
	dir := t.TempDir()
	disk, err := lossyfs.Mount(lossyfs.Options{Backing: t.TempDir(), Mountpoint: dir})
	must(t, err)
	defer disk.Close()
	l, err := Open(dir, Options{})
	must(t, err)
	fault, err := disk.Arm(lossyfs.Faults{Path: "*" + suffix, FsyncError: lossyfs.Chance{Share: 1}})
	must(t, err)
	if l.StoreLog(entry(1, 1, strings.Repeat("several pages", 1000))) == nil {
		t.Fatal("the fsync did not fail")
	}
	fault.Disarm()

	l = reopen(t, l)
	must(t, l.StoreLog(entry(2, 1, "acknowledged")))
	want := contents(t, l)
	must(t, l.Close())
	_, err = disk.PowerFail(lossyfs.All, nil)
	must(t, err)
	must(t, disk.Remount())

	l = open(t, dir)
	defer l.Close()
	if got := contents(t, l); len(got.entries) != 2 || !got.equal(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
