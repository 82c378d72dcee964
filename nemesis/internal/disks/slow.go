package disks

import (
	"cmp"
	"math/rand/v2"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// How disks are slow: argument mode of disk-slow.
const (
	argMode   = "mode"
	slowFsync = "fsync" // each fsync takes longer by argument delay
	slowStall = "stall" // nothing that needs the disk returns
)

// Slow delays fsyncs or stalls a disk.
var Slow = fault.Kind{
	Name: "disk-slow",
	Doc: "Slows nodes' disks: delays each fsync (mode=fsync, delay), " +
		"blocks every operation that needs the disk (mode=stall), or blocks only the call that its trigger waits for (mode=call). " +
		"With the target leader, it stalls the leader's disk.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.Crashes,
	Simulated: true,
	Effects:   []history.Effect{history.EffectSlow},
	How:       "the lossy disk blocks the calls; a process that is killed meanwhile exits at once",
	Needs:     needsDisk,
	Proof:     "the disk counts the node's calls that it blocked, and for how long",
	Disk:      true,
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argMode: slowStall}
		if r.IntN(3) > 0 {
			p.Args = map[string]string{argMode: slowFsync, fault.ArgDelay: fault.LogUniform(r, 20*time.Millisecond, time.Second).String()}
		}
		return p
	},
	New:  newDiskSlow,
	Fits: fitsDisk,
	Able: ableDisk,
}

func newDiskSlow(p history.PlannedFault) (fault.Fault, error) {
	switch mode := cmp.Or(p.Args[argMode], slowFsync); mode {
	case slowFsync:
		delay, err := fault.Span{Min: time.Millisecond, Max: time.Minute}.Parse(p, fault.ArgDelay)
		if err != nil {
			return nil, err
		}
		return newMalfunction(p, lossyfs.Faults{FsyncDelay: delay}, symptom{
			calls: "fsyncs", is: "were delayed by " + delay.String(), unit: "kept",
			of:   func(c lossyfs.Counts) int { return c.Fsyncs },
			hits: func(c lossyfs.Counts) int { return c.Delays },
		}, argMode, fault.ArgDelay)
	case slowStall:
		return newMalfunction(p, lossyfs.Faults{Stall: true}, symptom{
			calls: "calls", is: "blocked until the stall ended", unit: "kept",
			of:   func(c lossyfs.Counts) int { return c.Stalls },
			hits: func(c lossyfs.Counts) int { return c.Stalls },
		}, argMode)
	case oneCall:
		return newCallFault(p, argMode)
	default:
		return nil, fault.UnknownError{Field: "disk-slow argument mode", Given: mode, Allowed: []string{slowFsync, slowStall, oneCall}}
	}
}
