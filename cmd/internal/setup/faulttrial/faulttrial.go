// Package faulttrial injects faults into small temporary clusters, to find out whether they work on
// this machine and how long they take.
package faulttrial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/cmd/internal/setup/echo"
	"rift/harness"
	"rift/harness/history"
	"rift/harness/system"
	"rift/internal/base/sched"
	"rift/internal/search/trial/runner"
	"rift/internal/search/trial/runspec"
	"rift/nemesis"
)

// Nodes is the size of a temporary cluster.
const Nodes = 3

const (
	spares = 1 // for membership faults
	// A fault may wait for half of its length to take effect. A trial heals it as soon as it has.
	length  = 20 * time.Second
	maxTime = time.Minute // limit for one trial
)

// Trial is one trial of a kind of fault.
type Trial struct {
	Kind   nemesis.Kind
	System string // the system that it was tried on
	harness.Trial
}

// Failure says why a trial is not proven.
func (t Trial) Failure() string {
	if t.Err != nil {
		return t.Err.Error()
	}
	e := t.Inject
	if e.Proven {
		e = t.Heal
	}
	return e.Step + ": " + cmp.Or(e.Error, e.Summary)
}

// InjectMS returns how many milliseconds it took to inject the fault.
func (t Trial) InjectMS() float64 { return milliseconds(duration(t.Inject)) }

// HealMS returns how many milliseconds it took to heal the fault.
func (t Trial) HealMS() float64 { return milliseconds(duration(t.Heal)) }

// duration returns how long it took to apply a step. If that was not measured separately, it
// includes the time to verify the effect.
func duration(e history.Evidence) time.Duration { return cmp.Or(e.Applied, e.Took) }

func milliseconds(d time.Duration) float64 {
	return float64(d.Round(time.Microsecond)) / float64(time.Millisecond)
}

// Wanted selects the faults to try, and how often.
type Wanted struct {
	Kinds []nemesis.Kind // default: all
	Times int            // trials of each kind
}

// Each tries faults on the runner's kind of cluster, and calls take with each trial. Disk faults
// get a separate cluster, so that the others can be tried on machines without lossy disks.
func Each(ctx context.Context, r runner.Runner, w Wanted, take func(Trial)) error {
	if len(w.Kinds) == 0 {
		w.Kinds = nemesis.Kinds
	}
	for _, disk := range []string{"", runspec.DefaultDisk} {
		t := trials{runner: r, disk: disk, n: w.Times, take: take}
		kinds := slices.DeleteFunc(slices.Clone(w.Kinds), func(k nemesis.Kind) bool { return k.Disk != (disk != "") })
		if len(kinds) == 0 {
			continue
		}
		if err := t.try(ctx, kinds); err != nil {
			return err
		}
	}
	return nil
}

// trials holds the settings that a series of trials shares.
type trials struct {
	runner runner.Runner
	disk   string // model of the nodes' disks; empty: the machine's own
	n      int    // trials of each kind of fault
	take   func(Trial)
}

// try tries each kind of fault on echo nodes. Those that have no effect there, such as membership
// changes, are tried again on reference nodes.
func (t trials) try(ctx context.Context, kinds []nemesis.Kind) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the rift executable: %w", err)
	}
	var onEcho, rest []nemesis.Kind
	for _, k := range kinds {
		if k.Name == "close-connections" { // it would wait in vain for a connection between echo nodes
			rest = append(rest, k)
		} else {
			onEcho = append(onEcho, k)
		}
	}
	err = t.tryOn(ctx, system.Echo{Program: self, Args: []string{echo.Command}}, onEcho, func(one Trial, first bool) (more bool) {
		if first && !one.Proven() {
			rest = append(rest, one.Kind)
			return false
		}
		t.take(one)
		return true
	})
	if err != nil {
		return t.failed(ctx, kinds, err)
	}
	for _, s := range []harness.System{system.Reference{}, system.Sharded{}} {
		kinds := slices.DeleteFunc(slices.Clone(rest), func(k nemesis.Kind) bool { return referenceFor(k) != s.Name() })
		if err := t.tryOnReference(ctx, s, kinds); err != nil {
			return err
		}
	}
	return nil
}

