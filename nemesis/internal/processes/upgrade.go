package processes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// Optional arguments of an upgrade.
const (
	ArgTo   = "to"   // the other version: a program, an image, or what the system calls it
	argThen = "then" // one of endings
	argWait = "wait" // the time between two nodes; 0 by default
)

// What the heal of an upgrade does.
const (
	goBack = "back"   // roll back the upgraded nodes; the default
	stay   = "stay"   // nothing
	finish = "finish" // upgrade the remaining nodes
)

var endings = []string{goBack, stay, finish}

// Upgradable is a Cluster whose nodes can run another version of their program.
type Upgradable interface {
	// Upgrade sets the version that a stopped node runs from now on. "" is its original version.
	Upgrade(ctx context.Context, node, version string) error
	// NextVersion returns the version that the test specifies for a node, or "" if there is none or
	// the node already has it.
	NextVersion(node string) string
}

// Upgrade performs a rolling upgrade.
var Upgrade = fault.Kind{
	Name:      "upgrade",
	Doc:       "Performs a rolling upgrade to another version, and rolls back when healed.",
	Targets:   []string{fault.All, fault.Minority, fault.Leader, fault.Majority, fault.One, fault.Random},
	Class:     faultclass.Admin,
	Simulated: true,
	Effects:   []history.Effect{history.EffectExit},
	How:       "each node is shut down and restarted on its data with the other program or image; the next follows once it is serving again",
	Needs:     "another version: a program or image, set with `--upgrade-from`, `--upgrade` or the argument `to`",
	Proof:     "the SHA-256 of the running program, or the container's image, has changed; after the heal it is the original again",
	Exclusive: true,
	Draw:      drawUpgrade,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, []string{ArgTo, argThen, argWait}); err != nil {
			return nil, err
		}
		if then := p.Args[argThen]; then != "" && !slices.Contains(endings, then) {
			return nil, fault.UnknownError{Field: "upgrade argument then", Given: then, Allowed: endings}
		}
		f := &upgrade{planned: p}
		var err error
		if p.Args[argWait] != "" {
			f.wait, err = fault.Span{Max: time.Hour}.Parse(p, argWait)
		}
		return f, err
	},
	Fits: fitsVersion,
	Able: func(c fault.Cluster) error {
		_, err := upgradable(c)
		return err
	},
}

func drawUpgrade(r *rand.Rand, allowed []string) history.PlannedFault {
	p := fault.DrawAimed(r, allowed)
	p.For *= 2 // several nodes restart in that time
	return p
}

// PlanUpgrade returns the upgrade of all nodes of a test that starts them with an older version.
// The versions are mixed for a random part of the run. If mayReturn is set, half of all upgrades
// are rolled back.
func PlanUpgrade(r *rand.Rand, t history.Test, mayReturn bool) history.PlannedFault {
	const restartTime = 2 * time.Second // of a node that is slow to start
	length, nodes := time.Duration(t.Time), time.Duration(t.Nodes)
	at, wait := fault.Between(r, length/8, length/3), fault.Between(r, 0, length/2/nodes)
	p := history.PlannedFault{
		Kind: Upgrade.Name, Lane: Upgrade.Name, Target: fault.All, Seed: int64(r.Uint64() >> 12), Args: map[string]string{argThen: finish},
		At: history.Duration(at), For: history.Duration(min((nodes-1)*(wait+restartTime)+length/32, length*7/8-at).Round(time.Millisecond)),
	}
	if t.Nodes > 1 {
		p.Args[argWait] = wait.String()
	}
	if mayReturn && r.IntN(2) == 0 {
		p.Args[argThen], p.For = goBack, history.Duration(fault.Between(r, length/8, length/2))
	}
	return p
}

// fitsVersion returns an error if the run names no other version, or a file that does not exist.
func fitsVersion(s fault.Setting) error {
	version := cmp.Or(s.Planned.Args[ArgTo], s.Test.Upgrade, s.Test.UpgradeFrom)
	if version == "" {
		return errors.New("it needs another version: set one with --upgrade-from or --upgrade, or with to= in a plan")
	}
	if _, found := s.Test.Versions[version]; !found && (strings.HasPrefix(version, "/") || strings.HasPrefix(version, ".")) {
		if _, err := os.Stat(version); err != nil {
			return fmt.Errorf("version to upgrade to: %w", err)
		}
	}
	return nil
}

