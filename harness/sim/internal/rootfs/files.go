//go:build linux

package rootfs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Resolve returns the real path of an existing file of the machine. No symbolic link leads out of
// its root.
func (r *Root) Resolve(path string) (string, error) {
	if _, err := r.Visit(path, false); err != nil {
		return "", err
	}
	root, err := unix.Open(r.Path, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return "", err
	}
	defer unix.Close(root)
	for {
		fd, err := unix.Openat2(root, path, &unix.OpenHow{Flags: unix.O_PATH | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT})
		if err == unix.EAGAIN { // something on this machine was renamed meanwhile
			continue
		}
		if err != nil {
			return "", &fs.PathError{Op: "find", Path: path, Err: err}
		}
		defer unix.Close(fd)
		return os.Readlink(fmt.Sprint("/proc/self/fd/", fd))
	}
}

// Make returns the real path of a file or directory of the machine. It creates an empty one if
// there is none, with its parents.
func (r *Root) Make(path string, dir bool) (string, error) {
	if real, err := r.Resolve(path); !errors.Is(err, fs.ErrNotExist) {
		return real, err
	}
	parent, err := r.Make(filepath.Dir(path), true)
	if err != nil {
		return "", err
	}
	real := filepath.Join(parent, filepath.Base(path))
	if err := unix.Unlink(real); err != nil && err != unix.ENOENT { // a dangling link
		return "", err
	}
	if dir {
		return real, os.Mkdir(real, 0o755)
	}
	return real, unix.Mknod(real, unix.S_IFREG|0o644, 0)
}

// Bind shows a real file or directory at a path of the machine. Devices in it cannot be opened.
func (r *Root) Bind(from, to string, readOnly bool) error {
	return r.bind(from, to, attributes(readOnly))
}

func attributes(readOnly bool) uint64 {
	if readOnly {
		return unix.MOUNT_ATTR_RDONLY | unix.MOUNT_ATTR_NODEV
	}
	return unix.MOUNT_ATTR_NODEV
}

func mount(from, to string, attributes uint64) error {
	if err := unix.Mount(from, to, "", unix.MS_BIND|unix.MS_REC, ""); err != nil {
		return err
	}
	return unix.MountSetattr(unix.AT_FDCWD, to, unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: attributes})
}

func (r *Root) bind(from, to string, attributes uint64) error {
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	real, err := r.Make(to, info.IsDir())
	if err == nil {
		err = mount(from, real, attributes)
	}
	if err != nil {
		return fmt.Errorf("mount %s: %w", to, err)
	}
	r.bound[to] = real
	return nil
}

// Unbind undoes the last Bind of a path, if there was one.
func (r *Root) Unbind(path string) {
	if real, ok := r.bound[path]; ok { // Resolve fails if the source has been removed
		_ = unix.Unmount(real, unix.MNT_DETACH)
		delete(r.bound, path)
	}
}

// Mounts returns the sorted paths of the directories that programs see as mounted, apart from those
// of the kernel.
func (r *Root) Mounts() []string {
	all := []string{"/", "/dev/shm"}
	for _, real := range r.bound {
		path := strings.TrimPrefix(real, r.Path)
		if info, err := os.Stat(real); err == nil && info.IsDir() && !within(private, path) {
			all = append(all, path)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Disks returns a real path on each of the machine's [Disks]. They may be on the same device.
func (r *Root) Disks() []string { return []string{r.dir, r.Path} }

// Read returns the content of one of the machine's files, or "" if it cannot be read.
func (r *Root) Read(path string) string {
	content, _ := r.ReadFile(path)
	return string(content)
}

// ReadFile is like [os.ReadFile] for one of the machine's files.
func (r *Root) ReadFile(path string) ([]byte, error) {
	_, _ = r.Visit(path, true) // then it cannot be read
	real, _ := r.Resolve(path)
	return os.ReadFile(real)
}

// Write writes one of the machine's files. If that is one of this machine's, it gets a copy.
func (r *Root) Write(path, content string, mode fs.FileMode) error {
	defer r.OwnChanges()()
	write := func(real string) error {
		return errors.Join(os.WriteFile(real, []byte(content), mode), os.Chmod(real, mode))
	}
	real, err := r.Make(path, false)
	if err != nil {
		return fmt.Errorf("create %s: %w", path, err)
	}
	if r.disown(real); unix.Access(real, unix.W_OK) == nil {
		return write(real)
	}
	r.copies++
	own := filepath.Join(r.dir, fmt.Sprint("file", r.copies))
	return cmp.Or(write(own), r.Bind(own, path, false))
}

// LookPath returns the path of a program on the machine, given its $PATH.
func (r *Root) LookPath(name, search string) (string, error) {
	if strings.Contains(name, "/") {
		return name, nil
	}
	for _, dir := range filepath.SplitList(search) {
		path := filepath.Join(dir, name)
		if real, err := r.Resolve(path); err == nil && unix.Access(real, unix.X_OK) == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s is not in $PATH (%s)", name, search)
}
