package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
)

// A node implements [kv.Node]. Its ID is its IP address.
type node struct {
	raft      atomic.Pointer[raft.Raft]
	state     kv.State
	store     *store
	snapshots *snapshots
	transport *transport

	transferring sync.Mutex
	transfers    map[string]uint64 // the term of the last transfer to each member
}

// start starts the library from what is on disk.
func (n *node) start() error {
	r, err := raft.NewRaft(config(), fsm{&n.state}, n.store, n.store, n.snapshots, n.transport)
	if err == nil {
		n.raft.Store(r)
	}
	return err
}

// await waits for f, and translates its error.
func (n *node) await(f raft.Future) error {
	switch err := f.Error(); err {
	case raft.ErrNotLeader, raft.ErrEnqueueTimeout, raft.ErrLeadershipTransferInProgress:
		if leader, _ := n.Leader(); leader != "" && leader != *kv.IP {
			return kv.Redirect(leader)
		}
		return fmt.Errorf("%w: %w", kv.ErrRefused, err)
	default:
		return err
	}
}

func (n *node) Execute(_ context.Context, c kv.Command) (kv.Result, error) {
	f := n.raft.Load().Apply(c.Encode(), kv.Timeout)
	if err := n.await(f); err != nil {
		return kv.Result{}, err
	}
	return f.Response().(kv.Result), nil
}

func (n *node) Leader() (ip string, term uint64) {
	r := n.raft.Load()
	term = r.CurrentTerm()
	_, leader := r.LeaderWithID()
	if r.State() == raft.Candidate || r.CurrentTerm() != term { // the leader may be of another term
		return "", term
	}
	return string(leader), term
}

func (n *node) Members(context.Context) (members []kv.Member, err error) {
	r := n.raft.Load()
	if err := n.await(r.Barrier(kv.Timeout)); err != nil {
		return nil, err
	}
	for _, s := range r.GetConfiguration().Configuration().Servers {
		members = append(members, kv.Member{ID: string(s.ID), IP: string(s.ID), Learner: s.Suffrage != raft.Voter})
	}
	return members, nil
}

func (n *node) Change(_ context.Context, change, ip string) error {
	switch r, id := n.raft.Load(), raft.ServerID(ip); change {
	case "add":
		return n.await(r.AddNonvoter(id, address(ip), 0, kv.Timeout))
	case "promote":
		return n.await(r.AddVoter(id, address(ip), 0, kv.Timeout))
	case "remove":
		return n.await(r.RemoveServer(id, 0, kv.Timeout))
	case "transfer":
		return n.transfer(r, ip)
	}
	return fmt.Errorf("%w: unknown change %q", kv.ErrRefused, change)
}

// transfer makes another member the leader. It tries each member only once in a term, because a
// second attempt can block forever, and the node then refuses all requests whenever it leads.
func (n *node) transfer(r *raft.Raft, ip string) error {
	n.transferring.Lock()
	defer n.transferring.Unlock()
	if n.transfers[ip] == r.CurrentTerm() {
		return fmt.Errorf("%w: a transfer to %s has failed in this term", kv.ErrRefused, ip)
	}
	defer func() { n.transfers[ip] = r.CurrentTerm() }()
	return n.await(r.LeadershipTransferToServer(raft.ServerID(ip), address(ip)))
}

func (n *node) Snapshot(context.Context) error {
	if err := n.raft.Load().Snapshot().Error(); !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return err
	}
	return nil
}
