// Package disks implements the disk faults: I/O errors, full or slow disks, damaged files, and
// power failures. They act through the file system in package lossyfs. Start with Disks, then read
// Power, Error and BitFlip.
package disks

import (
	"errors"
	"fmt"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// Disks is an optional interface of a Cluster whose nodes keep their data on lossy disks.
type Disks interface {
	// Disk returns the file system under a node's data directory, or nil if there is none.
	Disk(node string) *lossyfs.FS
}

// RemoteDisks is like Disks, for nodes on remote machines.
type RemoteDisks interface {
	// RemoteDisk returns the file system under a node's data directory, or false if there is none.
	RemoteDisk(node string) (remote.Ref[*lossyfs.FS], bool)
}

// needsDisk is what kinds that act on a lossy disk need.
const needsDisk = "a lossy disk (--disk ext4, xfs, btrfs or strict), /dev/fuse and permission to mount"

// fitsDisk returns an error if the run uses the machine's own disk.
func fitsDisk(s fault.Setting) error {
	if s.OwnDisk {
		return errors.New("it needs a lossy disk, but --disk selects the machine's own")
	}
	return nil
}

// diskOf is the lossy disk of a node.
func diskOf(c fault.Cluster, node string) (disk remote.Ref[*lossyfs.FS], err error) {
	if d, ok := c.(Disks); ok && d.Disk(node) != nil {
		return remote.Here(d.Disk(node)), nil
	}
	if d, ok := c.(RemoteDisks); ok {
		// The reference is zero if the run failed before the disk was mounted.
		if disk, ok := d.RemoteDisk(node); ok && (disk.Machine() != nil || disk.Value() != nil) {
			return disk, nil
		}
	}
	return disk, fmt.Errorf("the data of %s is not on a lossy disk", node)
}

// serves reports whether programs can use a disk. Unless it is simulated, it asks the kernel.
func serves(disk *lossyfs.FS) bool {
	if disk.Intercepted() {
		return disk.Mounted()
	}
	return isMounted(disk.Mountpoint())
}

// checkMounted returns an error unless programs can use a disk.
var checkMounted = remote.NewAction("disk.check", func(disk *lossyfs.FS) error {
	if !serves(disk) {
		return fmt.Errorf("nothing is mounted on %s", disk.Mountpoint())
	}
	return nil
})

// ableDisk looks for the mount under each node's data.
func ableDisk(c fault.Cluster) error {
	for _, node := range c.Nodes() {
		fs, err := diskOf(c, node)
		if err != nil {
			return fmt.Errorf("%w; use --disk ext4, xfs, btrfs or strict", err)
		}
		if err := checkMounted.Do(fs); err != nil {
			return fmt.Errorf("%w (the data directory of %s)", err, node)
		}
	}
	if len(c.Nodes()) == 0 {
		return errors.New("the cluster has no nodes")
	}
	return nil
}
