//go:build linux

package lossyfs

import (
	"fmt"
	"path/filepath"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"
)

// unnamedFile stands for the name of a file from O_TMPFILE, until that gets one.
const unnamedFile = "(unnamed)"

// OpenUnnamed opens a file that the caller has created in a directory with O_TMPFILE, given its
// descriptor. The caller must close the result.
func (c Caller) OpenUnnamed(dir string, fd int) (File, error) {
	v := c.FS.volume
	own, err := unix.Open(fmt.Sprint("/proc/self/fd/", fd), unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return File{}, err
	}
	n, err := v.adopt(own)
	if err != nil {
		return File{}, err
	}
	n.unnamed = filepath.Join(dir, unnamedFile)
	var out fuse.OpenOut
	status := v.direct.Open(c.Killed, &fuse.OpenIn{InHeader: requestFor(n)}, &out)
	return File{n, out.Fh}, errno(status)
}

// LinkOpen gives an open file a name, which may be its first. link must create that name in the
// backing directory, since only the mount on which the file was opened can do so.
func (c Caller) LinkOpen(f File, name string, link func() error) error {
	return c.at(filepath.Dir(name), func(w *watched, h fuse.InHeader) fuse.Status {
		dir, base := w.node(h.NodeId), filepath.Base(name)
		return w.pass(newCall(CallLink, c.Killed, &h, base), w.renaming(func() fuse.Status {
			if status := w.admit(callName, dir, &h, c.Killed); status != fuse.OK {
				return status
			}
			w.disk.Save(dir.entry(base), nil)
			if err := link(); err != nil {
				return fuse.ToStatus(err)
			}
			return fuse.ToStatus(f.node.gain(dir, base))
		}))
	})
}

// gain records that an open file has got a name in a directory.
func (n *node) gain(dir *node, name string) error {
	v := n.volume
	if n.linked = filepath.Join(v.path(dir), name); n.unnamed == "" {
		v.disk.Linked(n.inode(), dir.entry(name))
		return nil
	}
	v.disk.Created(n.inode(), dir.entry(name))
	named, err := unix.Openat(dir.fd, name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err == nil { // its path comes from its descriptor
		err, n.fd, n.unnamed, n.lookups = unix.Close(n.fd), named, "", 1
	}
	return err
}
