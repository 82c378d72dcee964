package processes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/disks"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
	"rift/nemesis/internal/reach"
)

// Optional arguments of a rolling restart.
const (
	argSignal = "signal" // term, the default, or kill
	argRounds = "rounds" // how often each node is restarted; 1 by default
)

var restartSignals = map[string]unix.Signal{"": unix.SIGTERM, "term": unix.SIGTERM, "kill": unix.SIGKILL}

// Restart restarts nodes one after the other.
var Restart = fault.Kind{
	Name:      "restart",
	Doc:       "Performs a rolling restart: shuts each node down, starts it, and waits until it accepts connections from its peers.",
	Targets:   []string{fault.All, fault.Minority, fault.Leader, fault.Majority, fault.One, fault.Random},
	Class:     faultclass.Crashes,
	Simulated: true,
	Harmless:  true,
	Exclusive: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectChange},
	How:       "SIGTERM or SIGKILL, then a restart with the existing data, in random order; the targets are picked anew for each round",
	Needs:     "",
	Proof:     "each exit is observed through the process's pidfd, and the new process accepts connections on the peer port",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argSignal: []string{"term", "term", "kill"}[r.IntN(3)], argRounds: fmt.Sprint(1 + r.IntN(3))}
		return p
	},
	New:  newRestart,
	Able: reach.Able,
}

// maxRounds bounds the rounds. The length of the fault bounds them, too.
const maxRounds = 100

func newRestart(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.Check(p, fault.NodeTargets, []string{argSignal, argRounds}); err != nil {
		return nil, err
	}
	signal, ok := restartSignals[p.Args[argSignal]]
	if !ok {
		return nil, fault.UnknownError{Field: "restart argument signal", Given: p.Args[argSignal], Allowed: []string{"term", "kill"}}
	}
	rounds := 1
	if given, ok := p.Args[argRounds]; ok {
		var err error
		if rounds, err = strconv.Atoi(given); err != nil || rounds < 1 || rounds > maxRounds {
			return nil, fmt.Errorf("invalid restart argument %s %q: must be an integer from 1 to %d", argRounds, given, maxRounds)
		}
	}
	return &restart{planned: p, signal: signal, rounds: rounds}, nil
}

type restart struct {
	planned history.PlannedFault
	signal  unix.Signal
	rounds  int

	rolling *background // restarts all nodes but the first
	current string      // the node that is being restarted
	done    []restarted
}

// restarted is a node that was restarted.
type restarted struct {
	node   string
	down   time.Duration // from its exit until it accepted connections again
	forced bool          // it did not shut down in time, and was killed
}

// String is for summaries.
func (r restarted) String() string {
	text := fmt.Sprintf("%s down for %.0f ms", r.node, fault.Milliseconds(r.down))
	if r.forced {
		text += fmt.Sprintf(" (it did not shut down within %s and was killed)", lifecycle.ShutDownTime)
	}
	return text
}

// Inject restarts the first node, and leaves the others to the background: a rolling restart may
// take as long as the fault.
func (f *restart) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	order, err := f.order(ctx, c, r)
	if err != nil {
		return history.Evidence{}, err
	}
	for len(f.done) == 0 {
		if len(order) == 0 {
			return fault.SkipTarget(c, f.planned.Target), nil
		}
		next := order[0]
		order = order[1:]
		if err := f.restart(ctx, c, next); err != nil {
			return history.Evidence{Nodes: []string{next}}, err
		}
	}
	first := f.done[0]
	summary := fmt.Sprintf("restarted %s with %s: %s", fault.Named(f.planned.Target, []string{first.node}), unix.SignalName(f.signal), first)
	if len(order) > 0 || f.rounds > 1 {
		summary += "; the rolling restart continues"
	}
	draws := rand.New(rand.NewPCG(r.Uint64(), r.Uint64()))
	f.rolling = inBackground(ctx, func(ctx context.Context, stop <-chan struct{}) error {
		return f.roll(ctx, c, order, draws, stop)
	})
	return history.Evidence{
		Nodes: []string{first.node}, Proven: true,
		Measures: map[string]float64{first.node + "_down_ms": fault.Milliseconds(first.down)},
		Summary:  summary,
	}, nil
}

