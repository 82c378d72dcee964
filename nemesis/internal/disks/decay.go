package disks

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
	"rift/nemesis/lossyfs"
)

// decayTargets are the targets of faults that damage data: never more than a minority.
var decayTargets = []string{fault.One, fault.Leader, fault.Minority}

// decay damages a file on each of its nodes while they are stopped, so that they find it on
// startup. The damage is permanent: Heal only starts the nodes, and those that refuse to start stay
// down. At most a minority is hit over the whole run.
type decay struct {
	planned history.PlannedFault
	// prepare, if not nil, is called before a node is killed. After an error the node is spared.
	prepare  func(ctx context.Context, c fault.Cluster, node string) error
	harm     harm
	describe func(d lossyfs.Damage) string
	// nodes claimed and not yet released
	down []string
}

// A harm damages the disk of a node that is down.
type harm func(ctx context.Context, disk remote.Ref[*lossyfs.FS], node string, seed fault.Seed) (provenDamage, error)

// atRest returns the harm that calls a method of the disk for the files that a fault may damage.
func atRest(method remote.Method[*lossyfs.FS, damageSpec, provenDamage], p history.PlannedFault, maxBytes int64) harm {
	return func(ctx context.Context, disk remote.Ref[*lossyfs.FS], _ string, seed fault.Seed) (provenDamage, error) {
		return method.Call(ctx, disk, damageSpec{p.Args[argPath], maxBytes, seed})
	}
}

// damageSpec says which file may be damaged, and how much.
type damageSpec struct {
	Pattern  string
	MaxBytes int64
	Seed     fault.Seed
}

// provenDamage is damage, and whether it was read back through the mount, as the node will.
type provenDamage struct {
	lossyfs.Damage
	Proven bool
}

// damageable marks nodes as damaged on the board, and returns those that the board allowed. why is
// the reason for rejecting the others.
func damageable(c fault.Cluster, nodes []string, id int) (allowed []string, why error) {
	for _, node := range nodes {
		if err := c.Board().Damage(node, id, len(fault.Alike(c, node))); err != nil {
			why = err
			continue
		}
		allowed = append(allowed, node)
	}
	return allowed, why
}

// Inject kills the nodes and damages a file of each.
func (f *decay) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	hosts, err := fault.TakeHosts(ctx, c, f.planned, "down", r)
	if err != nil {
		return history.Evidence{}, err
	}
	var why error
	hosts = slices.DeleteFunc(hosts, func(h fault.Host) bool {
		refused := f.admit(ctx, c, h.Node)
		if refused != nil {
			why = refused
			c.Board().Release(h.Node, f.planned.ID)
		}
		return refused != nil
	})
	switch {
	case len(hosts) == 0 && why != nil:
		return fault.Skip(why.Error()), nil
	case len(hosts) == 0:
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	e, start := history.Evidence{Proven: true}, time.Now()
	for _, h := range hosts {
		e.Nodes = append(e.Nodes, h.Node)
	}
	f.down = slices.Clone(e.Nodes)
	var said []string
	for _, h := range hosts {
		d, proven, err := f.damage(ctx, c, h, r)
		if err != nil {
			return e, err
		}
		e.Proven = e.Proven && proven
		said = append(said, fmt.Sprintf("%s on %s %s", d.Path, h.Node, f.describe(d)))
	}
	e.Applied = time.Since(start)
	e.Summary = fmt.Sprintf("killed %s and damaged data: %s", fault.Named(f.planned.Target, e.Nodes), strings.Join(said, "; "))
	return e, nil
}

// admit prepares a node and marks it as damaged, or returns why it must be spared.
func (f *decay) admit(ctx context.Context, c fault.Cluster, node string) error {
	if f.prepare != nil {
		if err := f.prepare(ctx, c, node); err != nil {
			return err
		}
	}
	_, why := damageable(c, []string{node}, f.planned.ID)
	return why
}

// damage damages a file of one node, and reports whether it was seen.
func (f *decay) damage(ctx context.Context, c fault.Cluster, h fault.Host, r *rand.Rand) (d lossyfs.Damage, proven bool, err error) {
	disk, err := diskOf(c, h.Node)
	if err != nil {
		return d, false, err
	}
	if _, err := lifecycle.Kill(ctx, c, h); err != nil {
		return d, false, err
	}
	done, err := f.harm(ctx, disk, h.Node, fault.DrawSeed(r))
	if err != nil {
		return d, false, fmt.Errorf("%s: %w", h.Node, err)
	}
	return done.Damage, done.Proven, nil
}

// Heal starts the nodes with their damaged data. It keeps those that it could not start for the
// next call.
func (f *decay) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if len(f.down) == 0 {
		return fault.Skip("nothing was damaged"), nil
	}
	nodes := f.down
	var err error
	_, f.down, err = lifecycle.Restore(ctx, c, f.planned.ID, nodes, func(node string) (time.Duration, error) { return lifecycle.Start(ctx, c, node) })
	e := history.Evidence{Nodes: nodes, Proven: err == nil}
	if err != nil {
		return e, err
	}
	e.Summary = fmt.Sprintf("started %s with damaged data%s", fault.Joined(nodes), lifecycle.StayDown(c.Board(), nodes))
	return e, nil
}
