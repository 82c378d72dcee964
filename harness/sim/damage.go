package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/sim/internal/fault"
	"rift/internal/base/sched"
	"rift/internal/diskmodel"
	"rift/nemesis"
)

// power kills nodes, and their disks lose what is not durable. It also hits nodes that are down.
type power struct {
	base
	killed []string // the nodes that it has claimed
	hit    []string // those, and the nodes that were down already
}

func newPower(b base) nemesis.Fault { return &power{base: b} }

func (f *power) Inject(ctx context.Context, c nemesis.Cluster, r *rand.Rand) (history.Evidence, error) {
	if f.Planned.Args["keep"] != "" {
		return history.Evidence{}, errors.New("power argument keep needs real nodes or unmodified programs")
	}
	running := func(node string) bool { return f.machine(node).process != nil }
	down := func(node string) bool { return !running(node) && c.Board().FreeDisk(node) }
	picked, err := nemesis.PickAmong(ctx, c, f.Planned.Target, r, func(node string) bool {
		return running(node) && c.Board().Free(node) || down(node)
	})
	if err != nil {
		return history.Evidence{}, err
	}
	f.killed = f.Claim(slices.DeleteFunc(slices.Clone(picked), down), "down")
	if pages := r.IntN(3); f.Planned.Trigger == nil && pages > 0 {
		f.awaitSync(ctx, pages)
	}
	if err := sched.Each(ctx, len(f.killed), func(i int) error { return c.Kill(ctx, f.killed[i]) }); err != nil {
		return history.Evidence{}, err
	}
	f.hit = slices.DeleteFunc(picked, func(node string) bool { return !slices.Contains(f.killed, node) && !down(node) })
	if len(f.hit) == 0 {
		return f.NoTarget(), nil
	}
	how := cmp.Or(diskmodel.Loss(f.Planned.Args["loss"]), diskmodel.All)
	var lost loss
	for _, node := range f.hit {
		l := f.machine(node).disk.powerFail(how, r)
		lost = loss{lost.bytes + l.bytes, lost.files + l.files, lost.names + l.names}
	}
	return history.Evidence{
		Nodes: f.hit, Proven: true,
		Measures: map[string]float64{"lost_bytes": float64(lost.bytes), "lost_files": float64(lost.files), "lost_names": float64(lost.names)},
		Summary:  fmt.Sprintf("cut the power of %s (%s); lost %d unsynced bytes and %d directory changes", fault.Join(f.hit), how, lost.bytes, lost.names),
	}, nil
}

// awaitSync waits briefly until one of the claimed nodes is in an fsync of at least so many pages.
// At other moments, a node that syncs every write has nothing to lose, or nothing to tear.
func (f *power) awaitSync(ctx context.Context, pages int) {
	ctx, cancel := sched.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	syncs := func(node string) bool {
		if p := f.machine(node).process; p != nil {
			for _, flush := range p.flushes {
				if dirty, _ := flush.file.Content.Pages(); dirty >= pages {
					return true
				}
			}
		}
		return false
	}
	for len(f.killed) > 0 && !slices.ContainsFunc(f.killed, syncs) {
		if !sched.Sleep(ctx, 100*time.Microsecond) {
			return
		}
	}
}

func (f *power) Heal(ctx context.Context, _ nemesis.Cluster) (history.Evidence, error) {
	if len(f.killed) == 0 && len(f.hit) > 0 {
		return history.Evidence{Nodes: f.hit, Proven: true, Summary: "restored the power of " + fault.Join(f.hit)}, nil
	}
	return f.restart(ctx, f.killed)
}

// decay kills nodes and damages one file of each. Healing starts the nodes, but does not repair
// the files. A node that detects the damage and refuses to start stays down.
type decay struct {
	base
	damage func(f *file, r *rand.Rand) string // damages a file that is not empty, and says how
	down   []string
}

func newTruncate(b base) nemesis.Fault {
	return &decay{base: b, damage: func(f *file, r *rand.Rand) string {
		n := 1 + r.IntN(min(int(fault.Number(b.Planned.Args["bytes"])), len(f.data)))
		f.cut(len(f.data) - n)
		return fmt.Sprintf("lost its last %d bytes, and has %d left", n, len(f.data))
	}}
}

// newBitFlip flips bits of files at rest, or of the data that reads return.
func newBitFlip(b base) nemesis.Fault {
	if b.Planned.Args["mode"] == "read" {
		return &diskFault{base: b, symptom: symptom{call: callRead, flip: true}}
	}
	return &decay{base: b, damage: func(f *file, r *rand.Rand) string {
		at, bit := r.IntN(len(f.data)), r.IntN(8)
		f.flip(at, bit)
		return fmt.Sprintf("had bit %d of byte %d flipped", bit, at)
	}}
}

func (f *decay) Inject(ctx context.Context, c nemesis.Cluster, r *rand.Rand) (history.Evidence, error) {
	picked, err := f.Pick(ctx, r)
	claimed := f.Claim(picked, "down")
	if len(claimed) == 0 {
		return f.NoTarget(), err
	}
	var damaged, refused []string
	for _, node := range claimed {
		m, pattern := f.machine(node), f.Planned.Args["path"]
		found := m.disk.matching(pattern)
		if err = f.markDamaged(node); err == nil && len(found) == 0 {
			err = fmt.Errorf("%s has no file that matches %q yet", node, pattern)
		}
		if err != nil {
			refused = append(refused, err.Error())
			c.Board().Release(node, f.Planned.ID)
			continue
		}
		m.kill()
		hit := found[r.IntN(len(found))]
		file, _, _ := m.disk.find(hit)
		damaged = append(damaged, fmt.Sprintf("%s of %s %s", inData(hit), node, f.damage(file, r)))
		f.down = append(f.down, node)
	}
	if len(damaged) == 0 {
		return nemesis.Skip(strings.Join(refused, "; ")), nil
	}
	return history.Evidence{Nodes: f.down, Proven: true, Summary: fmt.Sprintf("killed %s; %s", fault.Join(f.down), strings.Join(damaged, "; "))}, nil
}

func (f *decay) Heal(ctx context.Context, _ nemesis.Cluster) (history.Evidence, error) {
	return f.restart(ctx, f.down)
}