// order picks the nodes of one round, in random order.
func (f *restart) order(ctx context.Context, c fault.Cluster, r *rand.Rand) ([]string, error) {
	nodes, err := fault.Pick(ctx, c, f.planned.Target, r)
	r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes, err
}

// roll restarts the rest of the first round, and the nodes of the rounds that follow.
func (f *restart) roll(ctx context.Context, c fault.Cluster, nodes []string, r *rand.Rand, stop <-chan struct{}) error {
	for round := 1; ; round++ {
		for _, node := range nodes {
			if sched.Closed(stop) {
				return nil
			}
			awaitQuorum(ctx, c, node, f.planned.ID, stop)
			if err := f.restart(ctx, c, node); err != nil {
				return err
			}
		}
		if round == f.rounds || sched.Closed(stop) {
			return nil
		}
		var err error
		if nodes, err = f.order(ctx, c, r); err != nil && !errors.Is(err, fault.ErrNoLeader) {
			return err
		}
	}
}

// awaitQuorum waits until a rolling fault may take its next node, and claims it. If the test keeps
// a quorum, the previous node must have recovered first.
func awaitQuorum(ctx context.Context, c fault.Cluster, node string, id int, stop <-chan struct{}) {
	const interval = 100 * time.Millisecond
	for errors.Is(c.Board().Claim(node, id, "restarting"), board.ErrQuorum) {
		if sched.Closed(stop) || !sched.Sleep(ctx, interval) {
			return
		}
	}
}

// restart restarts one node and waits until it answers its peers. It skips a node that is down, or
// that another fault has taken.
func (f *restart) restart(ctx context.Context, c fault.Cluster, node string) error {
	if c.Board().Claim(node, f.planned.ID, "restarting") != nil {
		return nil
	}
	h, up := c.Host(node)
	if !up {
		c.Board().Release(node, f.planned.ID)
		return nil
	}
	f.current = node
	signal := f.signal
	if signal != unix.SIGKILL {
		signal = lifecycle.StopSignal(h)
	}
	ended, forced, err := f.shutDown(ctx, c, h, signal)
	if err != nil {
		return err
	}
	if err := startShared(ctx, c, node, f.planned.ID, func() error { return awaitPeerPort(ctx, c, node) }); err != nil {
		return err
	}
	f.done = append(f.done, restarted{node, sched.Since(ctx, ended), forced})
	c.Board().Release(node, f.planned.ID)
	f.current = ""
	return nil
}

// shutDown is like the function of that name, and also returns when the node exited. Meanwhile, a
// fault that waits for a call of the shutdown may crash the node, and start it again.
func (f *restart) shutDown(ctx context.Context, c fault.Cluster, h fault.Host, signal unix.Signal) (ended time.Time, forced bool, err error) {
	if signal == unix.SIGKILL {
		err = lifecycle.KillRest(ctx, c, h, false)
		return sched.Now(ctx), false, err
	}
	c.Board().Share(h.Node, f.planned.ID)
	exited, err := signalAndWait(ctx, c, h, signal)
	ended = sched.Now(ctx)
	if crashed, lost := reclaim(ctx, c, h.Node, f.planned.ID); crashed || err != nil {
		return ended, false, cmp.Or(err, lost)
	}
	return ended, !exited, lifecycle.KillRest(ctx, c, h, exited)
}

// startShared starts a node that the fault with an ID holds, and calls await. Meanwhile, a fault
// that waits for a call of the recovery may crash the node; then it begins again.
func startShared(ctx context.Context, c fault.Cluster, node string, id int, await func() error) error {
	for {
		if _, err := lifecycle.Start(ctx, c, node); err != nil {
			return err
		}
		c.Board().Share(node, id)
		err := await()
		if crashed, lost := reclaim(ctx, c, node, id); !crashed || lost != nil {
			return cmp.Or(lost, err)
		}
	}
}

// reclaim waits until no other fault has the node, and reports whether one had it.
func reclaim(ctx context.Context, c fault.Cluster, node string, id int) (waited bool, err error) {
	const interval = 5 * time.Millisecond
	for !c.Board().Reclaim(node, id) {
		if waited = true; !sched.Sleep(ctx, interval) {
			return true, fmt.Errorf("restart %s: another fault keeps it down", node)
		}
	}
	return waited, nil
}

