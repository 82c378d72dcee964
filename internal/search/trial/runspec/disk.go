package runspec

import (
	"cmp"
	"slices"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/usage"
	"rift/nemesis"
)

// The values of --disk, besides the lossy disk models.
const (
	AutoDisk = "auto" // a lossy disk if a planned fault needs one
	HostDisk = "host" // the host's file system
)

// DefaultDisk is the lossy disk model that AutoDisk selects.
const DefaultDisk = "ext4"

// setDisk validates the disk options, resolves AutoDisk for the planned faults, and records the
// result in t.
func (o Options) setDisk(t *history.Test, plan []history.PlannedFault) error {
	disk := cmp.Or(o.Disk, AutoDisk)
	if err := usage.OneOf("--disk", disk, slices.Concat([]string{AutoDisk, HostDisk}, harness.DiskModels)); err != nil {
		return err
	}
	if disk == AutoDisk {
		disk = HostDisk
		if nemesis.NeedsDisk(plan) {
			disk = DefaultDisk
		}
	}
	switch {
	case o.DurableAfter < 0:
		return usage.Errorf("invalid --durable-after %s: must be positive, or 0 for never", o.DurableAfter)
	case disk == HostDisk && o.DurableAfter > 0 && o.Fixed.DurableAfter: // a soak may pick it before it shortens a plan
		return usage.Errorf("--durable-after %s needs a lossy disk: add --disk ext4, xfs, btrfs or strict", o.DurableAfter)
	}
	if disk != HostDisk {
		t.Disk, t.DurableAfter = disk, history.Duration(o.DurableAfter)
	}
	return nil
}