func upgradable(c fault.Cluster) (Upgradable, error) {
	if u, ok := c.(Upgradable); ok {
		return u, nil
	}
	return nil, errors.New("this cluster cannot change the program of its nodes")
}

// upgrade is one planned upgrade.
type upgrade struct {
	planned history.PlannedFault
	wait    time.Duration
	tell    fault.Teller

	rolling *background        // upgrades all nodes but the first
	left    []string           // the nodes that have yet to be upgraded
	current string             // the node being upgraded
	own     map[string]version // original versions of the upgraded nodes
}

// Report sets the function that records the upgrade of each node after the first.
func (f *upgrade) Report(tell fault.Teller) { f.tell = tell }

// HealTime allows for rolling back all nodes, one at a time.
func (f *upgrade) HealTime() time.Duration { return 10 * serveTime }

// Inject upgrades the first node, and leaves the others to the background.
func (f *upgrade) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	u, err := upgradable(c)
	if err != nil {
		return history.Evidence{}, err
	}
	nodes, err := fault.PickAmong(ctx, c, f.planned.Target, r, func(node string) bool { return f.next(u, node) != "" && !c.Board().Protected(node) })
	if err != nil {
		return history.Evidence{}, err
	}
	r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	f.own = make(map[string]version)
	for i, node := range nodes {
		e, taken, err := f.replace(ctx, c, node, f.next(u, node))
		if !taken {
			continue
		}
		if err == nil {
			f.left = slices.Concat(nodes[i+1:], nodes[:i])
			f.rolling = inBackground(ctx, func(ctx context.Context, stop <-chan struct{}) error { return f.roll(ctx, c, f.wait, stop) })
		}
		return e, err
	}
	return fault.SkipTarget(c, f.planned.Target), nil
}

// next returns the version to which a node is upgraded, or "" if it is not.
func (f *upgrade) next(u Upgradable, node string) string {
	return cmp.Or(f.planned.Args[ArgTo], u.NextVersion(node))
}

// retryInterval is how often an upgrade tries a node that another fault holds.
const retryInterval = 100 * time.Millisecond

