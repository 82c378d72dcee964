package upstream

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"rift/internal/base/sched"
)

const (
	checkInterval    = 500 * time.Millisecond // between checks of a healthy leader
	minCheckInterval = 25 * time.Millisecond  // while requests fail
	checkTimeout     = 250 * time.Millisecond
)

// A Status is a part of a node's answer to GET /v1/status.
type Status struct {
	ID, Cluster, State string
	Term, Revision     uint64
	Voters             []string

	address string
	took    time.Duration // to answer
}

// Leads reports whether the node is the leader. The status may be nil.
func (s *Status) Leads() bool { return s != nil && s.State == "leader" }

// Status returns the latest status of the node that gets the requests. Its State is empty if no
// node answers.
func (g *Group) Status() *Status { return g.status.Load() }

// Run follows the leader and the membership until ctx ends. Seeds returns addresses of members.
func (g *Group) Run(ctx context.Context, seeds func() []string) {
	var members, voters []string
	for {
		s := g.Status()
		if s.Leads() {
			s = g.check(ctx, s.address)
		}
		if !s.Leads() {
			s, voters = g.search(ctx, slices.Concat(seeds(), members)), nil
		}
		if s.State != "" && !slices.Equal(s.Voters, voters) {
			if found := g.members(ctx, s.address); found != nil {
				members, voters = found, s.Voters
			}
		}
		if g.choose(s); s.Leads() && s.took < checkTimeout {
			g.led = time.Now()
		}
		if !sched.Sleep(ctx, minCheckInterval) {
			return
		}
		select {
		case <-g.suspect:
		case <-time.After(checkInterval):
		case <-ctx.Done():
			return
		}
	}
}

// choose sends further requests to the node with a status.
func (g *Group) choose(s *Status) {
	g.status.Store(s)
	old := g.target.Load()
	if old != nil && old.address == s.address {
		return
	}
	t := &target{address: s.address}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	g.target.Store(t)
	if old != nil {
		old.cancel()
		g.client.forget(old.address)
	}
}

// search asks all nodes at once. It returns the status of a leader, or else of the current target,
// or else of any node that answers.
func (g *Group) search(ctx context.Context, addresses []string) *Status {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	answers := make(chan *Status, len(addresses))
	for _, address := range addresses {
		asking.Go(func() { answers <- g.check(ctx, address) })
	}
	current := *g.Status()
	current.State = ""
	best := &current
	for range addresses {
		s := <-answers
		if s.Leads() {
			return s
		}
		if s != nil && (best.State == "" || s.address == current.address) {
			best = s
		}
	}
	return best
}

// check returns the status of a node, or nil if it does not answer.
func (g *Group) check(ctx context.Context, address string) *Status {
	s, began := &Status{address: address}, time.Now()
	if !g.ask(ctx, address, "/v1/status", s) {
		g.client.forget(address)
		return nil
	}
	s.took = time.Since(began)
	return s
}

// members returns the addresses of all members, or nil if the node cannot list them.
func (g *Group) members(ctx context.Context, address string) (addresses []string) {
	var answer struct{ Members []struct{ HTTP string } }
	if !g.ask(ctx, address, "/v1/members", &answer) {
		return nil
	}
	for _, m := range answer.Members {
		if m.HTTP != "" {
			addresses = append(addresses, m.HTTP)
		}
	}
	return addresses
}

// ask reads a target from one node, and reports whether that succeeded.
func (g *Group) ask(ctx context.Context, address, target string, answer any) bool {
	timeout := checkTimeout
	if time.Since(g.led) > electionWait { // the leader may just be far away
		timeout = dialTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := g.client.do(ctx, address, Get(target), nil)
	return err == nil && json.Unmarshal(response.Body, answer) == nil
}
