package disks

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

var (
	setStage = remote.NewMethod("disk.stage", func(disk *lossyfs.FS, _ context.Context, stage string) (remote.None, error) {
		disk.SetStage(stage)
		return remote.None{}, nil
	})
	readPoints = remote.NewGetter("disk.points", func(disk *lossyfs.FS) ([]lossyfs.PointCount, error) { return disk.Points(), nil })
	readLast   = remote.NewGetter("disk.last", func(disk *lossyfs.FS) (lossyfs.Passage, error) { return disk.Last(), nil })
	setTrap    = remote.NewMethod("trap.set", func(disk *lossyfs.FS, ctx context.Context, f lossyfs.Filter) (remote.Ref[*lossyfs.Trap], error) {
		t := disk.SetTrap(f)
		return remote.Keep(ctx, t, func() error {
			t.Release(false)
			return nil
		}), nil
	})
	awaitTrap = remote.NewMethod("trap.await", func(t *lossyfs.Trap, ctx context.Context, _ remote.None) (lossyfs.Passage, error) {
		return t.Await(ctx)
	})
	followProcess = remote.NewMethod("trap.follow", func(t *lossyfs.Trap, _ context.Context, pid int) (remote.None, error) {
		t.Follow(pid)
		return remote.None{}, nil
	})
	releaseTrap = remote.NewMethod("trap.release", func(t *lossyfs.Trap, _ context.Context, fail bool) (lossyfs.Outcome, error) {
		return t.Release(fail), nil
	})
)

func init() { remote.KnownErrors(lossyfs.ErrStageOver) }

// Able returns an error unless all nodes have lossy disks.
func Able(c fault.Cluster) error { return ableDisk(c) }

// SetStage tells a node's lossy disk, if it has one, which stage the node is in.
func SetStage(ctx context.Context, c fault.Cluster, node, stage string) (err error) {
	if disk, none := diskOf(c, node); none == nil {
		_, err = setStage.Call(ctx, disk, stage)
	}
	return err
}

// Points returns the crash points that nodes have passed. It leaves out disks that cannot be asked.
// now is the run's clock.
func Points(c fault.Cluster, nodes []string, now func() time.Duration) (all history.CrashPoints) {
	for _, node := range nodes {
		disk, err := diskOf(c, node)
		if err != nil {
			continue
		}
		counts, _ := readPoints.Get(disk)
		var points history.CrashPoints
		for _, p := range counts {
			c := history.PointCount{
				CrashPoint: crashPoint(p.Point), Count: p.Count, Seconds: p.Seconds, Most: p.Most, First: now() - p.Age, Burst: p.Burst,
			}
			if p.Next.Call != "" {
				c.Next = crashPoint(p.Next)
			}
			points = append(points, c)
		}
		all = all.Merge(points)
	}
	return all
}

func crashPoint(p lossyfs.Point) history.CrashPoint {
	when := history.OnBefore
	if p.After {
		when = history.OnAfter
	}
	return history.CrashPoint{When: when, Call: p.Call, Path: p.Path, Stage: p.Stage}
}

// DiskPoint returns a crash point as a disk knows it.
func DiskPoint(p history.CrashPoint) lossyfs.Point {
	return lossyfs.Point{After: p.When == history.OnAfter, Call: p.Call, Path: p.Path, Stage: p.Stage}
}

// LastCall returns a node's last file call, or nil if it is not known. now is the run's clock.
func LastCall(c fault.Cluster, node string, now func() time.Duration) *history.Event {
	disk, err := diskOf(c, node)
	if err != nil {
		return nil
	}
	p, _ := readLast.Get(disk)
	if p.File == "" {
		return nil
	}
	e := eventOf(node, p, now())
	e.Nearest = true
	return &e
}

func eventOf(node string, p lossyfs.Passage, now time.Duration) history.Event {
	point, file := crashPoint(p.Point), p.File
	if p.To != "" {
		file += `" to "` + p.To // the trigger adds the outer quotes
	} else if file == "." {
		file = "the data directory"
	}
	if p.Stage == history.StageRecovery { // calls are counted from the restart
		p.Lead, p.Nth = p.Since, p.InStage
	}
	return history.Event{
		Text: history.Trigger{On: point.When, Call: p.Call, Match: file, Node: node, Stage: p.Stage}.String(),
		Node: node, Time: now - p.Ago, Point: point, File: p.File, Calls: p.Recent, Rare: p.Rare, Lead: p.Lead, Nth: p.Nth,
	}
}

// A Trap waits for a file call on one node, and blocks it.
type Trap struct {
	node  string
	ref   remote.Ref[*lossyfs.Trap]
	point lossyfs.Point // of the call that it has caught
	taken atomic.Bool   // a fault decides when the call continues

	once    sync.Once
	outcome lossyfs.Outcome
}

// Traps are traps with the same filter on several nodes.
type Traps []*Trap

// SetTraps sets a trap on each node. The caller must call Await.
func SetTraps(ctx context.Context, c fault.Cluster, nodes []string, f lossyfs.Filter) (traps Traps, err error) {
	for _, node := range nodes {
		t := &Trap{node: node}
		disk, err := diskOf(c, node)
		if err == nil {
			t.ref, err = setTrap.Call(context.WithoutCancel(ctx), disk, f)
		}
		if err != nil {
			for _, t := range traps {
				t.Release()
			}
			return nil, err
		}
		traps = append(traps, t)
	}
	return traps, nil
}

// Await returns the first trap that catches a call, and releases the others. It returns nil if the
// context ends first. now is the run's clock.
func (traps Traps) Await(ctx context.Context, now func() time.Duration) (first *Trap, e history.Event, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var (
		wg   sync.WaitGroup
		once sync.Once
	)
	errs := make([]error, len(traps))
	for i, t := range traps {
		wg.Go(func() {
			defer stop()
			p, err := awaitTrap.Call(ctx, t.ref, remote.None{})
			won := false
			if err == nil {
				once.Do(func() { won, first, e, t.point = true, t, eventOf(t.node, p, now()), p.Point })
			} else if ctx.Err() == nil {
				errs[i] = err
			}
			if !won {
				t.Release()
			}
		})
	}
	wg.Wait()
	if first != nil {
		return first, e, nil
	}
	<-ctx.Done() // there may be no traps
	return nil, e, errors.Join(errs...)
}

// Follow tells the trap the node's process, so that it can be killed during a write-back.
func (t *Trap) Follow(ctx context.Context, c fault.Cluster) {
	if h, up := c.Host(t.node); up {
		_, _ = followProcess.Call(context.WithoutCancel(ctx), t.ref, h.PID) // the next call reports a lost machine
	}
}

// Release lets the call continue, unless a fault has taken it over. It reports whether the call has
// continued, which that of a killed process does not. It may be called again.
func (t *Trap) Release() bool { return !t.taken.Load() && !t.end(false).Killed }

// end removes the trap, and returns what became of its call. A machine that cannot be asked proves
// nothing, and its agent removes the trap.
func (t *Trap) end(fail bool) lossyfs.Outcome {
	t.once.Do(func() {
		outcome, err := releaseTrap.Call(context.Background(), t.ref, fail)
		if cmp.Or(err, t.ref.Close()) == nil {
			t.outcome = outcome
		}
	})
	return t.outcome
}

type trapKey struct{}

// WithTrap returns the context for injecting a fault while a trap blocks a call.
func WithTrap(ctx context.Context, t *Trap) context.Context {
	return context.WithValue(ctx, trapKey{}, t)
}