// shutDown stops a node with a signal. It reports whether the node failed to exit in time and had
// to be killed.
func shutDown(ctx context.Context, c fault.Cluster, h fault.Host, signal unix.Signal) (forced bool, err error) {
	exited, err := signalAndWait(ctx, c, h, signal)
	if err != nil {
		return false, err
	}
	return !exited, lifecycle.KillRest(ctx, c, h, exited)
}

// signalAndWait begins a node's shutdown, and reports whether it exits in time.
func signalAndWait(ctx context.Context, c fault.Cluster, h fault.Host, signal unix.Signal) (exited bool, err error) {
	if err := disks.SetStage(ctx, c, h.Node, history.StageShutdown); err != nil {
		return false, fmt.Errorf("shut down %s: %w", h.Node, err)
	}
	return lifecycle.Signal(ctx, c, h, signal)
}

// A simulated cluster has no sockets to connect to.
type simulated interface {
	// Listens reports whether a node accepts connections on its peer port.
	Listens(node string) bool
}

// awaitPeerPort waits until a node accepts connections on its peer port. It connects from inside
// the node's network namespace, where partitions have no effect. That port may be for UDP, so after
// a while it is enough that the node serves.
func awaitPeerPort(ctx context.Context, c fault.Cluster, node string) error {
	const between, triesPerSecond = 10 * time.Millisecond, 100
	ctx, cancel := sched.WithTimeout(ctx, reach.UpTime)
	defer cancel()
	for try := 1; ; try++ {
		h, up := c.Host(node)
		if !up {
			return fmt.Errorf("restart %s: it exited soon after starting; see its log", node)
		}
		// A worker may have no port.
		if s, ok := c.(simulated); h.Port == 0 || ok && s.Listens(node) || !ok && reach.Listens(ctx, h) {
			return nil
		}
		if s, ok := c.(Serving); ok && try%triesPerSecond == 0 && s.Serves(ctx, node) {
			return nil
		}
		if !sched.Sleep(ctx, between) {
			return fmt.Errorf("restart %s: it does not accept connections on port %d after %s", node, h.Port, reach.UpTime)
		}
	}
}

// Heal ends the rolling restart, once the node that is just being restarted runs again.
func (f *restart) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	var trouble error
	if f.rolling != nil {
		if trouble = f.rolling.end(ctx); errors.Is(trouble, errStillGoing) {
			return history.Evidence{}, trouble
		}
		f.rolling = nil
	}
	start := sched.Now(ctx)
	e := history.Evidence{Measures: make(map[string]float64)}
	if f.current != "" {
		_, err := reclaim(ctx, c, f.current, f.planned.ID)
		if err == nil {
			_, err = lifecycle.Start(ctx, c, f.current)
		}
		if err != nil {
			e.Nodes = []string{f.current}
			return e, errors.Join(trouble, err)
		}
		c.Board().Release(f.current, f.planned.ID)
		e.Nodes = append(e.Nodes, f.current)
		f.current = ""
	}
	if len(f.done) == 0 && len(e.Nodes) == 0 {
		return fault.Skip("nothing was restarted"), nil
	}
	e.Applied, e.Proven = sched.Since(ctx, start), true
	f.summarize(&e)
	if trouble != nil {
		e.Summary += fmt.Sprintf("; stopped early: %v", trouble)
	}
	return e, nil
}

// summarize adds to the evidence how long each node was down.
func (f *restart) summarize(e *history.Evidence) {
	var longest restarted
	for _, r := range f.done {
		e.Nodes = lists.AddOnce(e.Nodes, r.node)
		name := r.node + "_down_ms"
		e.Measures[name] = max(e.Measures[name], fault.Milliseconds(r.down))
		if r.down >= longest.down {
			longest = r
		}
	}
	e.Measures["restarts"] = float64(len(f.done))
	e.Summary = "no restart completed; all nodes are running"
	if len(f.done) > 0 {
		e.Summary = fmt.Sprintf("%d rolling restarts of %s; all nodes are running; slowest: %s", len(f.done), fault.Joined(e.Nodes), longest)
	}
	slices.Sort(e.Nodes)
}
