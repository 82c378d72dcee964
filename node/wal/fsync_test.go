package wal

import (
	"errors"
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
	checkSurvivesPowerFailure(t, l, disk, 2)
}

func TestTornWriteStaysRemovedAfterAFailedFsync(t *testing.T) {
	need.FUSE(t)
	dir := t.TempDir()
	disk, err := lossyfs.Mount(lossyfs.Options{Backing: t.TempDir(), Mountpoint: dir})
	must(t, err)
	defer disk.Close()
	l, err := Open(dir, Options{})
	must(t, err)
	s := l.segments[0]
	firstBlock := s.used * blockSize
	must(t, l.StoreLog(entry(1, 1, strings.Repeat("several pages", 1000))))
	_, err = s.file.WriteAt(zeros[:], firstBlock)
	must(t, errors.Join(err, s.file.Sync(), l.Close()))

	fault, err := disk.Arm(lossyfs.Faults{Path: "*" + suffix, FsyncError: lossyfs.Chance{Share: 1}})
	must(t, err)
	for range 2 {
		if _, err := Open(dir, Options{}); err == nil {
			t.Fatal("the fsync did not fail")
		}
	}
	fault.Disarm()

	l = open(t, dir)
	must(t, l.StoreLog(entry(1, 1, "acknowledged")))
	checkSurvivesPowerFailure(t, l, disk, 1)
}

// checkSurvivesPowerFailure closes a log with a number of entries, fails the power, and checks that
// the log is unchanged.
func checkSurvivesPowerFailure(t *testing.T, l *Log, disk *lossyfs.FS, entries int) {
	t.Helper()
	want := contents(t, l)
	must(t, l.Close())
	_, err := disk.PowerFail(lossyfs.All, nil)
	must(t, err)
	must(t, disk.Remount())

	l = open(t, disk.Mountpoint())
	defer l.Close()
	if got := contents(t, l); len(got.entries) != entries || !got.equal(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
