package disks

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/proc"
)

// writtenElsewhere lists the files that the node with this first process writes outside of lossy
// disks, as far as /proc shows them. A power failure does not touch those.
var writtenElsewhere = remote.NewFunc("disk.elsewhere", func(_ context.Context, first int) ([]string, error) {
	family, err := proc.Family(first)
	if err != nil {
		return nil, err
	}
	mounts, _ := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", first)) // the process may have exited
	since := time.Now().Add(-recently)
	var paths []string
	for _, pid := range family {
		paths = append(paths, openForWriting(pid, string(mounts), since)...)
	}
	paths = append(paths, changedInContainer(string(mounts), since)...)
	slices.Sort(paths)
	return slices.DeleteFunc(slices.Compact(paths), noData.MatchString), nil
})

// recently is how long ago a file that is in use may have been written last.
const recently = 5 * time.Second

// noData matches the files that hold no data of a store.
var noData = regexp.MustCompile(`^/(?:proc|sys|memfd:|var/log|rift-assertions)|^/dev/[^s]|` +
	`/assertions/|\.assertions/|\.(?:pid|lock|pyc)$|/hsperfdata_| \(deleted\)$`)

// openForWriting returns the regular files that a process has open for writing, and has changed
// since a time. It leaves out its standard streams, and files on lossy disks, which it must not
// touch: they may be stalled.
func openForWriting(pid int, mounts string, since time.Time) (paths []string) {
	dir := fmt.Sprintf("/proc/%d/", pid)
	fds, _ := os.ReadDir(dir + "fd")
	stdout, _ := os.Readlink(dir + "fd/1")
	stderr, _ := os.Readlink(dir + "fd/2")
	for _, fd := range fds {
		path, err := os.Readlink(dir + "fd/" + fd.Name())
		if err != nil || !filepath.IsAbs(path) || path == stdout || path == stderr {
			continue
		}
		info, _ := os.ReadFile(dir + "fdinfo/" + fd.Name())
		m := fdInfo.FindSubmatch(info)
		if m == nil || isLossy(mounts, string(m[2])) {
			continue
		}
		if flags, _ := strconv.ParseInt(string(m[1]), 8, 0); int(flags)&(os.O_WRONLY|os.O_RDWR) == 0 {
			continue
		}
		if file, err := os.Stat(dir + "fd/" + fd.Name()); err == nil && changed(file, since) {
			paths = append(paths, path)
		}
	}
	return paths
}

var fdInfo = regexp.MustCompile(`flags:\s+(\d+)\s+mnt_id:\s+(\d+)`)

// isLossy reports whether the mount with this ID is a lossy disk, or is not in the table any more.
func isLossy(mounts, id string) bool {
	for line := range strings.Lines(mounts) {
		if strings.HasPrefix(line, id+" ") {
			return strings.Contains(line, " - fuse.lossyfs ")
		}
	}
	return true
}

func changed(file fs.FileInfo, since time.Time) bool {
	return file.Mode().IsRegular() && file.Size() > 0 && file.ModTime().After(since)
}

// upperLayer matches the mount of a container's root, and the directory that has its changes.
var upperLayer = regexp.MustCompile(`(?m)^\S+ \S+ \S+ / / .* - overlay .*\bupperdir=([^,\s]+)`)

// changedInContainer returns the files of a container's own file system that have changed since a
// time. That finds files that a store closes after each write.
func changedInContainer(mounts string, since time.Time) (paths []string) {
	m := upperLayer.FindStringSubmatch(mounts)
	own, _ := os.ReadFile("/proc/self/mountinfo")
	if m == nil || strings.HasSuffix(upperLayer.FindString(string(own)), "="+m[1]) {
		return nil // it is no container, or the one that Rift itself runs in
	}
	budget := 2000 // entries
	_ = filepath.WalkDir(m[1], func(path string, e fs.DirEntry, err error) error {
		if budget--; err != nil || budget < 0 {
			return fs.SkipAll
		}
		if file, err := e.Info(); err == nil && changed(file, since) {
			paths = append(paths, strings.TrimPrefix(path, m[1]))
		}
		return nil
	})
	return paths
}

// WritesElsewhere reports whether a running node is known to write files outside of a lossy disk.
func WritesElsewhere(ctx context.Context, c fault.Cluster, h fault.Host) bool {
	if s, ok := c.(simulated); ok {
		return len(slices.DeleteFunc(s.WrittenElsewhere(h.Node, fault.MaxTime), noData.MatchString)) > 0
	}
	paths, _ := writtenElsewhere.Call(ctx, h.Machine, h.PID) // it may have exited
	return len(paths) > 0
}
