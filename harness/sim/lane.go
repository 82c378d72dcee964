package sim

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/nemesis"
)

// lane runs the faults of one lane of a plan, one after the other. It is a task, and also
// implements the cluster for package nemesis. So faults choose their targets with the same code as
// in real runs.
type lane struct {
	*cluster
	*task
	number int // negative: the process number of its events in the history
	record *harness.Recorder
	asker  harness.Simulated // for short questions
	orders harness.Simulated // for commands that take longer
	began  time.Duration     // of the current step
}

// effect is a kind of fault in the simulation.
type effect interface {
	// inject puts the fault in. If it finds no target, the evidence is skipped, and inject may be
	// called again.
	inject(l *lane, p history.PlannedFault, r *rand.Rand) (history.Evidence, error)
	// heal takes the fault out.
	heal(l *lane) (history.Evidence, error)
}

// ongoing is an effect that also acts between inject and heal, until a time of the world.
type ongoing interface {
	goOn(l *lane, until time.Duration, r *rand.Rand)
}

// effects has the kinds of fault that can be simulated, by their names in package nemesis.
var effects = map[string]func() effect{
	"clock":         func() effect { return &skewed{} },
	"restart":       func() effect { return &restart{} },
	"crash-loop":    func() effect { return &crashLoop{} },
	"kill-snapshot": func() effect { return &killSnapshot{} },
	"leader-kill":   func() effect { return &leaderKill{} },
	"transfer":      func() effect { return &realFault{} },
	"membership":    func() effect { return &realFault{} },
	"reshard":       func() effect { return &realFault{} },
	"kill":          func() effect { return &kill{} },
	"power":         func() effect { return &kill{power: true} },
	"pause":         func() effect { return &pause{} },
	"freeze":        func() effect { return &pause{} },
	"partition":     func() effect { return &linkFault{make: cutOff} },
	"delay":         func() effect { return &linkFault{make: delayed} },
	"loss":          func() effect { return &linkFault{make: lossy} },
	"corrupt":       func() effect { return &linkFault{make: corrupted} },
	"duplicate":     func() effect { return &linkFault{make: doubled} },
	"reorder":       func() effect { return &linkFault{make: reordered} },
	"bandwidth":     func() effect { return &linkFault{make: limited} },
	"disk-full":     func() effect { return &diskFault{} },
	"disk-error":    func() effect { return &diskFault{} },
	"disk-slow":     func() effect { return &diskFault{} },
	"bit-flip":      func() effect { return &bitFlip{} },
	"truncate":      func() effect { return &decay{harm: cutOffEnd} },
}

// Kinds returns the kinds of fault that can be simulated, sorted.
func Kinds() []string { return slices.Sorted(maps.Keys(effects)) }

// able returns an error if a plan has a fault that cannot be simulated.
func able(plan []history.PlannedFault) error {
	for _, p := range plan {
		if effects[p.Kind] == nil {
			return nemesis.UnknownError{Field: "fault to be simulated", Given: p.Kind, Allowed: Kinds()}
		}
		if p.Target == nemesis.Clients {
			return fmt.Errorf("fault %s: the links of clients cannot be simulated", p)
		}
		kind, err := nemesis.Find(p.Kind)
		if err == nil {
			_, err = kind.New(p)
		}
		if err != nil {
			return fmt.Errorf("fault %d: %w", p.ID, err)
		}
	}
	return nil
}

// startFaults starts the lanes of a plan. The plan's times count from now. When left is 0, all
// lanes have ended, and all faults are healed.
func (c *cluster) startFaults(plan []history.PlannedFault, record *harness.Recorder) (left *int) {
	start := c.world.now
	byLane := make(map[string][]history.PlannedFault)
	var names []string
	for _, p := range plan {
		if byLane[p.Lane] == nil {
			names = append(names, p.Lane)
		}
		byLane[p.Lane] = append(byLane[p.Lane], p)
	}
	left = new(int)
	*left = len(names)
	for _, name := range names {
		c.world.spawn(func(t *task) {
			l := c.newLane(t, record)
			for _, p := range byLane[name] {
				l.carryOut(p, start)
			}
			*left--
		})
	}
	return left
}

// hold puts all faults in at once, without regard to their times, and heals them at a time of the
// world. When left is 0, all are healed.
func (c *cluster) hold(plan []history.PlannedFault, record *harness.Recorder, until time.Duration) (left *int) {
	left = new(int)
	*left = len(plan)
	for _, p := range plan {
		c.world.spawn(func(t *task) {
			l := c.newLane(t, record)
			l.putIn(p, l.now(), func(effect, *rand.Rand) { l.sleep(until - l.now()) })
			*left--
		})
	}
	return left
}

// newLane returns a lane for a task, with the next number.
func (c *cluster) newLane(t *task, record *harness.Recorder) *lane {
	c.lanes++
	return &lane{cluster: c, task: t, number: -c.lanes, record: record, asker: c.asking(t, askTime), orders: c.asking(t, orderTime)}
}

// carryOut puts a fault in and heals it, both at their times. If the fault finds no target, it
// tries again until half of its time is over.
func (l *lane) carryOut(p history.PlannedFault, start time.Duration) {
	if !l.sleep(start + time.Duration(p.At) - l.now()) {
		return
	}
	l.putIn(p, start+time.Duration(p.At), func(e effect, draws *rand.Rand) {
		until := start + time.Duration(p.At+p.For)
		if lasting, ok := e.(ongoing); ok {
			lasting.goOn(l, until, draws)
		}
		l.sleep(until - l.now())
	})
}

