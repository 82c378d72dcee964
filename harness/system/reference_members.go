package system

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/internal/base/lists"
	"rift/internal/base/sched"
	"rift/nemesis"
)

// Abilities returns what the nodes can be asked to do.
func (Reference) Abilities() []string {
	return []string{nemesis.AbilityMembership, nemesis.AbilityTransfer, nemesis.AbilityRefuseRemoval, nemesis.AbilityChecksums}
}

// Members asks all nodes at once, and returns the first response. Each node forwards the request to
// the leader, and some nodes may be paused.
func (s Reference) Members(ctx context.Context, nodes []harness.Node) (members []nemesis.Member, err error) {
	if len(nodes) == 0 {
		return nil, errors.New("no node returned the members: no node is running")
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var first sync.Once
	responded := false
	errs := make([]error, len(nodes))
	_ = sched.Each(ctx, len(nodes), func(i int) error { // errs has the errors
		got, err := s.membersAt(ctx, nodes[i], url.Values{"consistency": {"linearizable"}})
		if errs[i] = err; err == nil {
			first.Do(func() { members, responded = got, true })
			cancel()
		}
		return nil
	})
	if !responded {
		return nil, fmt.Errorf("no node returned the members: %s: %w", nodes[0].Name, errs[0])
	}
	return members, nil
}

// Joined reports whether a node's own log has the member.
func (s Reference) Joined(ctx context.Context, n harness.Node, identity string) (bool, error) {
	members, err := s.membersAt(ctx, n, nil)
	return slices.ContainsFunc(members, func(m nemesis.Member) bool { return m.Identity == identity }), err
}

func (s Reference) membersAt(ctx context.Context, n harness.Node, query url.Values) ([]nemesis.Member, error) {
	c := s.client(n, history.Test{})
	defer c.Close()
	r := attempt.Request{Method: http.MethodGet, Path: "/v1/members", Query: query}
	var answer struct {
		Members []struct {
			ID    string
			Voter bool
		}
	}
	if err := c.decode(ctx, r, &answer, "members, asked of "+n.Name); err != nil {
		return nil, err
	}
	var members []nemesis.Member
	for _, m := range answer.Members {
		members = append(members, nemesis.Member{Identity: m.ID, Voter: m.Voter})
	}
	return members, nil
}

// LaunchMember returns how to start a node as a learner that joins the others.
func (s Reference) LaunchMember(n harness.Node, identity string, others []harness.Node, t history.Test) (harness.Launch, error) {
	join := lists.Map(others, func(other harness.Node) string { return advertised(other, referenceHTTP) })
	return s.launch(n, identity, []string{"-learner", "-join", strings.Join(join, ",")}, t)
}

// Promote makes a learner a voter.
func (s Reference) Promote(ctx context.Context, via harness.Node, identity string) error {
	return s.ask(ctx, via, attempt.Request{Method: http.MethodPost, Path: "/v1/members/" + url.PathEscape(identity) + "/promote"})
}

// Remove removes a member, unless that would leave no live majority.
func (s Reference) Remove(ctx context.Context, via harness.Node, identity string) error {
	err := s.ask(ctx, via, attempt.Request{Method: http.MethodDelete, Path: "/v1/members/" + url.PathEscape(identity)})
	if refusedWith(err, "no_quorum") {
		return fmt.Errorf("%w: %w", nemesis.ErrRejected, err)
	}
	return err
}

// Transfer asks the leader to hand its role over.
func (s Reference) Transfer(ctx context.Context, leader harness.Node, to string) error {
	query := url.Values{}
	if to != "" {
		query.Set("to", to)
	}
	return s.ask(ctx, leader, attempt.Request{Method: http.MethodPost, Path: "/v1/leader/transfer", Query: query})
}

// ask makes a request that the node must answer itself. If it needs the leader and the node is not,
// the node refuses.
func (s Reference) ask(ctx context.Context, n harness.Node, r attempt.Request) error {
	if r.Query == nil {
		r.Query = url.Values{}
	}
	r.Query.Set("forward", "false")
	return s.askAsAdmin(ctx, n, r)
}

// askAsAdmin makes a request that only the admin may make, once clients have created users.
func (s Reference) askAsAdmin(ctx context.Context, n harness.Node, r attempt.Request) error {
	_, err := s.callAsAdmin(ctx, n, r)
	return err
}

// callAsAdmin is like askAsAdmin, and returns the body of the answer.
func (s Reference) callAsAdmin(ctx context.Context, n harness.Node, r attempt.Request) ([]byte, error) {
	c := s.client(n, history.Test{})
	defer c.Close()
	body, err := c.do(ctx, r)
	if !refusedWith(err, "unauthenticated") {
		return body, err
	}
	if err := c.login(ctx, admin); err != nil {
		return nil, fmt.Errorf("sign %s in: %w (%w)", admin, err, harness.ErrDidNotHappen)
	}
	c.token = c.tokens[admin]
	return c.do(ctx, r)
}
