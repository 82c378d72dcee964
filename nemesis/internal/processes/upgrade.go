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
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// Optional arguments of an upgrade.
const (
	ArgTo   = "to"   // the other version: a program, an image, or what the system calls it
	argThen = "then" // back, the default, or stay
)

// Upgradable is a Cluster whose nodes can run another version of their program.
type Upgradable interface {
	// Upgrade sets the version that a stopped node runs from now on. "" is its original version.
	Upgrade(ctx context.Context, node, version string) error
	// NextVersion returns the version that the test specifies for a node, or "" if there is none.
	NextVersion(node string) string
}

// Upgrade performs a rolling upgrade.
var Upgrade = fault.Kind{
	Name:      "upgrade",
	Doc:       "Performs a rolling upgrade to another version, and rolls back when healed.",
	Targets:   []string{fault.All, fault.Minority, fault.Leader, fault.Majority, fault.One, fault.Random},
	Effects:   []history.Effect{history.EffectExit},
	How:       "each node is shut down and restarted on its data with the other program or image; the next follows once it is serving again",
	Needs:     "another version: a program or image, set with `--upgrade` or the argument `to`",
	Proof:     "the SHA-256 of the running program, or the container's image, has changed; after the heal it is the original again",
	Exclusive: true,
	Draw:      drawUpgrade,
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, []string{ArgTo, argThen}); err != nil {
			return nil, err
		}
		if then := p.Args[argThen]; !slices.Contains([]string{"", "back", "stay"}, then) {
			return nil, fault.UnknownError{Field: "upgrade argument then", Given: then, Allowed: []string{"back", "stay"}}
		}
		return &upgrade{planned: p}, nil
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

// fitsVersion returns an error if the run names no other version, or a file that does not exist.
func fitsVersion(s fault.Setting) error {
	version := cmp.Or(s.Planned.Args[ArgTo], s.Test.Upgrade)
	if version == "" {
		return errors.New("it needs a version to upgrade to: set one with --upgrade, or with to= in a plan")
	}
	if strings.HasPrefix(version, "/") || strings.HasPrefix(version, ".") {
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
	tell    fault.Teller

	rolling *background        // upgrades all nodes but the first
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
	nodes, err := fault.Pick(ctx, c, f.planned.Target, r)
	if err != nil {
		return history.Evidence{}, err
	}
	to := func(node string) string { return cmp.Or(f.planned.Args[ArgTo], u.NextVersion(node)) }
	nodes = slices.DeleteFunc(nodes, func(node string) bool { return to(node) == "" })
	r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	f.own = make(map[string]version)
	for i, node := range nodes {
		e, taken, err := f.replace(ctx, c, node, to(node))
		if !taken {
			continue
		}
		if err == nil {
			f.rolling = inBackground(ctx, func(ctx context.Context, stop <-chan struct{}) error {
				return f.roll(ctx, c, nodes[i+1:], to, stop)
			})
		}
		return e, err
	}
	return fault.SkipTarget(c, f.planned.Target), nil
}

// roll upgrades the remaining nodes, and reports each.
func (f *upgrade) roll(ctx context.Context, c fault.Cluster, nodes []string, to func(node string) string, stop <-chan struct{}) error {
	for _, node := range nodes {
		if stopped(stop) {
			return nil
		}
		awaitQuorum(ctx, c, node, f.planned.ID, stop)
		began := time.Now()
		e, taken, err := f.replace(ctx, c, node, to(node))
		if taken && f.tell != nil {
			f.tell(history.StepChange, time.Since(began), e, err)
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
	began := time.Now()
	before := versionOf(h)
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
	if _, err := lifecycle.Start(ctx, c, node); err != nil {
		return e, true, err
	}
	unable := awaitServing(ctx, c, node)
	if unable != nil && to != "" {
		return e, true, unable
	}
	e.Applied = time.Since(began)
	h, _ = c.Host(node)
	now := versionOf(h)
	e.Proven = now != before && now != version{}
	e.Measures = map[string]float64{node + "_replaced_ms": fault.Milliseconds(e.Applied)}
	e.Summary = fmt.Sprintf("%s now runs %s instead of %s; serving again after %.0f ms", node, now, before, fault.Milliseconds(e.Applied))
	if to == "" {
		e.Proven = now == f.own[node]
		delete(f.own, node)
	}
	// the harness restarts it after the last heal, and checks whether it recovers
	if unable != nil {
		e.Proven, e.Summary = true, fmt.Sprintf("%s was rolled back, but is not serving: %v", node, unable)
	}
	c.Board().Release(node, f.planned.ID)
	f.current = ""
	return e, true, nil
}

// Heal stops the upgrade and rolls the nodes back one at a time, unless then=stay.
func (f *upgrade) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	var trouble error
	if f.rolling != nil {
		if trouble = f.rolling.end(ctx); errors.Is(trouble, errStillGoing) {
			return history.Evidence{}, trouble
		}
		f.rolling = nil
	}
	if len(f.own) == 0 && f.current == "" {
		return fault.Skip("no node was upgraded"), nil
	}
	if _, changed := f.own[f.current]; f.current != "" && !changed || f.planned.Args[argThen] == "stay" {
		if err := f.startCurrent(ctx, c); err != nil {
			return history.Evidence{}, err
		}
	}
	e := history.Evidence{Proven: true, Measures: make(map[string]float64)}
	if f.planned.Args[argThen] == "stay" {
		e.Nodes = slices.Sorted(maps.Keys(f.own))
		e.Summary = "the new version stays on " + fault.Joined(e.Nodes)
		return e, nil
	}
	var said []string
	for _, node := range slices.Sorted(maps.Keys(f.own)) {
		one, taken, err := f.replace(ctx, c, node, "")
		if err != nil {
			return e, errors.Join(trouble, err)
		}
		if !taken {
			return e, fmt.Errorf("%s is held by another fault", node)
		}
		e.Nodes, e.Proven = append(e.Nodes, node), e.Proven && one.Proven
		e.Applied += one.Applied
		for name, value := range one.Measures {
			e.Measures[name] = value
		}
		said = append(said, one.Summary)
	}
	e.Summary = strings.Join(said, "; ")
	if trouble != nil {
		e.Summary += fmt.Sprintf("; the upgrade had stopped early: %v", trouble)
	}
	return e, nil
}
