package disks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// AbilityChecksums is the ability of a system to detect any damage to its files.
const AbilityChecksums = "checksums"

// What becomes of a write: argument mode of bad-write.
const (
	writeLost        = "lost"        // the old data stays
	writeMisdirected = "misdirected" // the old data stays, and the new data lands elsewhere
)

// BadWrite is the fault that loses or misdirects a write.
var BadWrite = fault.Kind{
	Name: "bad-write",
	Doc: "Kills a node, and undoes one of its recent writes, even if it was synced (mode=lost), or moves it to another place in its file (mode=misdirected). " +
		"It hits at most a minority over the whole run. A node that detects the damage and refuses to start stays down.",
	Targets:   decayTargets,
	Class:     faultclass.Damage,
	Milder:    "kill",
	Simulated: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill, history.EffectDown, history.EffectDamage},
	How:       "the lossy disk records the node's writes for a second, or until a file has changed twice, and changes the file after the kill",
	Needs:     "a lossy disk; unless you name it, it is used only on systems that claim checksums",
	Proof:     "the written data is missing from its place, or is in the wrong one, when it is read back through the mount",
	Disk:      true,
	Exclusive: true,
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argMode: []string{writeLost, writeMisdirected}[r.IntN(2)]}
		return p
	},
	New:  newBadWrite,
	Fits: fault.FitsAll(fitsDisk, fitsChecksums, fault.NeedsMinority),
	Able: ableDisk,
}

func fitsChecksums(s fault.Setting) error {
	if s.Planned.Kind == "" && !slices.Contains(s.Abilities, AbilityChecksums) {
		return errors.New("it is used only if you name it, since the system does not claim to detect damage to its files")
	}
	return nil
}

func newBadWrite(p history.PlannedFault) (fault.Fault, error) {
	if err := checkDecay(p, argMode); err != nil {
		return nil, err
	}
	mode := cmp.Or(p.Args[argMode], writeLost)
	if modes := []string{writeLost, writeMisdirected}; !slices.Contains(modes, mode) {
		return nil, fault.UnknownError{Field: "bad-write argument mode", Given: mode, Allowed: modes}
	}
	f := &badWrite{misdirect: mode == writeMisdirected, recordings: make(map[string]remote.Ref[*lossyfs.Recording])}
	f.decay = decay{planned: p, prepare: f.record, harm: f.undo, describe: describeWrite}
	return f, nil
}

func describeWrite(d lossyfs.Damage) string {
	if d.Landed != d.Offset {
		return fmt.Sprintf("has a write of %d bytes at offset %d instead of %d", d.Bytes, d.Landed, d.Offset)
	}
	return fmt.Sprintf("lost a write of %d bytes at offset %d", d.Bytes, d.Offset)
}

// badWrite is a decay that undoes a write.
type badWrite struct {
	decay
	misdirect  bool
	recordings map[string]remote.Ref[*lossyfs.Recording] // by node, during Inject
}

// Inject records the nodes' writes, kills the nodes, and undoes one write of each.
func (f *badWrite) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	defer func() {
		for _, recording := range f.recordings {
			_ = recording.Close() // fails only if its machine is lost
		}
		clear(f.recordings)
	}()
	return f.decay.Inject(ctx, c, r)
}

// record starts to record a node's writes, and collects them for a second. If none of them can be
// undone, it waits for one, up to half of the fault's duration.
func (f *badWrite) record(ctx context.Context, c fault.Cluster, node string) error {
	const recordTime = time.Second
	disk, err := diskOf(c, node)
	if err != nil {
		return err
	}
	recording, err := startRecording.Call(ctx, disk, f.planned.Args[argPath])
	if err != nil {
		return err
	}
	f.recordings[node] = recording
	fault.InForce(ctx) // a blocked node would write nothing
	limit := max(recordTime, time.Duration(f.planned.For)/2)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	collect, stop := context.WithTimeout(ctx, recordTime)
	defer stop()
	if _, err := awaitWrites.Call(collect, recording, remote.None{}); err != nil {
		return err
	}
	usable, err := awaitUsable.Call(ctx, recording, remote.None{})
	if err == nil && !usable {
		err = fmt.Errorf("%s changed no file twice in %s", node, limit)
	}
	return err
}

func (f *badWrite) undo(ctx context.Context, disk remote.Ref[*lossyfs.FS], node string, seed fault.Seed) (provenDamage, error) {
	d, err := undoWrite.Call(ctx, f.recordings[node], undoSpec{f.misdirect, seed})
	if err != nil {
		return provenDamage{}, err
	}
	proven, err := showsBadWrite.Call(ctx, disk, d)
	return provenDamage{d, proven}, err
}

type undoSpec struct {
	Misdirect bool
	Seed      fault.Seed
}

var (
	startRecording = remote.NewMethod("disk.record", func(disk *lossyfs.FS, ctx context.Context, pattern string) (remote.Ref[*lossyfs.Recording], error) {
		r := disk.Record(pattern)
		return remote.Keep(ctx, r, func() error {
			r.Stop()
			return nil
		}), nil
	})
	awaitWrites = remote.NewMethod("recording.await", func(r *lossyfs.Recording, ctx context.Context, _ remote.None) (int, error) {
		return r.Await(ctx), nil
	})
	awaitUsable = remote.NewMethod("recording.awaitUsable", func(r *lossyfs.Recording, ctx context.Context, _ remote.None) (bool, error) {
		return r.AwaitUsable(ctx), nil
	})
	undoWrite = remote.NewMethod("recording.undo", func(r *lossyfs.Recording, _ context.Context, s undoSpec) (lossyfs.Damage, error) {
		if s.Misdirect {
			return r.Misdirect(s.Seed.Rand())
		}
		return r.Lose(s.Seed.Rand())
	})
	// showsBadWrite reads a damaged file through the mount, as the node will.
	showsBadWrite = remote.NewMethod("disk.showsBadWrite", func(disk *lossyfs.FS, _ context.Context, d lossyfs.Damage) (bool, error) {
		path := filepath.Join(disk.Mountpoint(), d.Path)
		return lossyfs.Holds(path, d.Offset, d.Stale) && (d.Landed == d.Offset || lossyfs.Holds(path, d.Landed, d.Written)), nil
	})
)
