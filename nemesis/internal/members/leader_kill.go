package members

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// LeaderKill is the fault that kills one leader after another.
var LeaderKill = fault.Kind{
	Name:      "leader-kill",
	Doc:       "Kills the leader, and then each newly elected one, while keeping a majority up.",
	Targets:   []string{fault.Leader},
	Class:     faultclass.Crashes,
	Simulated: true,
	Harmless:  true,
	Exclusive: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill},
	How:       "SIGKILL to the node that reports itself as leader; each is restarted with its data after a delay",
	Needs:     "a system that reports its leader",
	Proof:     "each exit is observed through the process's pidfd; all nodes are running after the heal",
	Draw: func(r *rand.Rand, _ []string) history.PlannedFault {
		return history.PlannedFault{
			Target: fault.Leader, For: history.Duration(fault.Between(r, leaderKillMin, leaderKillMax)),
			Args: map[string]string{argEvery: fault.Between(r, everyMin, everyMax).String(), argDown: fault.Between(r, downMin, downMax).String()},
		}
	},
	Fits: fault.NeedsMinority,
	New:  newLeaderKill,
}

// Arguments of a leader-kill.
const (
	// min time between two kills; it takes longer if no new leader is elected in time
	argEvery = "every"
	argDown  = "down" // how long each killed node stays down
)

var (
	everyRange = fault.Span{Min: 100 * time.Millisecond, Max: time.Hour}
	downRange  = fault.Span{Min: 100 * time.Millisecond, Max: time.Hour}
)

// Ranges of generated values. The length is enough for two or three elections, and the time between
// kills lets a new leader do some work. Some nodes are down until there is a new leader, others
// come back before.
const (
	leaderKillMin, leaderKillMax = 5 * time.Second, 12 * time.Second
	everyMin, everyMax           = 2 * time.Second, 5 * time.Second
	downMin, downMax             = 300 * time.Millisecond, 3 * time.Second
)

func newLeaderKill(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.Check(p, []string{fault.Leader}, []string{argEvery, argDown}); err != nil {
		return nil, err
	}
	every, err := everyRange.Parse(p, argEvery)
	if err != nil {
		return nil, err
	}
	down, err := downRange.Parse(p, argDown)
	if err != nil {
		return nil, err
	}
	return &leaderKill{planned: p, every: every, down: down}, nil
}

// leaderKill is one leader-kill fault.
type leaderKill struct {
	planned     history.PlannedFault
	every, down time.Duration
	stop        func() // stops the loop; nil if it was not started

	// While the loop runs, only it may use the fields below.
	killed []string // nodes in the order of their kills
	dead   []deadNode
	err    error // the first error in the loop
}

// deadNode is a node that is down, and when to start it again.
type deadNode struct {
	name    string
	startAt time.Time
}

// Inject kills the leader, and starts a loop that kills the next ones until Heal.
func (k *leaderKill) Inject(ctx context.Context, c fault.Cluster, _ *rand.Rand) (history.Evidence, error) {
	took, skipped, err := k.killLeader(ctx, c)
	switch {
	case err != nil:
		return history.Evidence{Nodes: k.killed}, err
	case skipped != "":
		return fault.Skip(skipped), nil
	}
	first := k.killed[0]
	k.stop = sched.Start(context.WithoutCancel(ctx), func(ctx context.Context) { k.run(ctx, c) })
	return history.Evidence{
		Nodes: []string{first}, Proven: true, Applied: took, Measures: map[string]float64{"ended_ms": fault.Milliseconds(took)},
		Summary: fmt.Sprintf("killed leader %s (exited within %.1f ms); new leaders are killed every %s", first, fault.Milliseconds(took), k.every),
	}, nil
}

