package disks

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// Arguments of faults on disks.
const (
	argNth = "nth" // which call fails, counted per node from the injection
	// pattern of the files that are hit: path.Match on the path in the data directory, or its last
	// part; default: all
	argPath = "path"
)

// malfunction is a fault on the disks of running nodes. It takes effect only when a node makes an
// affected call, so its proof has to wait for one. It survives restarts and does not claim the
// node: a node with a faulty disk can still be killed.
type malfunction struct {
	planned history.PlannedFault
	faults  lossyfs.Faults // without the seed
	what    symptom
	corrupt bool         // it damages data, so it may hit at most a minority over the whole run
	hit     []faultyDisk // nodes whose disks are not healed yet
}

// symptom says how a malfunction shows in the counts of a disk.
type symptom struct {
	calls string                   // the affected calls: "fsyncs"
	is    string                   // what happens to them: "failed with EIO"
	unit  string                   // name of the measure
	fatal bool                     // a node may exit because of it
	of    func(lossyfs.Counts) int // calls made
	hits  func(lossyfs.Counts) int // of these, those that were hit
}

// faultyDisk is a node with a faulty disk.
type faultyDisk struct {
	node  string
	armed armedFaults
}

// newMalfunction validates a planned fault on running disks. args lists its arguments other than
// path.
func newMalfunction(p history.PlannedFault, faults lossyfs.Faults, what symptom, args ...string) (*malfunction, error) {
	if err := fault.Check(p, fault.NodeTargets, append(args, argPath)); err != nil {
		return nil, err
	}
	if err := checkPattern(p.Kind, argPath, p.Args[argPath]); err != nil {
		return nil, err
	}
	faults.Path = p.Args[argPath]
	return &malfunction{planned: p, faults: faults, what: what}, nil
}

// checkPattern returns an error if an argument of a kind of fault is not a valid pattern.
func checkPattern(kind, arg, pattern string) error {
	if _, err := path.Match(pattern, ""); err != nil {
		return fmt.Errorf("invalid %s argument %s %q: must be a pattern such as *.db or snapshots/*", kind, arg, pattern)
	}
	return nil
}

// parseChance reads which calls are hit: the nth, or a share of all. One of the two is given.
func parseChance(p history.PlannedFault) (c lossyfs.Chance, err error) {
	nth, counted := p.Args[argNth]
	_, shared := p.Args[fault.ArgShare]
	if counted == shared {
		return c, fmt.Errorf("%s needs exactly one of %s (which call to hit) and %s (what fraction of calls)", p.Kind, argNth, fault.ArgShare)
	}
	if shared {
		c.Share, err = fault.Shares{Min: 0.001, Max: 1}.Parse(p, fault.ArgShare)
		return c, err
	}
	if c.Nth, err = strconv.Atoi(nth); err != nil || c.Nth < 1 {
		return c, fmt.Errorf("invalid %s argument %s %q: must be an integer of at least 1", p.Kind, argNth, nth)
	}
	return c, nil
}

// Inject arms the nodes' disks, and waits until every node has run into the fault, for at most half
// of its duration. One node is enough for a proof, since the others may make no affected call. If
// none has by then, Heal reports whether one did later.
func (f *malfunction) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	nodes, err := fault.Pick(ctx, c, f.planned.Target, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(nodes) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	if nodes, err = impair(c, nodes, f.planned.ID); err != nil {
		return history.Evidence{}, err
	}
	if f.corrupt {
		var why error
		if nodes, why = damageable(c, nodes, f.planned.ID); len(nodes) == 0 {
			return fault.Skip(why.Error()), nil
		}
	}
	e, start := history.Evidence{Nodes: nodes}, time.Now()
	for _, node := range nodes {
		disk, err := diskOf(c, node)
		if err != nil {
			return e, err
		}
		f.faults.Seed = r.Uint64()
		armed, err := arm.Call(ctx, disk, f.faults)
		if err != nil {
			return e, fmt.Errorf("%s: %w", node, err)
		}
		f.hit = append(f.hit, faultyDisk{node, armed})
	}
	e.Applied = time.Since(start)
	fault.InForce(ctx)
	f.awaitHits(ctx)
	e.Proven = f.count(&e) > 0
	e.Unmet = !e.Proven
	e.Summary = fmt.Sprintf("faulty disk on %s: so far, %s", fault.Named(f.planned.Target, nodes), e.Summary)
	return e, nil
}

// impair marks nodes as impaired on the board, and returns those that the board allowed. If it
// allows none, impair returns its error.
func impair(c fault.Cluster, nodes []string, id int) (allowed []string, err error) {
	for _, node := range nodes {
		if refused := c.Board().Impair(node, id); refused != nil {
			err = refused
			continue
		}
		allowed = append(allowed, node)
	}
	if len(allowed) > 0 {
		return allowed, nil
	}
	return nil, err
}

// awaitHits waits until every node has run into the fault, for at most half of its duration.
func (f *malfunction) awaitHits(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(f.planned.For)/2)
	defer cancel()
	for _, a := range f.hit {
		if _, err := awaitHit.Call(ctx, a.armed.Ref, remote.None{}); err != nil {
			return
		}
	}
}

// count records in e how many calls have been hit so far, and returns the total.
func (f *malfunction) count(e *history.Evidence) (hits int) {
	var said []string
	calls := 0
	var held time.Duration
	for _, a := range f.hit {
		counts := a.armed.counts()
		calls, hits, held = calls+f.what.of(counts), hits+f.what.hits(counts), held+counts.Held
		said = append(said, fmt.Sprintf("%d of %d %s %s on %s", f.what.hits(counts), f.what.of(counts), f.what.calls, f.what.is, a.node))
	}
	e.Measures = map[string]float64{f.what.unit: float64(hits), "calls": float64(calls)}
	if f.faults.Stall || f.faults.FsyncDelay > 0 {
		e.Measures["held_ms"] = fault.Milliseconds(held)
	}
	e.Summary = strings.Join(said, "; ")
	return hits
}

// Heal disarms the disks, and restarts the nodes that the fault has stopped.
func (f *malfunction) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if len(f.hit) == 0 {
		return fault.Skip("no disk was affected"), nil
	}
	e, start := history.Evidence{Proven: true}, time.Now()
	for _, a := range f.hit {
		e.Nodes = append(e.Nodes, a.node)
		if err := disarm.Do(a.armed.Ref); err != nil {
			return history.Evidence{Nodes: e.Nodes}, err
		}
	}
	e.Applied = time.Since(start)
	e.Unmet = f.count(&e) == 0
	revived := make([]string, len(e.Nodes))
	err := sched.Each(ctx, len(e.Nodes), func(i int) (err error) {
		defer f.hit[i].armed.Close()
		failed := f.what.fatal && f.what.hits(f.hit[i].armed.counts()) > 0
		revived[i], err = revive(ctx, c, e.Nodes[i], f.planned, failed)
		return err
	})
	f.hit = nil
	e.Summary = fmt.Sprintf("healed the disk of %s: %s", fault.Joined(e.Nodes), e.Summary)
	for _, said := range slices.DeleteFunc(revived, func(s string) bool { return s == "" }) {
		e.Summary += "; " + said
	}
	if err != nil {
		// The disk is healed. Whether the node can start with the data left behind is up to the
		// system, and is checked at the end of the run.
		e.Summary += "; " + err.Error()
	}
	return e, nil
}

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
		if sched.Wait(ctx, a.Bitten()) {
			return remote.None{}, nil
		}
		return remote.None{}, ctx.Err()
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
