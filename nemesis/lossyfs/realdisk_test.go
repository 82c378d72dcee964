//go:build linux

package lossyfs

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/need"
)

// A realDisk is a real file system in an image file, with its default options. A copy of the image
// is the disk after a power failure.
type realDisk struct {
	t                 *testing.T
	kind              Model
	image, mountpoint string
}

// No test may run on the main thread, whose mount namespace /proc/self shows.
func init() { runtime.LockOSThread() }

// newRealDisk makes a file system. It moves the test to a mount namespace of its own, which ends
// with the test's thread, so that no mount outlives even a test that is killed.
func newRealDisk(t *testing.T, kind Model) realDisk {
	mkfs, work := need.Program(t, "mkfs."+string(kind)), t.TempDir()
	runtime.LockOSThread()
	need.Machine(t, os.NewSyscallError("unshare", unix.Unshare(unix.CLONE_NEWNS)))
	need.Machine(t, os.NewSyscallError("mount", unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, "")))
	d := realDisk{t, kind, filepath.Join(work, "disk"), filepath.Join(work, "mnt")}
	mkdir(t, d.mountpoint)
	size, flags := "128M", []string{"-q", d.image}
	switch kind {
	case Ext4: // the blocks of a larger disk, and no work in the background
		size, flags = "32M", append(flags, "-b", "4096", "-E", "lazy_itable_init=0")
	case XFS:
		size = "300M" // the least that mkfs allows
	}
	shell(t, "truncate", "-s", size, d.image)
	shell(t, mkfs, flags...)
	t.Cleanup(func() { unix.Unmount(d.mountpoint, unix.MNT_DETACH) })
	return d
}

func (d realDisk) mount(image string) {
	out, err := exec.CommandContext(d.t.Context(), "mount", "-o", "loop", image, d.mountpoint).CombinedOutput()
	if err == nil {
		return
	}
	if image != d.image {
		d.t.Fatalf("mount the disk after a crash: %s", out)
	}
	if known, _ := os.ReadFile("/proc/filesystems"); !strings.Contains(string(known), "\t"+string(d.kind)+"\n") {
		need.Kernel(d.t, fmt.Errorf("this kernel has no %s", d.kind))
	}
	need.Machine(d.t, fmt.Errorf("mount a file as a disk: %s", out))
}

// crash plays each scene after a synced setup, and returns its files after a power failure.
func (d realDisk) crash(setup string, scenes []string) map[string]string {
	t := d.t
	copied := func(i int) string { return fmt.Sprint(d.image, i) }
	d.mount(d.image)
	device, err := exec.CommandContext(t.Context(), "findmnt", "-no", "SOURCE", d.mountpoint).Output()
	if err != nil {
		t.Fatal(err)
	}
	for i, scene := range scenes {
		dir := filepath.Join(d.mountpoint, strconv.Itoa(i))
		mkdir(t, dir)
		endSetup := play(t, dir, setup)
		if err := syncfs(d.mountpoint); err != nil {
			t.Fatal(err)
		}
		endSetup()
		end := play(t, dir, scene)
		d.copyTo(copied(i), strings.TrimSpace(string(device)))
		end()
	}
	shell(t, "umount", d.mountpoint)
	left := make(map[string]string)
	for i, scene := range scenes {
		d.mount(copied(i))
		left[scene] = tree(t, filepath.Join(d.mountpoint, strconv.Itoa(i)))
		shell(t, "umount", d.mountpoint)
		os.Remove(copied(i))
	}
	return left
}

// copyTo copies the image as it is at one instant. A copy that overlaps a write is repeated.
func (d realDisk) copyTo(path, device string) {
	for {
		before, idle := writes(d.t, device)
		shell(d.t, "cp", "--sparse=always", d.image, path)
		if after, still := writes(d.t, device); idle && still && after == before {
			return
		}
	}
}

// writes returns the counts of the requests that have changed a device, and whether none is in
// progress.
func writes(t *testing.T, device string) (counts string, idle bool) {
	const written, inFlight, discarded = 4, 8, 11 // fields of the block device's statistics
	b, err := os.ReadFile(filepath.Join("/sys/block", filepath.Base(device), "stat"))
	need.Machine(t, err)
	fields := strings.Fields(string(b))
	return fields[written] + " " + fields[discarded], fields[inFlight] == "0"
}

// flush writes back a part of a file, as the kernel does by itself. It commits no journal.
func flush(f *os.File, off, length int64) error {
	const andWait = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	if err := unix.SyncFileRange(int(f.Fd()), off, length, andWait); err != nil {
		return err
	}
	// btrfs records the new blocks a little later. A direct read waits for that.
	direct, err := os.OpenFile(f.Name(), os.O_RDONLY|unix.O_DIRECT, 0)
	if err != nil {
		return err
	}
	defer direct.Close()
	aligned, err := unix.Mmap(-1, 0, pageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return err
	}
	_, err = unix.Pread(int(direct.Fd()), aligned, off)
	return errors.Join(err, unix.Munmap(aligned))
}

// commit commits the journal or transaction of a directory's file system, as that does by itself
// every few seconds. It writes back no file's data.
func commit(dir string) error {
	const startSync, waitSync = 0x80089418, 0x40089416 // BTRFS_IOC_START_SYNC, BTRFS_IOC_WAIT_SYNC
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	var transaction uint64
	for _, request := range []uintptr{startSync, waitSync} {
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), request, uintptr(unsafe.Pointer(&transaction))); errno == unix.ENOTTY {
			return errors.Join(f.Chmod(0o755), f.Sync())
		} else if errno != 0 {
			return errno
		}
	}
	return nil
}
