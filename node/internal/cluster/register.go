package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"rift/internal/base/sched"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
)

const (
	firstRegisterPause = 50 * time.Millisecond
	lastRegisterPause  = 2 * time.Second
	// for one attempt: the node may have much to catch up with
	joinTimeout = 30 * time.Second
)

// register makes the cluster know this node, and where it serves HTTP, and then ends. A new node
// asks the addresses of -join; a node that the cluster knows asks the leader, if anything has
// changed. It tries until it succeeds, or until the cluster definitely refuses, with growing
// pauses.
func (n *Node) register(ctx context.Context) {
	pause := firstRegisterPause
	for {
		switch {
		case n.awaitingLog():
			pause = firstRegisterPause
		case n.registered():
			n.logger.Info("registered", "cluster", n.identity.cluster())
			return
		default:
			if refused := n.tryRegister(ctx); refused != nil {
				n.Fail(refused)
				return
			}
		}
		if !sched.Sleep(ctx, pause) {
			return
		}
		pause = min(2*pause, lastRegisterPause)
	}
}

// awaitingLog reports whether this node is a member that has not caught up. It does not ask to join
// then: its address, or its removal, may be in the entries that it has yet to apply.
func (n *Node) awaitingLog() bool { return n.configured() && !n.caughtUp.Load() }

// catchUp sets caughtUp once this node has applied all that is committed now.
func (n *Node) catchUp(ctx context.Context) {
	for ctx.Err() == nil {
		changed := n.leadership.Changed()
		if index, err := n.readIndex(ctx); err == nil {
			if _, err := n.Machine.Wait(ctx, index); err == nil {
				n.caughtUp.Store(true)
			}
			return
		}
		select {
		case <-changed:
		case <-time.After(n.retryPause()):
		case <-ctx.Done():
		}
	}
}

// AwaitCatchUp gives a restarted member a moment to catch up before it serves clients: the time for
// a heartbeat, and longer if there is a leader.
func (n *Node) AwaitCatchUp() {
	began := time.Now()
	for n.awaitingLog() && len(n.configuration().Servers) > 1 && len(n.failure) == 0 {
		limit := n.config.HeartbeatTimeout
		if n.Leader().ID != "" {
			limit = n.patience()
		}
		if time.Since(began) >= limit || !sched.Sleep(n.ctx, n.retryPause()) {
			return
		}
	}
}

// configured reports whether this node's own log shows it as a voter, or at least as the learner
// that it is to be, with its raft address.
func (n *Node) configured() bool {
	s := findServer(n.configuration(), n.config.ID)
	return s != nil && (s.Suffrage == raft.Voter || n.config.Learner) && string(s.Address) == n.config.RaftAddr
}

// registered reports whether this node is configured, and its state has its HTTP address.
func (n *Node) registered() bool {
	return n.configured() && n.Machine.State().Members[n.config.ID] == n.config.HTTPAddr
}

// tryRegister asks the leader, or else each address of -join, once. It returns an error only if
// trying again is pointless.
func (n *Node) tryRegister(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	leader := n.Leader()
	if leader.ID == n.config.ID {
		return nil // taking office registers a leader
	}
	if findServer(n.configuration(), n.config.ID) == nil && n.wasRemoved(ctx) {
		return ErrRemoved
	}
	targets := n.joinAddresses()
	if leader.HTTP != "" {
		targets = append([]string{leader.HTTP}, targets...)
	}
	self := MemberRequest{ID: n.config.ID, Raft: n.config.RaftAddr, HTTP: n.config.HTTPAddr, Voter: !n.config.Learner, Cluster: n.identity.cluster()}
	for i := 0; i < len(targets); i++ {
		target := targets[i]
		request := peers.Exchange{Method: http.MethodPost, Address: target, Target: "/v1/members?timeout=" + joinTimeout.String()}
		err := n.peers.CallWithToken(ctx, n.config.JoinToken, request, self, nil)
		var e *kv.Error
		switch {
		case err == nil:
			return nil
		case errors.As(err, &e) && e.Code == kv.CodeMemberNotFound:
			return ErrRemoved
		case e != nil && e.Definite &&
			(e.Code == kv.CodeClusterMismatch || e.Code == kv.CodeIDTaken || e.Code == kv.CodeBadRequest || e.Code == kv.CodeUnauthenticated):
			return fmt.Errorf("join: %s refused: %w", target, e)
		case ctx.Err() != nil:
			return nil
		case e != nil && e.Leader != nil && e.Leader.HTTP != "" && !slices.Contains(targets, e.Leader.HTTP):
			// a member that does not lead sends no other node's request on
			targets = append(slices.Clip(targets), e.Leader.HTTP)
		}
		n.logger.Info("could not join yet", "at", target, "reason", err)
	}
	return nil
}
