package disks

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// argBytes is the most that is cut off.
const argBytes = "bytes"

// Truncate is the fault that cuts off the end of files.
var Truncate = fault.Kind{
	Name: "truncate",
	Doc: "Truncates a file by 1 to n bytes (bytes=n) while the node is stopped. " +
		"It hits at most a minority over the whole run. A node that detects the damage and refuses to start stays down.",
	Targets:   decayTargets,
	Class:     faultclass.Damage,
	Milder:    "kill",
	Simulated: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill, history.EffectDown, history.EffectDamage},
	How:       "the lossy disk truncates the file",
	Needs:     needsDisk,
	Proof:     "the file's length is read back through the mount",
	Disk:      true,
	Exclusive: true,
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argBytes: fmt.Sprint(1 << r.IntN(13))}
		return p
	},
	New:  newTruncate,
	Fits: fault.FitsAll(fitsDisk, fault.NeedsMinority),
	Able: ableDisk,
}

func newTruncate(p history.PlannedFault) (fault.Fault, error) {
	if err := checkDecay(p, argBytes); err != nil {
		return nil, err
	}
	limit, err := strconv.ParseInt(p.Args[argBytes], 10, 64)
	if err != nil || limit < 1 {
		return nil, fmt.Errorf("invalid truncate argument %s %q: must be an integer of at least 1", argBytes, p.Args[argBytes])
	}
	return &decay{
		planned: p,
		harm:    atRest(cutTail, p, limit),
		describe: func(d lossyfs.Damage) string {
			return fmt.Sprintf("lost its last %d bytes, leaving %d", d.Bytes, d.Offset)
		},
	}, nil
}

var cutTail = remote.NewMethod("disk.truncate", func(disk *lossyfs.FS, _ context.Context, s damageSpec) (provenDamage, error) {
	d, err := disk.TruncateTail(s.Pattern, s.MaxBytes, s.Seed.Rand())
	if err != nil {
		return provenDamage{}, err
	}
	st, err := os.Stat(filepath.Join(disk.Mountpoint(), d.Path))
	return provenDamage{d, err == nil && st.Size() == d.Offset}, nil
})