// roll upgrades the remaining nodes with some time between them, and reports each. A node that is
// down goes to the back.
func (f *upgrade) roll(ctx context.Context, c fault.Cluster, between time.Duration, stop <-chan struct{}) error {
	for wait := between; len(f.left) > 0 && !sched.WaitFor(ctx, stop, wait) && !sched.Closed(stop) && ctx.Err() == nil; {
		node, began := f.left[0], sched.Now(ctx)
		to := f.next(c.(Upgradable), node)
		if f.left = f.left[1:]; to == "" || c.Board().Kept(node) != "" { // it has been replaced or lost
			continue
		}
		e, taken, err := f.replace(ctx, c, node, to)
		if wait = between; !taken {
			f.left, wait = append(f.left, node), retryInterval
		} else if f.tell != nil {
			f.tell(history.StepChange, sched.Since(ctx, began), e, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// replace switches one node to a version, or back to its original one if to is empty, and waits
// until it serves. It skips a node that is down or held by another fault.
func (f *upgrade) replace(ctx context.Context, c fault.Cluster, node, to string) (e history.Evidence, taken bool, err error) {
	e.Nodes = []string{node}
	if c.Board().Claim(node, f.planned.ID, "changing version") != nil {
		return e, false, nil
	}
	h, up := c.Host(node)
	if !up && to != "" {
		c.Board().Release(node, f.planned.ID)
		return e, false, nil
	}
	f.current = node
	ctx = context.WithoutCancel(ctx) // a node is not left halfway when the main phase ends
	began := sched.Now(ctx)
	before := runningVersion(c, h)
	if up {
		if _, err := shutDown(ctx, c, h, lifecycle.StopSignal(h)); err != nil {
			return e, true, err
		}
	}
	u, err := upgradable(c)
	if err != nil {
		return e, true, err
	}
	if err := u.Upgrade(ctx, node, to); err != nil {
		return e, true, fmt.Errorf("change the version of %s: %w", node, err)
	}
	if to != "" {
		f.own[node] = before
	}
	var now version
	var unable error
	err = startShared(ctx, c, node, f.planned.ID, func() error {
		unable = awaitServing(ctx, c, node)
		h, _ = c.Host(node)
		now = runningVersion(c, h)
		return nil
	})
	if err != nil || unable != nil && to != "" {
		return e, true, cmp.Or(err, unable)
	}
	e.Applied = sched.Since(ctx, began)
	e.Proven = now != before && now != version{}
	e.Measures = map[string]float64{node + "_replaced_ms": fault.Milliseconds(e.Applied)}
	did := "upgraded"
	if to == "" {
		did, e.Proven = "rolled back", now == f.own[node]
		delete(f.own, node)
	}
	e.Summary = fmt.Sprintf("%s %s, which now runs %s instead of %s; serving again after %.0f ms", did, node, now, before, fault.Milliseconds(e.Applied))
	// the harness restarts it after the last heal, and checks whether it recovers
	if unable != nil {
		e.Proven, e.Summary = true, fmt.Sprintf("%s was rolled back, but is not serving: %v", node, unable)
	}
	c.Board().Release(node, f.planned.ID)
	f.current = ""
	return e, true, nil
}

// Heal stops the upgrade, and does what the argument then says.
func (f *upgrade) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	var trouble error
	if f.rolling != nil {
		if trouble = f.rolling.end(ctx); errors.Is(trouble, errStillGoing) {
			return history.Evidence{}, trouble
		}
		f.rolling = nil
	}
	then := cmp.Or(f.planned.Args[argThen], goBack)
	if then == finish && trouble == nil {
		finishing, cancel := sched.WithTimeout(ctx, serveTime)
		trouble = f.roll(finishing, c, 0, nil)
		cancel()
	}
	if len(f.own) == 0 && f.current == "" {
		return fault.Skip("no node was upgraded"), nil
	}
	if _, changed := f.own[f.current]; f.current != "" && !changed || then != goBack {
		if err := f.startCurrent(ctx, c); err != nil {
			return history.Evidence{}, err
		}
	}
	e := history.Evidence{Proven: true, Measures: make(map[string]float64)}
	if then != goBack {
		e.Nodes = slices.Sorted(maps.Keys(f.own))
		e.Summary = "the new version stays on " + fault.Joined(e.Nodes)
		if trouble != nil {
			e.Summary += fmt.Sprintf("; the upgrade had stopped early: %v", trouble)
		}
		return e, nil
	}
	var said []string
	for _, node := range slices.Sorted(maps.Keys(f.own)) {
		one, err := f.rollBack(ctx, c, node)
		if err != nil {
			return e, errors.Join(trouble, err)
		}
		e.Nodes, e.Proven = append(e.Nodes, node), e.Proven && one.Proven
		e.Applied += one.Applied
		maps.Copy(e.Measures, one.Measures)
		said = append(said, one.Summary)
	}
	e.Summary = strings.Join(said, "; ")
	if trouble != nil {
		e.Summary += fmt.Sprintf("; the upgrade had stopped early: %v", trouble)
	}
	return e, nil
}

// rollBack returns a node to its original version, once no other fault holds it. One that stays
// down for the rest of the run, or has left the cluster, keeps its version.
func (f *upgrade) rollBack(ctx context.Context, c fault.Cluster, node string) (history.Evidence, error) {
	for until := sched.Now(ctx).Add(serveTime); c.Board().Kept(node) == "" && sched.Now(ctx).Before(until); {
		if e, taken, err := f.replace(ctx, c, node, ""); taken || err != nil {
			return e, err
		}
		if !sched.Sleep(ctx, retryInterval) {
			return history.Evidence{}, fmt.Errorf("%s is held by another fault", node)
		}
	}
	return history.Evidence{Proven: true, Summary: node + " was not rolled back, since another fault holds it"}, nil
}
