package disks

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// argOp says which calls fail: one of diskCalls.
const argOp = "op"

// diskCalls are the calls that can fail, and how they show.
var diskCalls = map[string]symptom{
	"fsync": {
		calls: "fsyncs", is: "failed with EIO", unit: "failed", fatal: true,
		of: func(c lossyfs.Counts) int { return c.Fsyncs }, hits: func(c lossyfs.Counts) int { return c.FsyncErrors },
	},
	"read": {
		calls: "reads", is: "failed with EIO", unit: "failed", fatal: true,
		of: func(c lossyfs.Counts) int { return c.Reads }, hits: func(c lossyfs.Counts) int { return c.ReadErrors },
	},
	"write": {
		calls: "writes", is: "failed with EIO", unit: "failed", fatal: true,
		of: func(c lossyfs.Counts) int { return c.Writes }, hits: func(c lossyfs.Counts) int { return c.WriteErrors },
	},
}

// Error makes disk operations fail.
var Error = fault.Kind{
	Name: "disk-error",
	Doc: "Fails the nth disk operation, or a share of them, with EIO (op=fsync, read or write), " +
		"or the one call that its trigger waits for (op=call; error=eio, enospc or short). A node may exit or stop serving in response; it is then restarted.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.DiskErrors,
	Simulated: true,
	Effects:   []history.Effect{history.EffectDiskError},
	How:       "the lossy disk returns EIO; a failed fsync drops its dirty pages, as Linux does",
	Needs:     needsDisk,
	Proof:     "the disk counts the node's calls that it failed",
	Disk:      true,
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argOp: []string{"fsync", "fsync", "write", "read"}[r.IntN(4)]}
		if r.IntN(2) == 0 {
			p.Args[argNth] = fmt.Sprint(1 + r.IntN(20))
		} else {
			p.Args[fault.ArgShare] = fault.Shares{Min: 0.05, Max: 0.5}.Draw(r)
		}
		return p
	},
	New:  newDiskError,
	Fits: fitsDisk,
	Able: ableDisk,
}

func newDiskError(p history.PlannedFault) (fault.Fault, error) {
	op := cmp.Or(p.Args[argOp], "fsync")
	if op == oneCall {
		return newCallFault(p, argOp)
	}
	what, known := diskCalls[op]
	if !known {
		return nil, fault.UnknownError{Field: "disk-error argument op", Given: op, Allowed: append(slices.Sorted(maps.Keys(diskCalls)), oneCall)}
	}
	chance, err := parseChance(p)
	if err != nil {
		return nil, err
	}
	var faults lossyfs.Faults
	switch op {
	case "fsync":
		faults.FsyncError = chance
	case "read":
		faults.ReadError = chance
	case "write":
		faults.WriteError = chance
	}
	return newMalfunction(p, faults, what, argOp, argNth, fault.ArgShare)
}
