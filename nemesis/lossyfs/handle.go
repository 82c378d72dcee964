//go:build linux

package lossyfs

// Linux reports a failed sync once to each open file that existed at the time; see fsync(2). So a
// node has a handle for each of its open files. The volume is locked in all methods here.

// newHandle returns the handle of a file that has just been opened. It is never 0.
func (n *node) newHandle() uint64 {
	if n.unreported == nil {
		n.unreported = make(map[uint64]bool)
	}
	n.lastHandle++
	n.unreported[n.lastHandle] = false
	return n.lastHandle
}

// syncFailed records a sync that has failed, and has reported that to one handle.
func (n *node) syncFailed(reported uint64) {
	n.volume.disk.SyncFailed(n.inode())
	n.failures++
	for handle := range n.unreported {
		n.unreported[handle] = handle != reported
	}
}

// takeFailure reports whether a sync has failed since the last one through this handle.
func (n *node) takeFailure(handle uint64) bool {
	if !n.unreported[handle] {
		return false
	}
	n.unreported[handle] = false
	return true
}
