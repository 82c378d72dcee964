package members

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// WipeNode is the fault that removes all data of a node.
var WipeNode = fault.Kind{
	Name:      Wipe,
	Doc:       "Deletes all data of one node, which restarts empty when the fault is healed. It hits at most a minority over the whole run.",
	Targets:   []string{fault.One, fault.Leader},
	Class:     faultclass.Damage,
	Milder:    "kill",
	Simulated: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill, history.EffectDown},
	How: "SIGKILL, then the node's data directory is emptied; the node starts as it did the first time or, if the system supports membership changes, " +
		"rejoins the cluster",
	Needs:     "three nodes; many systems do not guarantee to survive it, so unless you name it, it is used only on systems that support membership changes",
	Proof:     "the data directory had files before, and is empty when the node starts",
	Exclusive: true,
	Draw:      fault.DrawDown,
	Fits:      fitsWipe,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, []string{fault.One, fault.Leader}, nil); err != nil {
			return nil, err
		}
		return &wipe{planned: p}, nil
	},
}

func fitsWipe(s fault.Setting) error {
	if s.Planned.Kind == "" && !slices.Contains(s.Abilities, AbilityMembership) {
		return errors.New("it is used only if you name it, since many systems do not guarantee to survive it")
	}
	return fault.NeedsMinority(s)
}

// wiper is a cluster that can remove the data of a node that is down.
type wiper interface {
	Wipe(ctx context.Context, node string) error
}

// wipe is one wipe fault.
type wipe struct {
	planned history.PlannedFault
	member  *membership // does the work if members can be changed; otherwise nil
	node    string      // the wiped node, until it is started again; "": none
}

// Inject kills a node and removes its data.
func (f *wipe) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	nodes, err := fault.Pick(ctx, c, f.planned.Target, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(nodes) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	node := nodes[r.IntN(len(nodes))]
	if m, err := membershipOf(c); err == nil && admitterOf(m) == nil {
		p := f.planned
		p.Target = Wipe
		f.member = &membership{planned: p, wanted: node}
		return f.member.Inject(ctx, c, r)
	}
	w, ok := c.(wiper)
	if !ok {
		return history.Evidence{}, errors.New("this cluster cannot delete the data of its nodes")
	}
	if err := c.Board().Claim(node, f.planned.ID, "wiped"); err != nil {
		return fault.Skip(err.Error()), nil
	}
	if err := c.Board().Damage(node, f.planned.ID, len(fault.Alike(c, node))); err != nil {
		c.Board().Release(node, f.planned.ID)
		return fault.Skip(err.Error()), nil
	}
	f.node = node
	return f.killAndWipe(ctx, c, w)
}

// killAndWipe kills the node and removes its data. It proves that with the directory, which it has
// opened before.
func (f *wipe) killAndWipe(ctx context.Context, c fault.Cluster, w wiper) (history.Evidence, error) {
	e := history.Evidence{Nodes: []string{f.node}}
	elapsed := fault.Stopwatch(ctx)
	h, up := c.Host(f.node)
	if !up {
		return e, fmt.Errorf("wipe %s: it had already exited", f.node)
	}
	count, done, err := watchData(ctx, c, h)
	if err != nil {
		return e, fmt.Errorf("wipe %s: open its data directory: %w", f.node, err)
	}
	defer done()
	if _, err := lifecycle.Kill(ctx, c, h); err != nil {
		return e, err
	}
	before, err := count()
	if err != nil {
		return e, err
	}
	if err := w.Wipe(ctx, f.node); err != nil {
		return e, fmt.Errorf("wipe %s: %w", f.node, err)
	}
	after, err := count()
	if err != nil {
		return e, err
	}
	e.Applied, e.Proven = elapsed(), before > 0 && after == 0
	e.Measures = map[string]float64{"entries_before": float64(before), "entries_after": float64(after)}
	e.Summary = fmt.Sprintf("killed %s and deleted its data: the directory had %d entries and now has %d", f.node, before, after)
	return e, nil
}

// A fileCounter is a simulated cluster, whose directories a fault cannot open.
type fileCounter interface {
	CountFiles(node string) int
}

// watchData returns a function that counts the entries of a running node's data directory, even
// after the node has exited, until done is called.
func watchData(ctx context.Context, c fault.Cluster, h fault.Host) (count func() (int, error), done func() error, err error) {
	if s, ok := c.(fileCounter); ok {
		return func() (int, error) { return s.CountFiles(h.Node), nil }, func() error { return nil }, nil
	}
	data, err := openData.Call(ctx, h.Machine, h)
	return func() (int, error) { return countEntries.Get(data) }, data.Close, err
}

// openData opens the data directory of a running node.
var openData = remote.NewFunc("wipe.open", func(ctx context.Context, h fault.Host) (remote.Ref[*os.File], error) {
	dir, err := os.Open(fmt.Sprintf("/proc/%d/root%s", h.PID, h.Data))
	if err != nil {
		return remote.Ref[*os.File]{}, err
	}
	return remote.Keep(ctx, dir, dir.Close), nil
})

// countEntries returns the number of entries in a directory.
var countEntries = remote.NewGetter("wipe.count", func(dir *os.File) (int, error) {
	if _, err := dir.Seek(0, io.SeekStart); err != nil {
		return 0, err
	}
	names, err := dir.Readdirnames(-1)
	return len(names), err
})

// Heal starts the node without data.
func (f *wipe) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if f.member != nil {
		return f.member.Heal(ctx, c)
	}
	if f.node == "" {
		return fault.Skip("no node was wiped"), nil
	}
	e := history.Evidence{Nodes: []string{f.node}}
	elapsed, err := lifecycle.Start(ctx, c, f.node)
	if err != nil {
		return e, err
	}
	c.Board().Release(f.node, f.planned.ID)
	e.Proven, e.Applied = true, elapsed
	e.Summary = fmt.Sprintf("started %s without data%s", f.node, lifecycle.StayDown(c.Board(), e.Nodes))
	f.node = ""
	return e, nil
}

// CountData returns the number of entries in the data directory of a running node.
func CountData(ctx context.Context, c fault.Cluster, h fault.Host) (int, error) {
	count, done, err := watchData(ctx, c, h)
	if err != nil {
		return 0, err
	}
	n, err := count()
	return n, errors.Join(err, done())
}
