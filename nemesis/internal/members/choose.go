package members

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"rift/internal/base/lists"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
)

// choose chooses a node and takes it on the board. It returns an error if there is none, or if its
// membership must not be changed now.
func (f *membership) choose(ctx context.Context, o operator, r *rand.Rand) (err error) {
	if f.before, err = o.askMembers(ctx); err != nil {
		return err
	}
	candidates, err := f.candidates(ctx, o)
	if err != nil {
		return err
	}
	if len(candidates) == 0 {
		if f.planned.Target == Grow {
			return errors.New("no spare node to add; create some with --spares")
		}
		return errors.New(fault.SkipTarget(o.cluster, f.planned.Target+", node "+f.wanted).Summary)
	}
	chosen := candidates[r.IntN(len(candidates))]
	if err := o.cluster.Board().Claim(chosen.Node, f.planned.ID, board.Changing); err != nil {
		return err
	}
	f.node = chosen.Node
	if f.planned.Target != Grow {
		if err := f.checkIntactMajority(o.cluster.Board()); err != nil {
			return err
		}
	}
	switch f.planned.Target {
	case Grow:
		return o.check(ctx, change{addLearner, chosen}, "")
	case Wipe: // the configuration stays the same; the other voters still have the node's data
		f.newIdentity = chosen.Identity
		return o.View().loseData(chosen.Identity)
	default: // the node may be down when it is removed
		f.oldIdentity = chosen.Identity
		return o.check(ctx, change{removeMember, chosen}, chosen.Node)
	}
}

// checkIntactMajority returns an error if damaged data leaves no majority without the fault's node.
func (f *membership) checkIntactMajority(b *board.Board) error {
	voters := lists.Filter(f.before, func(m Member) bool { return m.Voter })
	damaged := lists.Filter(voters, func(m Member) bool { return m.Node != f.node && b.Damaged(m.Node) })
	if len(damaged) > 0 && len(damaged) >= (len(voters)-1)/2 {
		return fmt.Errorf("%s has damaged data, so a majority needs that of %s", damaged[0].Node, f.node)
	}
	return nil
}

// candidates returns the voters, or for Grow the spare nodes, that the fault may change. They are
// in the order of their names.
func (f *membership) candidates(ctx context.Context, o operator) (list []Member, err error) {
	wanted := f.wanted
	if wanted == fault.Leader {
		if wanted, err = fault.AskLeader(ctx, o.cluster); err != nil {
			return nil, err
		}
	}
	if f.planned.Target == Grow {
		for _, node := range o.Spares() {
			if o.cluster.Board().Free(node) && (wanted == fault.One || wanted == node) {
				list = append(list, Member{Node: node})
			}
		}
		return list, nil
	}
	for _, m := range f.before {
		if m.Voter && fault.Available(o.cluster, m.Node) && (wanted == fault.One || wanted == m.Node) {
			list = append(list, m)
		}
	}
	slices.SortFunc(list, func(a, b Member) int { return strings.Compare(a.Node, b.Node) })
	return list, nil
}

// release gives the node back to the board, if one was taken.
func (f *membership) release(o operator) {
	if f.node == "" {
		return
	}
	if f.planned.Target == Wipe {
		o.View().regainData(f.newIdentity)
	}
	o.cluster.Board().Release(f.node, f.planned.ID)
}
