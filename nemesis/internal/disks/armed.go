package disks

import (
	"context"

	"rift/internal/remote"
	"rift/nemesis/lossyfs"
)

// armedFaults are faults that are armed on a disk of any machine.
type armedFaults struct{ remote.Ref[*lossyfs.Armed] }

var (
	arm = remote.NewMethod("disk.arm", func(disk *lossyfs.FS, ctx context.Context, f lossyfs.Faults) (armedFaults, error) {
		a, err := disk.Arm(f)
		if err != nil {
			return armedFaults{}, err
		}
		return armedFaults{remote.Keep(ctx, a, func() error { return disarm.Do(remote.Here(a)) })}, nil
	})
	disarm = remote.NewAction("disk.disarm", func(a *lossyfs.Armed) error {
		a.Disarm()
		return nil
	})
	awaitHit = remote.NewMethod("disk.awaitHit", func(a *lossyfs.Armed, ctx context.Context, _ remote.None) (remote.None, error) {
		select {
		case <-a.Bitten():
			return remote.None{}, nil
		case <-ctx.Done():
			return remote.None{}, ctx.Err()
		}
	})
	readCounts = remote.NewGetter("disk.counts", func(a *lossyfs.Armed) (lossyfs.Counts, error) {
		return a.Counts(), nil
	})
)

// counts returns what the faults have hit. A machine that cannot be asked proves no hits.
func (a armedFaults) counts() lossyfs.Counts {
	counts, _ := readCounts.Get(a.Ref)
	return counts
}