// killLeader kills the current leader. If it must not be killed, skipped says why.
func (k *leaderKill) killLeader(ctx context.Context, c fault.Cluster) (took time.Duration, skipped string, err error) {
	leader, err := fault.AskLeader(ctx, c)
	if err != nil {
		return 0, "", err
	}
	peers := c.Nodes()
	if _, err := fault.ShardsOf(c); err == nil { // each group needs its own majority
		peers = fault.Alike(c, leader)
	}
	if left := max(0, countUp(c, peers)-1); left < len(peers)/2+1 {
		return 0, fmt.Sprintf("killing %s would leave only %d of %d nodes up, which is not a majority", leader, left, len(peers)), nil
	}
	h, up := c.Host(leader)
	if !up || c.Board().Claim(leader, k.planned.ID, board.Killed) != nil {
		return 0, fault.SkipTarget(c, fault.Leader).Summary, nil
	}
	startAt := sched.Now(ctx).Add(k.down)
	took, err = lifecycle.Kill(ctx, c, h)
	if errors.Is(err, lifecycle.ErrEndedBefore) {
		c.Board().Release(leader, k.planned.ID)
		return 0, err.Error(), nil
	}
	k.killed = append(k.killed, leader)
	k.dead = append(k.dead, deadNode{leader, startAt})
	return took, "", err
}

// countUp returns how many of the nodes run, and are not taken by a fault.
func countUp(c fault.Cluster, nodes []string) int {
	return lists.Count(nodes, func(node string) bool { return fault.Available(c, node) })
}

// run kills each new leader, and starts the killed nodes again when their time has come. It ends
// with the context.
func (k *leaderKill) run(ctx context.Context, c fault.Cluster) {
	nextKill := sched.Now(ctx).Add(k.every)
	for sched.Sleep(ctx, k.nextAction(nextKill).Sub(sched.Now(ctx))) {
		now := sched.Now(ctx)
		err := k.start(ctx, c, func(d deadNode) bool { return !d.startAt.After(now) })
		if !now.Before(nextKill) {
			_, _, killErr := k.killLeader(ctx, c)
			if !errors.Is(killErr, fault.ErrNoLeader) {
				err = errors.Join(err, killErr)
			}
			nextKill = sched.Now(ctx).Add(k.every)
		}
		if err != nil && ctx.Err() == nil && k.err == nil {
			k.err = err
		}
	}
}

// nextAction returns the time of the next kill or of the next start, whichever is earlier.
func (k *leaderKill) nextAction(nextKill time.Time) time.Time {
	next := nextKill
	for _, d := range k.dead {
		if d.startAt.Before(next) {
			next = d.startAt
		}
	}
	return next
}

// start starts those dead nodes for which due returns true. If a node cannot be started, it stays
// in the list, and is tried again later.
func (k *leaderKill) start(ctx context.Context, c fault.Cluster, due func(deadNode) bool) error {
	var errs []error
	var left []deadNode
	for _, d := range k.dead {
		if due(d) {
			_, err := lifecycle.Start(ctx, c, d.name)
			if err == nil {
				c.Board().Release(d.name, k.planned.ID)
				continue
			}
			errs, d.startAt = append(errs, err), sched.Now(ctx).Add(k.down)
		}
		left = append(left, d)
	}
	k.dead = left
	return errors.Join(errs...)
}

// Heal ends the loop, and starts all nodes that are still down.
func (k *leaderKill) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if k.stop != nil {
		k.stop()
	}
	if len(k.killed) == 0 {
		return fault.Skip("no leader was killed"), nil
	}
	began := sched.Now(ctx)
	e := history.Evidence{Nodes: slices.Compact(slices.Sorted(slices.Values(k.killed))), Measures: map[string]float64{"kills": float64(len(k.killed))}}
	if err := k.start(ctx, c, func(deadNode) bool { return true }); err != nil {
		return e, err
	}
	e.Proven, e.Applied = true, sched.Since(ctx, began)
	e.Summary = fmt.Sprintf("killed the leader %d times (%s); all nodes are running", len(k.killed), fault.Joined(k.killed))
	if k.err != nil {
		e.Summary += "; error during the fault: " + k.err.Error()
	}
	return e, nil
}
