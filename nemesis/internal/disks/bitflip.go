package disks

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// When bits flip: argument mode of bit-flip.
const (
	flipRest = "rest" // one bit of a file, while the node is stopped
	flipRead = "read" // one bit of what a read returns, with arguments nth or share
)

// BitFlip is the fault that flips bits in files.
var BitFlip = fault.Kind{
	Name: "bit-flip",
	Doc: "Flips a bit in a file while the node is stopped (mode=rest), or in the data that reads return (mode=read). " +
		"It hits at most a minority over the whole run. A node that detects the damage and refuses to start stays down.",
	Targets:   decayTargets,
	Class:     faultclass.Damage,
	Simulated: true,
	Effects:   []history.Effect{history.EffectDamage},
	How:       "the lossy disk changes the file, or the result of a read",
	Needs:     needsDisk,
	Proof:     "the byte is read back through the mount; flipped reads are counted",
	Disk:      true,
	Exclusive: true,
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argMode: flipRest}
		if r.IntN(3) == 0 {
			p.Args = map[string]string{argMode: flipRead, argNth: fmt.Sprint(1 + r.IntN(5))}
		}
		return p
	},
	New:  newBitFlip,
	Fits: fault.FitsAll(fitsDisk, fault.NeedsMinority),
	Able: ableDisk,
}

func newBitFlip(p history.PlannedFault) (fault.Fault, error) {
	switch mode := cmp.Or(p.Args[argMode], flipRest); mode {
	case flipRest:
		if err := checkDecay(p, argMode); err != nil {
			return nil, err
		}
		return &decay{
			planned:  p,
			harm:     atRest(flipBit, p, 0),
			describe: func(d lossyfs.Damage) string { return fmt.Sprintf("has bit %d of byte %d flipped", d.Bit, d.Offset) },
		}, nil
	case flipRead:
		if err := checkDecay(p, argMode, argNth, fault.ArgShare); err != nil {
			return nil, err
		}
		chance, err := parseChance(p)
		if err != nil {
			return nil, err
		}
		f, err := newMalfunction(p, lossyfs.Faults{FlipRead: chance}, symptom{
			calls: "reads", is: "had a bit flipped", unit: "flipped", fatal: true,
			of:   func(c lossyfs.Counts) int { return c.Reads },
			hits: func(c lossyfs.Counts) int { return c.Flips },
		}, argMode, argNth, fault.ArgShare)
		if err != nil {
			return nil, err
		}
		f.corrupt = true
		return f, nil
	default:
		return nil, fault.UnknownError{Field: "bit-flip argument mode", Given: mode, Allowed: []string{flipRest, flipRead}}
	}
}

// checkDecay validates the target, pattern and arguments of a fault that damages files. args lists
// the arguments other than path.
func checkDecay(p history.PlannedFault, args ...string) error {
	return cmp.Or(fault.Check(p, decayTargets, append(args, argPath)), checkPattern(p.Kind, argPath, p.Args[argPath]))
}

var flipBit = remote.NewMethod("disk.flip", func(disk *lossyfs.FS, _ context.Context, s damageSpec) (provenDamage, error) {
	d, err := disk.FlipAtRest(s.Pattern, s.Seed.Rand())
	return provenDamage{d, err == nil && lossyfs.Holds(filepath.Join(disk.Mountpoint(), d.Path), d.Offset, []byte{d.Byte})}, err
})
