package members

import (
	"context"
	"errors"
	"fmt"
	"time"

	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/reach"
	"rift/nemesis/netfilter"
)

const (
	stepTime   = 12 * time.Second       // max time for one step of a fault, with all retries
	answerTime = 3 * time.Second        // max time for one answer of the nodes
	retryPause = 100 * time.Millisecond // between two tries
)

// operator changes the members of a cluster for one fault.
type operator struct {
	Membership
	cluster fault.Cluster
	fault   int // ID of the fault
}

// askMembers asks the nodes for the current members, and records them in the view.
func (o operator) askMembers(ctx context.Context) ([]Member, error) {
	ctx, cancel := fault.Bound(ctx, answerTime)
	defer cancel()
	members, err := o.Members(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the members: %w", err)
	}
	o.View().Told(members)
	return members, nil
}

// live returns a function that reports whether a node can take part in a change: it runs, no other
// fault has taken it, and no partition of this run separates it from the leader.
func (o operator) live(ctx context.Context) (func(node string) bool, error) {
	leader, err := fault.AskLeader(ctx, o.cluster)
	if err != nil {
		return nil, err
	}
	cut, err := reach.CutLinks(o.cluster)
	if err != nil {
		return nil, fmt.Errorf("find the cut links: %w", err)
	}
	return func(node string) bool {
		link := reach.Address(o.cluster, [2]string{leader, node})
		_, up := o.cluster.Host(node)
		return up && o.cluster.Board().FreeFor(node, o.fault) && !cut[link] && !cut[netfilter.Link{From: link.To, To: link.From}]
	}, nil
}

// check returns an error if a change must not be requested now. It counts the node without as down;
// "" is none.
func (o operator) check(ctx context.Context, c change, without string) error {
	live, err := o.live(ctx)
	if err != nil {
		return err
	}
	return o.View().check(c, func(node string) bool { return node != without && live(node) })
}

// begin records in the view that a change is about to be requested, or returns an error if it must
// not be.
func (o operator) begin(ctx context.Context, c change) error {
	live, err := o.live(ctx)
	if err != nil {
		return err
	}
	return o.View().begin(c, live)
}

// change requests a change until it is made. If an answer was lost, it asks the nodes whether the
// change was made. Before each retry, it checks again whether the change is still allowed.
func (o operator) change(ctx context.Context, c change) error {
	request := o.Promote
	switch c.kind {
	case removeMember:
		request = o.Remove
	case takeVote:
		request = o.Membership.(demoter).Demote
	}
	return o.retry(ctx, func(ctx context.Context) error {
		if err := o.begin(ctx, c); err != nil {
			return err
		}
		err := request(ctx, c.member.Identity)
		o.View().end(c, outcomeOf(err))
		if err == nil {
			return nil
		}
		if members, askErr := o.askMembers(ctx); askErr == nil && c.doneIn(members) {
			return nil
		}
		return fmt.Errorf("%s: %w", c, err)
	})
}

func outcomeOf(err error) outcome {
	switch {
	case err == nil:
		return made
	case errors.Is(err, ErrRefused):
		return refused
	default:
		return unknownOutcome
	}
}

// expect waits until a change is allowed that a node will request by itself. It records the change
// with an unknown outcome, since only the nodes will know whether it was made.
func (o operator) expect(ctx context.Context, c change) error {
	return o.retry(ctx, func(ctx context.Context) error {
		if err := o.begin(ctx, c); err != nil {
			return err
		}
		o.View().end(c, unknownOutcome)
		return nil
	})
}

// admit adds a member whose node is down, and waits until no partition separates that node from
// another. Many systems exit at their first start if they cannot reach the other members.
func (o operator) admit(ctx context.Context, a admitter, m Member) error {
	return o.retry(ctx, func(ctx context.Context) error {
		if err := a.Admit(ctx, m.Node, m.Identity); err != nil {
			return err
		}
		cut, err := reach.CutLinks(o.cluster)
		if err != nil {
			return fmt.Errorf("find the cut links: %w", err)
		}
		for _, other := range o.cluster.Nodes() {
			if link := reach.Address(o.cluster, [2]string{m.Node, other}); cut[link] || cut[netfilter.Link{From: link.To, To: link.From}] {
				return fmt.Errorf("a partition separates it from %s", other)
			}
		}
		return nil
	})
}

// awaitJoin waits until a node that was started is a member.
func (o operator) awaitJoin(ctx context.Context, m Member) error {
	c := change{addLearner, m}
	return o.retry(ctx, func(ctx context.Context) error {
		joined, err := o.Joined(ctx, m.Node, m.Identity)
		if err != nil {
			return fmt.Errorf("%s: %w", c, err)
		}
		members, err := o.askMembers(ctx)
		if err != nil {
			return err
		}
		if !joined || !c.doneIn(members) {
			return fmt.Errorf("%s: the node is running, but is not a member yet", c)
		}
		return nil
	})
}

// retry calls try until it succeeds, the context ends or stepTime has passed. It returns the last
// error.
func (o operator) retry(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := fault.Bound(ctx, stepTime)
	defer cancel()
	for {
		once, done := fault.Bound(ctx, fault.LeaderWait+answerTime)
		err := try(once)
		done()
		if err == nil || !fault.Wait(ctx, retryPause) {
			return err
		}
	}
}
