package members

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

// Transfer is the fault that makes the leader transfer its leadership.
var Transfer = fault.Kind{
	Name:      "transfer",
	Doc:       "Makes the leader transfer leadership to another node.",
	Targets:   transferTargets,
	Class:     faultclass.Admin,
	Simulated: true,
	Harmless:  true,
	Effects:   []history.Effect{history.EffectChange},
	How:       "a request to the leader, as an administrator would send, and a second if that fails",
	Needs:     "a system that supports leadership transfer",
	Proof:     "another node reports that it is the leader, in a higher term",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		return history.PlannedFault{Target: allowed[r.IntN(len(allowed))], For: history.Duration(fault.Between(r, transferMin, transferMax))}
	},
	New:  newTransfer,
	Fits: fault.FitsAll(needsAbility(AbilityTransfer, "members.transfer"), fault.NeedsNodes(2, "another node has to take over")),
	Able: func(c fault.Cluster) error {
		_, err := leadershipOf(c)
		return err
	},
}

// Targets of a transfer.
const (
	Anyone = "any" // the leader chooses the next one
	// fault.One chooses any other node. If nodes are named, one of these is chosen.
)

var transferTargets = []string{Anyone, fault.One}

// Range of the duration of a generated transfer. A transfer is immediate, so the duration only
// delays the next one.
const (
	transferMin = 500 * time.Millisecond
	transferMax = 3 * time.Second
)

// Standing identifies a leader and its term.
type Standing struct {
	Leader string
	Term   uint64
}

// Led is a Cluster of a system whose leader can be asked to transfer its leadership. Leadership
// returns an error if this system does not support that.
type Led interface {
	Leadership() (Leadership, error)
}

// Leadership lets faults transfer the leadership of a cluster.
type Leadership interface {
	// Standing asks all nodes repeatedly, until one says that it is the leader. If several do, it
	// returns the one with the highest term. If none does in time, the error is ErrNoLeader.
	Standing(ctx context.Context) (Standing, error)
	// Transfer asks the leader to transfer its leadership to a node, or to one of its choice if to
	// is "". If the leader refuses, the error wraps ErrRefused.
	Transfer(ctx context.Context, leader, to string) error
}

func leadershipOf(c fault.Cluster) (Leadership, error) {
	l, ok := c.(Led)
	if !ok {
		return nil, errors.New("this cluster does not support leadership transfer")
	}
	return l.Leadership()
}

func newTransfer(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.Check(p, transferTargets, nil); err != nil {
		return nil, err
	}
	return transfer{p}, nil
}

// transfer is one transfer fault.
type transfer struct{ planned history.PlannedFault }

// Inject asks the leader for a transfer, and waits until another node says that it is the leader.
func (t transfer) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	l, err := leadershipOf(c)
	if err != nil {
		return history.Evidence{}, err
	}
	fault.InForce(ctx) // the nodes must be free to respond
	before, err := standing(ctx, l)
	if err != nil {
		return history.Evidence{}, err
	}
	to, err := t.chooseNext(c, before.Leader, r)
	if err != nil {
		return fault.Skip(err.Error()), nil
	}
	fault.Picked(ctx, before.Leader)
	elapsed := fault.Stopwatch(ctx)
	asked := requestTransfer(ctx, l, before, to)
	if errors.Is(asked, ErrRefused) {
		return fault.Skip(fmt.Sprintf("%s refused to transfer leadership: %v", before.Leader, asked)), nil
	}
	e := history.Evidence{Nodes: []string{before.Leader}, Applied: elapsed()}
	var after Standing
	moved := func() bool {
		after, err = standing(ctx, l)
		return err == nil && after.Leader != before.Leader && (after.Term > before.Term || before.Term == 0) // 0: it reports no terms
	}
	limit := fault.ProofTime
	if asked != nil {
		limit = fault.LeaderWait
	}
	waiting, cancel := fault.Bound(ctx, limit)
	defer cancel()
	// Each look costs every node a request, so they become less frequent.
	for e.Proven = moved(); !e.Proven && fault.Wait(waiting, 2*time.Millisecond+(elapsed()-e.Applied)/4); {
		e.Proven = moved()
	}
	if !e.Proven && err == nil {
		err = asked
	}
	if err != nil {
		return e, err
	}
	e.Nodes = []string{after.Leader}
	e.Measures = map[string]float64{"term_before": float64(before.Term), "term_after": float64(after.Term), "led_ms": fault.Milliseconds(elapsed())}
	e.Summary = fmt.Sprintf("leadership moved from %s (term %d) to %s (term %d)", before.Leader, before.Term, after.Leader, after.Term)
	return e, nil
}

// requestTransfer asks a leader for a transfer. Like an administrator, it asks again if that fails
// and the leader has not changed.
func requestTransfer(ctx context.Context, l Leadership, before Standing, to string) error {
	ask := func() error {
		ctx, cancel := fault.Bound(ctx, answerTime)
		defer cancel()
		return l.Transfer(ctx, before.Leader, to)
	}
	err := ask()
	if err == nil || errors.Is(err, ErrRefused) {
		return err
	}
	if now, _ := standing(ctx, l); now == before && ask() == nil {
		return nil
	}
	return err
}

// standing is l.Standing with a time limit.
func standing(ctx context.Context, l Leadership) (Standing, error) {
	ctx, cancel := fault.Bound(ctx, fault.LeaderWait)
	defer cancel()
	s, err := l.Standing(ctx)
	if err != nil {
		return s, fmt.Errorf("find the leader: %w", err)
	}
	return s, nil
}

// chooseNext chooses the next leader, or returns "" if the current leader may choose it.
func (t transfer) chooseNext(c fault.Cluster, leader string, r *rand.Rand) (string, error) {
	if t.planned.Target == Anyone {
		return "", nil
	}
	named := fault.NamedNodes(t.planned.Target)
	candidates := slices.DeleteFunc(slices.Clone(c.Nodes()), func(n string) bool {
		return n == leader || !fault.Available(c, n) || named != nil && !slices.Contains(named, n)
	})
	if len(candidates) == 0 {
		return "", fmt.Errorf("no other node can take over for target %s: all are down or held by other faults", t.planned.Target)
	}
	return candidates[r.IntN(len(candidates))], nil
}

// Heal does nothing: any node may be the leader.
func (t transfer) Heal(context.Context, fault.Cluster) (history.Evidence, error) {
	return fault.Skip("a transfer needs no healing"), nil
}
