package custom

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/custom/web"
	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/sched"
)

// How long the other nodes wait for the first one. They start anyway after that, since some stores
// open no port, or elect no leader, until a majority runs.
const (
	firstPortTime = 15 * time.Second
	firstLeadTime = 5 * time.Second // three times as long if it has a command of its own
)

// joins reports whether the other nodes of n's role join the cluster through the first one.
func (s *System) joins(n harness.Node) bool {
	return s.file.Kubernetes == nil && s.role(n, s.now().test).JoinsFirst()
}

// AwaitFirst waits until the first node of a role can admit the others, if they join through it.
// Many stores ask to join only once.
func (s *System) AwaitFirst(ctx context.Context, n harness.Node) {
	if !s.joins(n) || s.state().prepared { // nodes that start from a backup are members already
		return
	}
	await := func(limit time.Duration, done func(context.Context) bool) bool {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		for !done(ctx) {
			if !sched.Sleep(ctx, probeInterval) {
				return false
			}
		}
		return true
	}
	open := await(firstPortTime, func(ctx context.Context) bool { return accepts(ctx, n, s.ports(n).Client) == nil })
	if !open || !s.file.Init.IsZero() { // init forms the cluster once all nodes run
		return
	}
	limit := firstLeadTime
	if !s.role(n, s.now().test).First.IsZero() {
		limit *= 3
	}
	await(limit, func(ctx context.Context) bool { return s.leads(ctx, n) })
}

// joinAll runs the file's join on the nodes, one after the other. Many stores change only one
// member at a time.
func (s *System) joinAll(ctx context.Context, nodes []harness.Node) error {
	if s.file.Join == nil {
		return nil
	}
	for _, n := range nodes {
		if err := s.retry(ctx, func() error { return s.join(ctx, n, nil) }); err != nil {
			return err
		}
	}
	return nil
}

// join runs the file's join on a node, with extra variables.
func (s *System) join(ctx context.Context, n harness.Node, extra map[string]string) error {
	ctx, cancel := context.WithTimeout(ctx, commandTime)
	defer cancel()
	if _, _, err := s.perform(ctx, n, s.file.Join, extra); err != nil {
		return host.Blame(n.Name, fmt.Errorf("join on %s: %w", n.Name, err))
	}
	return nil
}

// A newcomer is a new member that has not been seen in the cluster yet.
type newcomer struct {
	variables map[string]string // with which it was started
	asked     time.Time         // when its join last succeeded
}

// rejoinTime is how long a new member gets before its join runs again. A restart, or a change of
// the leader, may have undone the first one.
const rejoinTime = 3 * time.Second

// joinNewcomer runs the file's join on a node, if that is a new member which has not just done so.
func (s *System) joinNewcomer(ctx context.Context, n harness.Node) error {
	found, ok := s.newcomers.Load(n.Name)
	if !ok || time.Since(found.(newcomer).asked) < rejoinTime {
		return nil
	}
	variables := found.(newcomer).variables
	err := s.join(ctx, n, variables)
	if err == nil {
		s.newcomers.Store(n.Name, newcomer{variables, time.Now()})
	}
	return err
}

// leads reports whether a node that runs alone is the leader, as far as that can be seen.
func (s *System) leads(ctx context.Context, n harness.Node) bool {
	alone := []harness.Node{n}
	switch {
	case s.viewerOf(s.role(n, s.now().test)) != nil:
		v, err := s.View(ctx, n)
		return err == nil && (v.Leader != "" || v.State == harness.StateLeader || v.State == history.Up)
	case len(s.serving(alone)) > 0 && s.hasRegisters() && s.canRead():
		_, err := s.mark(ctx, alone)
		return err == nil
	}
	return true
}

// awaitMembers waits until every node of a new cluster has joined it. A node that runs on its own
// would violate every guarantee, although the store is not at fault.
func (s *System) awaitMembers(ctx context.Context, nodes []harness.Node) error {
	if len(nodes) < 2 || s.mayAllLead() || !s.TellsLeader() && !s.joins(nodes[0]) {
		return nil
	}
	defer s.setWaiting(nil)
	var mark json.RawMessage // nil until a node has accepted it
	for outside := slices.Clone(nodes); ; {
		outside = slices.DeleteFunc(outside, func(n harness.Node) bool { return s.knowsLeader(ctx, n) })
		if len(outside) > 0 && mark == nil && s.hasRegisters() {
			mark, _ = s.mark(ctx, nodes) // the next round tries again
		}
		if outside = slices.DeleteFunc(outside, func(n harness.Node) bool { return s.follows(ctx, n, mark) }); len(outside) == 0 {
			return nil
		}
		s.setWaiting(s.notJoined(outside, "has not joined", "have not joined"))
		if !sched.Sleep(ctx, 2*probeInterval) {
			const advice = "see the logs, and check how `run:` and `first:` make the nodes join"
			return host.Blame(outside[0].Name, fmt.Errorf("%w; %s", s.notJoined(outside, "never joined", "never joined"), advice))
		}
	}
}

// knowsLeader reports whether a node's view shows that it is a member.
func (s *System) knowsLeader(ctx context.Context, n harness.Node) bool {
	if !s.TellsLeader() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	v, err := s.View(ctx, n)
	return err == nil && (v.Leader != "" || v.State == harness.StateLeader)
}

// follows reports whether a node that names no leader counts as a member anyway, because it returns
// the mark. If its client need not name the leader, a node that refuses reads counts too.
func (s *System) follows(ctx context.Context, n harness.Node, mark json.RawMessage) bool {
	_, declared := s.file.Client.HTTP[view]
	d, isWeb := s.driver.(*web.Driver)
	mustName := declared && s.TellsLeader() && isWeb && d.NamesLeader()
	if !s.hasRegisters() {
		return !mustName
	}
	if mark == nil {
		return false
	}
	got, err := s.invoke(ctx, n, history.Op{F: "read", Key: ReadyKey})
	refused := s.state().refusals && errors.Is(err, harness.ErrDidNotHappen) && ctx.Err() == nil
	return err == nil && bytes.Equal(got, mark) || refused && !mustName
}

// notJoined describes the nodes outside the cluster, with a verb for one node and one for several.
func (s *System) notJoined(outside []harness.Node, one, several string) error {
	var names, signs []string
	for _, n := range outside {
		names = append(names, n.Name)
	}
	who := names[0] + " " + one
	if last := len(names) - 1; last > 0 {
		who = strings.Join(names[:last], ", ") + " and " + names[last] + " " + several
	}
	if s.TellsLeader() {
		signs = append(signs, "no leader in the view")
	}
	if s.hasRegisters() {
		signs = append(signs, "no write is replicated there")
	}
	return fmt.Errorf("%s the cluster (%s)", who, strings.Join(signs, ", and "))
}