// referenceFor names the system of reference nodes on which a kind of fault is tried.
func referenceFor(k nemesis.Kind) string {
	if k.Name == "reshard" {
		return system.Sharded{}.Name()
	}
	return system.Reference{}.Name()
}

// tryOnReference tries kinds of fault that cannot be shown on echo nodes.
func (t trials) tryOnReference(ctx context.Context, s harness.System, kinds []nemesis.Kind) error {
	if len(kinds) == 0 {
		return nil
	}
	err := t.tryOn(ctx, s, kinds, func(one Trial, first bool) (more bool) {
		t.take(one)
		return !first || one.Proven()
	})
	if err != nil {
		return t.failed(ctx, kinds, fmt.Errorf("no effect on echo nodes, and on reference nodes: %w", err))
	}
	return nil
}

// failed reports a failed trial for each kind, unless the user interrupted them.
func (t trials) failed(ctx context.Context, kinds []nemesis.Kind, err error) error {
	if ctx.Err() != nil {
		return err
	}
	for _, k := range kinds {
		t.take(Trial{Kind: k, Trial: harness.Trial{Err: err}})
	}
	return nil
}

// tryOn tries kinds of fault on the nodes of one system. Each kind is tried n times, or until take
// returns false.
func (t trials) tryOn(ctx context.Context, s harness.System, kinds []nemesis.Kind, take func(one Trial, first bool) (more bool)) (err error) {
	test := history.Test{Nodes: Nodes, Spares: spares, System: s.Name(), Disk: t.disk}
	if sharded, ok := s.(system.Sharded); ok {
		test.Options = map[string]string{"replicas": "1", "gateways": "1", "move-pause": "0s"}
		test.Nodes, test.Spares = sharded.Size(test.Options), 0
	}
	spec, done, err := t.runner.Scratch(ctx, s, test)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, done()) }()
	if spec.Test.Upgrade, err = otherProgram(spec.Dir, s); err != nil {
		return err
	}
	id := 0
	return harness.Scratch(ctx, spec, func(c *harness.Cluster) error {
		if _, writes := s.(system.Echo); writes { // the others have no clients here
			awaitWrites(ctx, c)
		}
		for _, k := range kinds {
			for i := range t.n {
				id++
				one := tryOne(ctx, c, draw(k, id))
				if ctx.Err() != nil {
					return harness.ErrInterrupted
				}
				if !take(Trial{k, s.Name(), one}, i == 0) {
					break
				}
			}
		}
		return nil
	})
}

// awaitWrites waits until every node with a lossy disk has written to it. If one never does, the
// trial of a power failure says so.
func awaitWrites(ctx context.Context, c *harness.Cluster) {
	const again = 5 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, length/2)
	defer cancel()
	for _, node := range c.Nodes() {
		for nemesis.Unwritten(c, node) && sched.Sleep(ctx, again) {
		}
	}
}

// otherProgram writes a copy of the node program with one extra byte, to serve as another version.
func otherProgram(dir string, s harness.System) (path string, err error) {
	n := harness.Node{Name: "n1"}
	l, err := s.Launch(n, []harness.Node{n}, history.Test{Nodes: 1})
	if err != nil {
		return "", err
	}
	b, err := os.ReadFile(l.Program)
	if err != nil {
		return "", fmt.Errorf("read the node program: %w", err)
	}
	path = filepath.Join(dir, "other-version")
	return path, os.WriteFile(path, append(b, 0), 0o755)
}

// draw returns a fixed fault of the given kind.
func draw(k nemesis.Kind, id int) history.PlannedFault {
	p := k.Draw(history.Rand(1, "trial/"+k.Name), k.Targets[:1])
	p.ID, p.Kind, p.Lane, p.At, p.Seed, p.For = id, k.Name, k.Name, 0, int64(id), history.Duration(length)
	if k.Disk && slices.Contains(k.Effects, history.EffectDamage) {
		p.Target = "n1" // only a minority may be damaged, so all trials hit the same node
	}
	return p
}

// tryOne injects and heals one fault.
func tryOne(ctx context.Context, c *harness.Cluster, p history.PlannedFault) harness.Trial {
	ctx, cancel := context.WithTimeout(ctx, maxTime)
	defer cancel()
	return c.Try(ctx, p)
}
