// Package disks has the faults on the disks under the nodes' data: errors, a full or a slow disk,
// damaged files, and the loss of power. They act through the file system of package lossyfs. Start
// with Disks, then read Power, Error and BitFlip.
package disks

import (
	"errors"
	"fmt"

	"rift/internal/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// Disks is a cluster whose nodes' data lies on file systems that can be made to fail. It is an
// optional interface of a Cluster.
type Disks interface {
	// Disk is the file system under a node's data directory; nil if the run has none there.
	Disk(node string) *lossyfs.FS
}

// RemoteDisks is Disks for nodes on other machines.
type RemoteDisks interface {
	// RemoteDisk is the file system under a node's data directory; false if the run has none there.
	RemoteDisk(node string) (remote.Ref[*lossyfs.FS], bool)
}

// needsDisk is what kinds that act on a lossy disk need.
const needsDisk = "a lossy disk under the nodes' data (--disk ext4, xfs, btrfs or strict), /dev/fuse and the right to mount"

// fitsDisk refuses a run that wants the machine's own disk.
func fitsDisk(s fault.Setting) error {
	if s.OwnDisk {
		return errors.New("it needs a lossy disk under the nodes' data, not the machine's own (--disk)")
	}
	return nil
}

// diskOf is the lossy disk of a node.
func diskOf(c fault.Cluster, node string) (disk remote.Ref[*lossyfs.FS], err error) {
	if d, ok := c.(Disks); ok && d.Disk(node) != nil {
		return remote.Here(d.Disk(node)), nil
	}
	if d, ok := c.(RemoteDisks); ok {
		if disk, ok := d.RemoteDisk(node); ok {
			return disk, nil
		}
	}
	return disk, fmt.Errorf("the data of %s lies on no lossy disk", node)
}

// checkMounted asks the kernel whether a disk is mounted.
var checkMounted = remote.NewAction("disk.check", func(disk *lossyfs.FS) error {
	if !isMounted(disk.Mountpoint()) {
		return fmt.Errorf("nothing is mounted on %s", disk.Mountpoint())
	}
	return nil
})

// ableDisk looks for the mount under each node's data.
func ableDisk(c fault.Cluster) error {
	for _, node := range c.Nodes() {
		fs, err := diskOf(c, node)
		if err != nil {
			return fmt.Errorf("%w; give the run one: --disk ext4, xfs, btrfs or strict", err)
		}
		if err := checkMounted.Do(fs); err != nil {
			return fmt.Errorf("%w, the data of %s", err, node)
		}
	}
	if len(c.Nodes()) == 0 {
		return errors.New("the cluster has no nodes")
	}
	return nil
}