// putIn puts a fault in, calls meanwhile, and then heals the fault.
func (l *lane) putIn(p history.PlannedFault, planned time.Duration, meanwhile func(e effect, draws *rand.Rand)) {
	const again = 100 * time.Millisecond
	e := effects[p.Kind]()
	draws := rand.New(rand.NewPCG(uint64(p.Seed), uint64(p.ID)))
	l.step(p, history.StepInject, func() (history.Evidence, error) {
		for {
			seen, err := e.inject(l, p, draws)
			if errors.Is(err, nemesis.ErrNoLeader) || errors.Is(err, nemesis.ErrQuorum) || errors.Is(err, nemesis.ErrNoMove) {
				seen, err = nemesis.Skip(err.Error()), nil
			}
			if spared := l.board.Spared(p.ID); len(spared) > 0 {
				seen.Summary += "; left alone to keep a quorum: " + strings.Join(spared, ", ")
			}
			if seen.Skipped {
				l.board.Relieve(p.ID)
			}
			if err != nil || !seen.Skipped || l.now() > planned+time.Duration(p.For/2) || !l.sleep(again) {
				return seen, err
			}
		}
	})
	meanwhile(e, draws)
	l.step(p, history.StepHeal, func() (history.Evidence, error) { return e.heal(l) })
	l.board.Relieve(p.ID)
}

// aiming returns the context in which a fault finds its nodes. If it waits for a move, it does so
// in virtual time, and its step begins afterwards.
func (l *lane) aiming(p history.PlannedFault) context.Context {
	if !nemesis.AtMove(p.Target) {
		return context.Background()
	}
	return nemesis.OnMoment(l.timed(), func() { l.began = l.now() })
}

// see waits until a fault has an effect, for at most half of its time, and reports whether it has.
func (l *lane) see(p history.PlannedFault, effect func() bool) bool {
	const look = 5 * time.Millisecond
	for until := l.now() + time.Duration(p.For/2); !effect() && l.now() < until && l.sleep(look); {
	}
	return effect()
}

func (l *lane) now() time.Duration { return l.cluster.world.now }

// step runs one step of a fault, and records its evidence.
func (l *lane) step(p history.PlannedFault, step string, do func() (history.Evidence, error)) {
	l.event(p, history.Invoke, map[string]any{"fault": p.ID, "step": step, "target": p.Target}, "")
	l.began = l.now()
	e, err := do()
	e.Fault, e.Kind, e.Step, e.Time, e.Took = p.ID, p.Kind, step, l.began, l.now()-l.began
	if err != nil {
		e.Error, e.Proven = err.Error(), false
	}
	l.event(p, history.Info, map[string]any{"fault": p.ID, "step": step, "nodes": e.Nodes, "proven": e.Proven}, e.Error)
	l.record.Evidence(e)
}

func (l *lane) event(p history.PlannedFault, t history.Type, value map[string]any, failed string) {
	b, _ := json.Marshal(value) // cannot fail: strings, numbers and lists of them
	l.record.Event(history.Op{Process: l.number, Type: t, F: p.Kind, Value: b, Error: failed})
}

// Nodes returns the names of the members.
func (l *lane) Nodes() []string { return l.names() }

// Host reports whether a node is running. The Host has no process, since the node is simulated.
func (l *lane) Host(node string) (nemesis.Host, bool) {
	n, err := l.node(node)
	if err != nil || l.machines[node].process == nil {
		return nemesis.Host{}, false
	}
	return nemesis.Host{Node: node, IP: n.IP, Port: l.system.PeerPort()}, true
}

// Peer returns the address at which a node answers its peers.
func (l *lane) Peer(node string) netip.AddrPort {
	n, err := l.node(node)
	if err != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(n.IP, l.system.PeerPort())
}

// Bridge returns "", since there is no bridge.
func (l *lane) Bridge() string { return "" }

// Tag returns a constant, since simulated runs leave nothing on the machine.
func (l *lane) Tag() string { return "sim" }

// Board returns the board of nodes that faults have taken.
func (l *lane) Board() *nemesis.Board { return &l.board }

// leaderWait is how long a fault waits for a leader, in virtual time.
const leaderWait = 3 * time.Second

// Leader asks all nodes, until one answers that it leads. In a sharded system it asks each group in
// turn.
func (l *lane) Leader(ctx context.Context) (string, error) {
	if group := l.turns.Next(l.test); group != "" {
		return l.RoleLeader(ctx, group)
	}
	v, err := l.Lead(ctx)
	return v.Node, err
}

// Kill ends a node's process.
func (l *lane) Kill(_ context.Context, node string) error {
	if _, err := l.node(node); err != nil {
		return err
	}
	l.machines[node].kill()
	return nil
}

// Start starts a node that is down.
func (l *lane) Start(_ context.Context, node string) error {
	if _, err := l.node(node); err != nil {
		return err
	}
	if l.machines[node].process != nil {
		return fmt.Errorf("start %s: it is already running", node)
	}
	l.machines[node].start()
	return nil
}
