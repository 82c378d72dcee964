package system

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/forming"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// View asks a member for its view of its group, or a gateway whether it is ready.
func (s Sharded) View(ctx context.Context, n harness.Node) (history.View, error) {
	if n.Role != gatewayRole {
		return s.Node.View(ctx, n)
	}
	c := s.Node.client(n, history.Test{})
	defer c.Close()
	_, err := c.do(ctx, attempt.Request{Method: http.MethodGet, Path: "/readyz"})
	return history.View{Node: n.Name, State: harness.StateGateway}, err
}

// Form waits until nothing is Missing.
func (s Sharded) Form(ctx context.Context, all []harness.Node) error {
	return forming.Wait(ctx, func(ctx context.Context) string { return s.Missing(ctx, all) })
}

// Missing returns why the nodes are not a working store, or "" if they are. Each group must be a
// working cluster, and each gateway must serve. No move may be left unfinished, and every member
// must agree with the map.
func (s Sharded) Missing(ctx context.Context, all []harness.Node) string {
	for i, n := range all {
		switch {
		case n.Role == gatewayRole:
			if err := s.settled(ctx, n, all); err != nil {
				return fmt.Sprintf("gateway %s: %v", n.Name, err)
			}
		case i == 0 || all[i-1].Role != n.Role:
			if missing := s.Node.missing(ctx, withRole(all, n.Role), s.answers); missing != "" {
				return fmt.Sprintf("group %s: %s", n.Role, missing)
			}
		}
	}
	return ""
}

// answers returns nil if a member answers a linearizable read, even if the key is another group's.
func (s Sharded) answers(ctx context.Context, member harness.Node) error {
	err := s.Node.serves(ctx, member)
	if refusedWith(err, "wrong_shard") {
		return nil
	}
	return err
}

// settled returns nil if a gateway serves, and all members agree with its map, which has no moves.
func (s Sharded) settled(ctx context.Context, gateway harness.Node, all []harness.Node) error {
	ctx, cancel := sched.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	m, err := s.ShardMap(ctx, gateway)
	if err != nil {
		return err
	}
	if len(m.Moves) > 0 {
		return fmt.Errorf("the move of %s from %s to %s has not finished", m.Moves[0].KeyRange, m.Moves[0].Source, m.Moves[0].Target)
	}
	for _, group := range m.Groups {
		for _, member := range withRole(all, group) {
			own, err := s.Ownership(ctx, member)
			if err == nil {
				err = agrees(m, group, own)
			}
			if err != nil {
				return fmt.Errorf("%s of %s: %w", member.Name, group, err)
			}
		}
	}
	return s.Node.serves(ctx, gateway)
}

// agrees returns an error unless a group owns exactly what a map gives it. The two can only begin
// to differ where one of their ranges begins or ends.
func agrees(m nemesis.ShardMap, group string, own nemesis.Ownership) error {
	var edges []string
	for _, s := range m.Shards {
		edges = append(edges, s.From)
	}
	for _, r := range own.Owned {
		edges = append(edges, r.From, r.To)
	}
	for _, edge := range edges {
		if owner := m.Shards[m.Index(edge)].Group; own.Owns(edge) != (owner == group) {
			return fmt.Errorf("it owns %v, but map %d gives %q to %s", own.Owned, m.Version, edge, owner)
		}
	}
	return nil
}
