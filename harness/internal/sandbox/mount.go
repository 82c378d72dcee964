//go:build linux

package sandbox

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// readOnly has the attributes of a mount through which nothing can be changed. A device could be
// written even on a read-only mount.
const readOnly = unix.MOUNT_ATTR_RDONLY | unix.MOUNT_ATTR_NODEV

// unshareMounts moves the calling thread into a copy of its mount namespace, from which no change
// propagates.
func unshareMounts() error {
	err := unix.Unshare(unix.CLONE_NEWNS)
	if err == nil {
		err = unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "")
	}
	if err != nil {
		return fmt.Errorf("create a mount namespace: %w", err)
	}
	return nil
}

// A tree is the descriptor of a bind mount, with its submounts, that is not attached yet.
type tree int

// cloneTree returns a private bind mount of a path, with further attributes.
func cloneTree(path string, attributes uint64) (tree, error) {
	fd, err := unix.OpenTree(unix.AT_FDCWD, path, unix.OPEN_TREE_CLONE|unix.OPEN_TREE_CLOEXEC|unix.AT_RECURSIVE|unix.AT_NO_AUTOMOUNT)
	if err != nil {
		return 0, fmt.Errorf("bind %s: %w", path, err)
	}
	err = unix.MountSetattr(fd, "", unix.AT_EMPTY_PATH|unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: attributes, Propagation: unix.MS_PRIVATE})
	if err != nil {
		unix.Close(fd)
		return 0, fmt.Errorf("set the attributes of a mount of %s, which needs Linux 5.12: %w", path, err)
	}
	return tree(fd), nil
}

func (t tree) attach(target string) error {
	if err := unix.MoveMount(int(t), "", unix.AT_FDCWD, target, unix.MOVE_MOUNT_F_EMPTY_PATH|unix.MOVE_MOUNT_T_SYMLINKS); err != nil {
		return fmt.Errorf("mount on %s: %w", target, err)
	}
	return nil
}

func (t tree) close() { unix.Close(int(t)) }

// bind mounts a path, with its submounts, on another.
func bind(source, target string, attributes uint64) error {
	t, err := cloneTree(source, attributes)
	if err != nil {
		return err
	}
	defer t.close()
	return t.attach(target)
}
