package disks

import (
	"math/rand/v2"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// Full is the fault that leaves no space on disks.
var Full = fault.Kind{
	Name:      "disk-full",
	Doc:       "Fills nodes' disks: every write, or a share of them, fails with ENOSPC. A node may exit or stop serving in response; it is then restarted.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.DiskErrors,
	Simulated: true,
	Effects:   []history.Effect{history.EffectDiskError},
	How: "the lossy disk returns ENOSPC for writes and for new files and directories; " +
		"writes to space reserved with fallocate succeed, and are short if they need more",
	Needs: needsDisk,
	Proof: "the disk counts the node's calls that it rejected",
	Disk:  true,
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		if r.IntN(2) == 0 {
			p.Args = map[string]string{fault.ArgShare: fault.Shares{Min: 0.05, Max: 0.5}.Draw(r)}
		}
		return p
	},
	New:  newDiskFull,
	Fits: fitsDisk,
	Able: ableDisk,
}

func newDiskFull(p history.PlannedFault) (fault.Fault, error) {
	share := 1.0
	if _, given := p.Args[fault.ArgShare]; given {
		var err error
		if share, err = (fault.Shares{Min: 0.001, Max: 1}).Parse(p, fault.ArgShare); err != nil {
			return nil, err
		}
	}
	return newMalfunction(p, lossyfs.Faults{NoSpace: lossyfs.Chance{Share: share}}, symptom{
		calls: "writes and file creations", is: "failed with ENOSPC", unit: "refused", fatal: true,
		of:   func(c lossyfs.Counts) int { return c.Writes + c.Creates },
		hits: func(c lossyfs.Counts) int { return c.NoSpace },
	}, fault.ArgShare)
}
