//go:build linux

package lossyfs

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/base/inode"
	"rift/internal/diskmodel"
)

// keep links a file into the directory of removed files before it loses a name, if a power failure
// may bring it back. A directory needs no link: its descriptor has its mode and owner, and its
// names were saved when they were removed. The volume is locked.
func (v *volume) keep(n *node) error {
	if n.Dir || !n.Referenced() || n.aside {
		return nil
	}
	if err := link(n, int(v.aside.Fd()), n.asideName()); err != nil {
		return err
	}
	n.aside = true
	return nil
}

// pendingNames returns the entries whose live node is not the durable one, sorted by path, and the
// paths of nodes that would come back.
func (v *volume) pendingNames() (all []diskmodel.PendingName, where map[*node]string) {
	for changed := range v.disk.Changed() {
		dir := ownerOf(changed)
		path := v.path(dir)
		for name, target := range dir.Saved() {
			n := diskmodel.PendingName{Dir: dir.ino, Name: name, Path: filepath.Join(path, name), Spared: v.disk.Spares(dir.entry(name))}
			if st := new(unix.Stat_t); inode.Fstatat(dir.fd, name, st, unix.AT_SYMLINK_NOFOLLOW) == nil {
				n.Live = st.Ino
			}
			if target != nil {
				n.Durable = ownerOf(target).ino
			}
			if n.Live != n.Durable {
				all = append(all, n)
			}
		}
	}
	slices.SortFunc(all, func(a, b diskmodel.PendingName) int { return strings.Compare(a.Path, b.Path) })
	where = make(map[*node]string)
	for _, n := range all {
		where[v.byIno[n.Durable]] = n.Path
	}
	return all, where
}

// rebuild replaces the live tree by the durable one, atomically: if the process is killed, one of
// the two is there.
func (v *volume) rebuild() error {
	tree := filepath.Join(v.aside.Name(), "tree")
	if err := v.copyDir(v.root, unix.AT_FDCWD, tree); err != nil {
		return fmt.Errorf("rebuild the durable tree: %w", err)
	}
	if err := unix.Renameat2(unix.AT_FDCWD, tree, unix.AT_FDCWD, v.options.Backing, unix.RENAME_EXCHANGE); err != nil {
		return fmt.Errorf("put the durable tree in its place: %w", err)
	}
	return nil
}

// copyDir creates a copy of a directory's durable state, from hard links. The copy gets a name in
// another directory.
func (v *volume) copyDir(dir *node, into int, name string) error {
	if err := unix.Mkdirat(into, name, 0o700); err != nil {
		return err
	}
	fd, err := unix.Openat(into, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	st := dir.stat()
	if v.direct != nil { // the simulation knows a directory's times and attributes by its number
		var made unix.Stat_t
		if err := unix.Fstat(fd, &made); err != nil {
			return err
		}
		inode.Inherit(made.Dev, made.Ino, st.Ino)
	}
	times := []unix.Timespec{st.Atim, st.Mtim}
	children, err := v.durableNames(dir)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(children)) {
		switch n := children[name]; {
		case n == nil:
			err = unix.Linkat(dir.fd, name, fd, name, 0)
		case n.mode == unix.S_IFDIR:
			err = v.copyDir(n, fd, name)
			v.settle(n)
		default:
			err = link(n, fd, name)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return errors.Join(
		unix.Fchown(fd, int(st.Uid), int(st.Gid)),
		unix.Fchmod(fd, st.Mode&0o7777),
		unix.UtimesNanoAt(into, name, times, unix.AT_SYMLINK_NOFOLLOW),
	)
}

// durableNames returns the durable names of a directory, with their nodes. The node is nil if the
// name has not changed, since the file can be found by it.
func (v *volume) durableNames(dir *node) (map[string]*node, error) {
	children := make(map[string]*node)
	for name, was := range dir.Saved() {
		if was != nil {
			children[name] = ownerOf(was)
		}
	}
	if dir.Removed() {
		return children, nil
	}
	entries, err := list(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if _, changed := dir.Saved()[e.Name]; changed || e.Name == "." || e.Name == ".." {
			continue
		}
		children[e.Name] = nil
		if e.Mode != unix.S_IFDIR && e.Mode != 0 { // 0: the backing file system does not report types
			continue
		}
		if children[e.Name], err = v.child(dir, e.Name); err != nil {
			return nil, err
		}
	}
	return children, nil
}

// list returns a directory's live entries, with "." and "..".
func list(dir *node) ([]fuse.DirEntry, error) {
	f, err := os.Open(dir.proc())
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var all []fuse.DirEntry
	buf := make([]byte, 1<<15)
	for {
		n, err := unix.Getdents(int(f.Fd()), buf)
		if n == 0 || err != nil {
			return all, err
		}
		for rest := buf[:n]; len(rest) > 0; {
			var e fuse.DirEntry
			rest = rest[e.Parse(rest):]
			all = append(all, e)
		}
	}
}

// link gives a node another name.
func link(n *node, dir int, name string) error {
	return unix.Linkat(unix.AT_FDCWD, n.proc(), dir, name, unix.AT_SYMLINK_FOLLOW)
}
