//go:build linux

package lossyfs

import (
	"math"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"rift/internal/diskmodel"
)

// GetAttr returns a node's attributes.
func (v *volume) GetAttr(_ <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.byID[in.NodeId].attributes(&out.Attr)
	out.SetTimeout(forever)
	return fuse.OK
}

// correct removes the extra link of a removed file from a status, and adds the reserved space. The
// volume is locked.
func (v *volume) correct(st *unix.Stat_t) {
	if n := v.byIno[st.Ino]; n != nil && n.aside {
		st.Nlink--
	}
	const block = 512 // the unit of st_blocks
	pages := (v.faults.reserved.size(st.Ino) + diskmodel.PageSize - 1) / diskmodel.PageSize
	st.Blocks = max(st.Blocks, pages*(diskmodel.PageSize/block))
}

// attributes returns the node's attributes as programs should see them. The volume is locked.
func (n *node) attributes(out *fuse.Attr) {
	st := n.stat()
	n.volume.correct(&st)
	*out = fuse.Attr{
		Ino: st.Ino, Mode: st.Mode, Nlink: uint32(st.Nlink), Rdev: uint32(st.Rdev),
		Size: uint64(st.Size), Blocks: uint64(st.Blocks), Blksize: uint32(st.Blksize),
		Owner: fuse.Owner{Uid: st.Uid, Gid: st.Gid},
		Atime: uint64(st.Atim.Sec), Atimensec: uint32(st.Atim.Nsec),
		Mtime: uint64(st.Mtim.Sec), Mtimensec: uint32(st.Mtim.Nsec),
		Ctime: uint64(st.Ctim.Sec), Ctimensec: uint32(st.Ctim.Nsec),
	}
}

// SetAttr changes a node's length, mode, owner or times.
func (v *volume) SetAttr(cancel <-chan struct{}, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	n := v.node(in.NodeId)
	if status := v.admit(callName, n, &in.InHeader, cancel); status != fuse.OK {
		return status
	}
	err := n.setAttributes(in)
	v.mu.Lock()
	defer v.mu.Unlock()
	if size, resized := in.GetSize(); resized {
		v.faults.reserved.remove(n.ino, span{int64(size), math.MaxInt64})
		v.disk.Resized(n.inode())
	}
	v.disk.AttributesChanged(n.inode())
	if err != nil {
		return fuse.ToStatus(err)
	}
	n.attributes(&out.Attr)
	out.SetTimeout(forever)
	return fuse.OK
}

func (n *node) setAttributes(in *fuse.SetAttrIn) error {
	if mode, ok := in.GetMode(); ok {
		if err := unix.Fchmodat(unix.AT_FDCWD, n.proc(), mode, 0); err != nil {
			return err
		}
	}
	uid, setUID := in.GetUID() // without a value, all bits are set, which changes nothing
	gid, setGID := in.GetGID()
	if setUID || setGID {
		if err := unix.Fchownat(n.fd, "", int(int32(uid)), int(int32(gid)), unix.AT_EMPTY_PATH); err != nil {
			return err
		}
	}
	if size, ok := in.GetSize(); ok {
		if err := n.changeMapped(int64(size), math.MaxInt64, func() error { return n.truncate(int64(size)) }); err != nil {
			return err
		}
	}
	atime, setAtime := in.GetATime()
	mtime, setMtime := in.GetMTime()
	times := []unix.Timespec{{Nsec: unix.UTIME_OMIT}, {Nsec: unix.UTIME_OMIT}}
	if setAtime {
		times[0] = unix.NsecToTimespec(atime.UnixNano())
	}
	if setMtime {
		times[1] = unix.NsecToTimespec(mtime.UnixNano())
	}
	if setAtime || setMtime {
		return unix.UtimesNanoAt(unix.AT_FDCWD, n.proc(), times, 0)
	}
	return nil
}
