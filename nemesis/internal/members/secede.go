package members

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/commands"
	"rift/nemesis/internal/fault"
)

// A remover is a Membership that can send a removal to any node.
type remover interface {
	// Removal returns a function that asks node itself to remove a member. That needs no majority.
	Removal(ctx context.Context, node, identity string) (func(context.Context) error, error)
}

// requestGap is the time between two requests of a secession. A leader refuses a change while the
// previous one is pending, and may step down a second after it was cut off.
const requestGap = 150 * time.Millisecond

// secession is a membership fault with the target Secede. A leader that commits the removals by
// itself becomes a second cluster, which the workload's checker then sees.
type secession struct {
	planned history.PlannedFault
	leader  *membership // cuts the leader off; nil if there is nothing to heal
	others  []Member
	repair  *membership // of a member that was removed; nil if none is under way
	lost    []string    // the nodes that were replaced
}

// Inject cuts the leader off, and asks it to remove each other voter.
func (f *secession) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	m, err := membershipOf(c)
	if err != nil {
		return history.Evidence{}, err
	}
	o := operator{m, c, f.planned.ID}
	requests, err := f.prepare(ctx, o, r)
	if err != nil {
		f.release(o)
		return fault.Skip(err.Error()), nil
	}
	e, elapsed := history.Evidence{Nodes: []string{f.leader.node}}, fault.Stopwatch(ctx)
	if err := f.leader.cutOff(ctx, o); err != nil {
		return e, final(err)
	}
	e.Applied = elapsed()
	errs := make([]error, len(requests))
	_ = sched.Each(ctx, len(requests), func(i int) error {
		fault.Wait(ctx, time.Duration(i)*requestGap)
		ctx, cancel := fault.Bound(ctx, answerTime)
		defer cancel()
		errs[i] = requests[i](ctx)
		return nil
	})
	var outcomes []string
	reached := 0
	for i, err := range errs {
		outcome := "accepted"
		if err != nil {
			outcome = fmt.Sprintf("%.100s", strings.TrimPrefix(err.Error(), ErrRefused.Error()+": "))
		}
		if outcomeOf(err) != refused || errors.Is(err, commands.ErrRejected) { // any other may not have been sent
			reached++
		}
		outcomes = append(outcomes, f.others[i].Identity+": "+outcome)
	}
	e.Proven, e.Measures = f.leader.isolated && reached > 0, map[string]float64{"requests": float64(reached)}
	e.Summary = fmt.Sprintf("secede %s: cut off the leader, and asked it to remove the other voters (%s)", f.leader.node, strings.Join(outcomes, "; "))
	return e, nil
}

// prepare returns the requests. It claims all voters, since any of them may be left as the only
// one.
func (f *secession) prepare(ctx context.Context, o operator, r *rand.Rand) (requests []func(context.Context) error, err error) {
	system, ok := o.Membership.(remover)
	if !ok {
		return nil, errors.New("this cluster cannot send a removal to a chosen node")
	}
	before, err := o.askMembers(ctx)
	if err != nil {
		return nil, err
	}
	leader, err := fault.AskLeader(ctx, o.cluster)
	if err != nil {
		return nil, err
	}
	live, err := o.live(ctx)
	if err != nil {
		return nil, err
	}
	f.leader = &membership{node: leader, before: before, random: r}
	f.others = slices.DeleteFunc(slices.Clone(before), func(m Member) bool { return !m.Voter || m.Node == leader })
	slices.SortFunc(f.others, func(a, b Member) int { return strings.Compare(a.Node, b.Node) })
	r.Shuffle(len(f.others), func(i, j int) { f.others[i], f.others[j] = f.others[j], f.others[i] })
	switch {
	case len(f.others) < 2: // of two voters, one may remove the other by itself
		return nil, fmt.Errorf("the members [%s] have no majority without the leader", formatMembers(before))
	case o.View().Pending() != "":
		return nil, fmt.Errorf("another change is pending: %s", o.View().Pending())
	}
	for _, m := range before {
		if !live(m.Node) || o.cluster.Board().Damaged(m.Node) {
			return nil, fmt.Errorf("%s is down, damaged, cut off or held by another fault", m.Node)
		}
		if err := o.cluster.Board().Claim(m.Node, f.planned.ID, board.Changing); err != nil {
			return nil, err
		}
	}
	ctx, cancel := fault.Bound(ctx, stepTime)
	defer cancel()
	for _, m := range f.others {
		request, err := system.Removal(ctx, leader, m.Identity)
		if err != nil {
			return nil, err
		}
		requests = append(requests, request)
	}
	return requests, nil
}

// release gives all nodes back to the board.
func (f *secession) release(o operator) {
	for _, node := range o.cluster.Nodes() {
		o.cluster.Board().Release(node, f.planned.ID)
	}
	f.leader = nil
}

// HealTime returns the time limit for Heal, which may have to add members.
func (f *secession) HealTime() time.Duration { return admitTime }

// Heal reconnects the leader, gives its requests time to take effect, and replaces the members that
// they have removed.
func (f *secession) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if f.leader == nil {
		return fault.Skip("no leader was cut off"), nil
	}
	m, err := membershipOf(c)
	if err != nil {
		return history.Evidence{}, err
	}
	o := operator{m, c, f.planned.ID}
	e := history.Evidence{Nodes: []string{f.leader.node}}
	if err := f.leader.run(ctx, o, []step{reconnect, linger}); err != nil {
		return e, err
	}
	for {
		if f.repair != nil {
			if repaired, err := f.repair.Heal(ctx, c); err != nil || !repaired.Proven {
				return repaired, err // Heal will be called again
			}
			f.lost, f.repair = append(f.lost, f.repair.node), nil
		}
		var now []Member
		if err := o.retry(ctx, func(ctx context.Context) (err error) {
			now, err = o.askMembers(ctx)
			return err
		}); err != nil {
			return e, err
		}
		if f.repair = f.nextRepair(now); f.repair == nil {
			e.Proven, e.Summary = true, fmt.Sprintf("reconnected %s; the members are [%s]", f.leader.node, formatMembers(now))
			break
		}
	}
	if len(f.lost) > 0 {
		e.Nodes, e.Summary = append(e.Nodes, f.lost...), e.Summary+"; replaced "+fault.Joined(f.lost)+", which had been removed"
	}
	f.release(o)
	return e, nil
}

// nextRepair returns the replacement of a node that has lost its vote, or nil if none has.
func (f *secession) nextRepair(now []Member) *membership {
	for _, m := range f.others {
		if slices.ContainsFunc(now, func(n Member) bool { return n.Node == m.Node && n.Voter }) {
			continue
		}
		repair := &membership{target: Replace, planned: f.planned, node: m.Node, before: f.leader.before}
		if _, listed := findMember(now, m.Identity); listed { // its removal is half done
			repair.oldIdentity = m.Identity
		}
		return repair
	}
	return nil
}
