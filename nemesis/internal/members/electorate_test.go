package members

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"rift/harness/need"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// electorate is a cluster of idle processes that has members and a leader, as a store would.
type electorate struct {
	*faulttest.ProcessCluster
	view    MembershipView
	members []Member
	spares  []string
	lives   map[string]int // number of identities that each node has had
	wiped   []string       // wiped nodes, in order

	electing    sync.Mutex // guards leader and term
	leader      string
	term        uint64
	transfers   int
	transferErr error // if set, transfers fail with it

	lose   map[changeKind]int // number of answers to lose, after the change was made
	refuse map[changeKind]int // number of changes to refuse
	stuck  bool               // whether nodes that join never become members
}

func newElectorate(t *testing.T, n int) *electorate {
	t.Helper()
	need.Root(t, "asking the kernel which links are cut")
	c := &electorate{ProcessCluster: faulttest.NewProcessCluster(t, n), lives: map[string]int{}, lose: map[changeKind]int{}, refuse: map[changeKind]int{}}
	for _, node := range c.Nodes() {
		c.members = append(c.members, Member{Identity: node, Node: node, Voter: true})
		c.lives[node] = 1
	}
	return c
}

func (c *electorate) Membership() (Membership, error) { return c, nil }
func (c *electorate) Leadership() (Leadership, error) { return c, nil }
func (c *electorate) View() *MembershipView           { return &c.view }
func (c *electorate) Spares() []string                { return slices.Clone(c.spares) }

// Leader returns the last leader if it still runs, otherwise the first voter that runs.
func (c *electorate) Leader(ctx context.Context) (string, error) {
	s, err := c.Standing(ctx)
	return s.Leader, err
}

func (c *electorate) Standing(context.Context) (Standing, error) {
	c.electing.Lock()
	defer c.electing.Unlock()
	if _, up := c.Host(c.leader); up {
		return Standing{c.leader, c.term}, nil
	}
	for _, m := range c.members {
		if _, up := c.Host(m.Node); up && m.Voter {
			c.leader = m.Node
			c.term++
			return Standing{c.leader, c.term}, nil
		}
	}
	return Standing{}, fault.ErrNoLeader
}

func (c *electorate) Transfer(_ context.Context, _, to string) error {
	c.electing.Lock()
	defer c.electing.Unlock()
	if c.transfers++; c.transferErr != nil {
		return c.transferErr
	}
	if to == "" {
		to = "n5"
	}
	c.leader, c.term = to, c.term+1
	return nil
}

func (c *electorate) Members(context.Context) ([]Member, error) { return slices.Clone(c.members), nil }

func (c *electorate) Joined(_ context.Context, _, identity string) (bool, error) {
	_, joined := findMember(c.members, identity)
	return joined, nil
}

func (c *electorate) NewIdentity(node string) string {
	c.lives[node]++
	return fmt.Sprintf("%s-%d", node, c.lives[node])
}

func (c *electorate) Wipe(_ context.Context, node string) error {
	if _, up := c.Host(node); up {
		return errors.New("the node runs")
	}
	c.wiped = append(c.wiped, node)
	return nil
}

func (c *electorate) Rejoin(ctx context.Context, node, identity string) error {
	if !c.stuck {
		c.members = append(change{removeMember, Member{Identity: identity}}.apply(c.members), Member{Identity: identity, Node: node})
	}
	return c.Start(ctx, node)
}

func (c *electorate) Promote(_ context.Context, identity string) error {
	m, _ := findMember(c.members, identity)
	return c.request(change{giveVote, m})
}

func (c *electorate) Remove(_ context.Context, identity string) error {
	m, _ := findMember(c.members, identity)
	return c.request(change{removeMember, m})
}

// request makes a change, unless it is to be refused.
func (c *electorate) request(ch change) error {
	switch {
	case c.refuse[ch.kind] > 0:
		c.refuse[ch.kind]--
		return fmt.Errorf("%w: not now", ErrRefused)
	case c.lose[ch.kind] > 0:
		c.lose[ch.kind]--
		c.members = ch.apply(c.members)
		return errors.New("the connection broke")
	}
	c.members = ch.apply(c.members)
	return nil
}

func (c *electorate) Retire(node string) { c.spares = append(c.spares, node) }

// checkHealed fails the test unless there are five voters again, and no fault holds any node.
func (c *electorate) checkHealed(t *testing.T) {
	t.Helper()
	if taken, pending := c.Board().Taken(), c.view.Pending(); taken != nil || pending != "" {
		t.Errorf("taken: %v, pending change: %q", taken, pending)
	}
	if len(votersOf(c.members)) != 5 || len(c.members) != 5 {
		t.Errorf("the members are %s", formatMembers(c.members))
	}
}
