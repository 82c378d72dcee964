//go:build linux

package lossyfs

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

const (
	fsType   = "fuse.lossyfs"
	maxWrite = 1 << 20 // max bytes in one request, the default of Linux

	// answerTime is how long Sweep waits for an answer from a mount.
	answerTime = time.Second
)

// mount mounts the volume and begins to serve it. It does not use the library's own function, which
// leaves /dev/fuse open in every program that starts later. Then calls on the mount of a dead
// harness would hang instead of failing.
func (v *volume) mount(p *points) error {
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open /dev/fuse: %w (`rift doctor` says how to get it)", err)
	}
	data := fmt.Sprintf("fd=%d,rootmode=%o,user_id=%d,group_id=%d,max_read=%d,allow_other,default_permissions",
		fd, unix.S_IFDIR, os.Geteuid(), os.Getegid(), maxWrite)
	if err := unix.Mount(v.options.Tag, v.options.Mountpoint, fsType, unix.MS_NOSUID|unix.MS_NODEV, data); err != nil {
		return errors.Join(err, unix.Close(fd))
	}
	v.server, err = fuse.NewServer(&watched{volume: v, points: p}, fmt.Sprintf("/dev/fd/%d", fd), &fuse.MountOptions{
		MaxWrite:      maxWrite,
		MaxBackground: 64,
		// Only this mount changes the files, so the kernel need not drop its cache when a file's
		// time changes.
		ExplicitDataCacheControl: true,
		DisableReadDirPlus:       true,
		DisableXAttrs:            true,
		Logger:                   log.New(library{v}, "", 0),
	})
	if err != nil {
		return errors.Join(err, unmount(v.options.Mountpoint))
	}
	v.running.Go(v.server.Serve)
	if v.options.DurableAfter > 0 {
		v.running.Go(v.writeBack)
	}
	if err := refusePolls(v.options.Mountpoint); err != nil {
		return errors.Join(err, v.abort())
	}
	return nil
}

// library receives the log of the FUSE library.
type library struct{ *volume }

// Write logs one message. After abort, it ignores messages, since the connection is expected to
// break.
func (v library) Write(text []byte) (int, error) {
	select {
	case <-v.gone:
	default:
		v.options.Log.Warn("serve a lossy file system", "mountpoint", v.options.Mountpoint, "library", strings.TrimSpace(string(text)))
	}
	return len(text), nil
}

// refusePolls tells the kernel that the file system does not support poll(2). The kernel asks once,
// and remembers the answer. Otherwise this process could deadlock when it opens a file on its own
// mount: Go's os package polls each file that it opens, which blocks the threads that must answer.
// The library reserves this file name for the purpose.
func refusePolls(mountpoint string) error {
	fd, err := unix.Open(filepath.Join(mountpoint, ".go-fuse-epoll-hack"), unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("ask for the first file: %w", err)
	}
	_, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
	return errors.Join(err, unix.Close(fd))
}

// abort ends the mount in all namespaces, even if programs use it. Pending calls fail, and no call
// reaches the volume any more.
func (v *volume) abort() error {
	v.end.Do(func() { close(v.gone) })
	if v.direct != nil {
		return nil
	}
	if err := unmount(v.options.Mountpoint); err != nil {
		return fmt.Errorf("abort the mount: %w", err)
	}
	v.running.Wait()
	return nil
}

// unmount ends the connection of a FUSE mount, and detaches the mount. Without force, a container
// with the mount in its own namespace would keep it alive.
func unmount(path string) error {
	return unix.Unmount(path, unix.MNT_FORCE|unix.MNT_DETACH|unix.UMOUNT_NOFOLLOW)
}

// syncfs makes the kernel write back its cached changes of the file system at path.
func syncfs(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("write back mapped pages: %w", err)
	}
	defer dir.Close()
	if err := unix.Syncfs(int(dir.Fd())); err != nil {
		return fmt.Errorf("write back mapped pages: %w", err)
	}
	return nil
}

// Sweep detaches dead mounts whose tag begins with prefix, and returns their paths. A mount is dead
// if the process that served it has ended. If a mount does not answer within a second, it stays,
// and Sweep returns an error. Call Sweep before a container starts, since Docker fails on dead
// mounts.
func Sweep(prefix string) ([]string, error) {
	table, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return nil, fmt.Errorf("sweep lossy file systems: %w", err)
	}
	var swept []string
	var errs []error
	for _, m := range parseMounts(string(table)) {
		if m.fsType != fsType || !strings.HasPrefix(m.source, prefix) {
			continue
		}
		dead, err := isDead(m.path)
		if dead {
			err = unmount(m.path)
		}
		if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOENT) {
			continue // another sweep was faster
		}
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("sweep lossy file system %s (%s): %w", m.path, m.source, err))
		case dead:
			swept = append(swept, m.path)
		}
	}
	return swept, errors.Join(errs...)
}

// isDead reports whether the process that served the FUSE mount at path has ended.
func isDead(path string) (bool, error) {
	answer := make(chan error, 1)
	go func() {
		var st unix.Statfs_t
		answer <- unix.Statfs(path, &st)
	}()
	select {
	case err := <-answer:
		return errors.Is(err, unix.ENOTCONN), nil
	case <-time.After(answerTime):
		return false, fmt.Errorf("no response within %v; is its harness stopped?", answerTime)
	}
}

// mounted is one line of the table of mounts.
type mounted struct{ path, fsType, source string }

// parseMounts parses a table in the format of /proc/PID/mountinfo (see proc_pid_mountinfo(5)). It
// skips other lines.
func parseMounts(table string) []mounted {
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)
	var all []mounted
	for line := range strings.Lines(table) {
		before, after, ok := strings.Cut(line, " - ")
		left, right := strings.Fields(before), strings.Fields(after)
		if !ok || len(left) < 6 || len(right) < 2 {
			continue
		}
		all = append(all, mounted{unescape.Replace(left[4]), right[0], unescape.Replace(right[1])})
	}
	return all
}
