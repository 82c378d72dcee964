package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"rift/internal/base/sched"
	"rift/node/internal/config"
	"rift/node/internal/peers"
	"rift/node/internal/storage"
)

// Any client of the Raft port can read and replace all data. So a node that has a join token, or
// whose cluster has authentication on, lets only members in. Each welcome has a random challenge,
// and the dialing node proves its membership in one of two ways:
//
//   - It signs the challenge with the join token.
//   - It signs the challenge with a key that only its own process knows. The accepting node dials
//     the member's address, and asks whether that is its signature (as in XMPP's server dialback).
//     This serves clusters without a join token, and those that are changing it.
//
// A member of an older release signs nothing. Connections in its name are accepted for as long as
// the node at its address is such a release, so a cluster can upgrade and roll back node by node.
// Nothing about a peer is stored, and no proof is valid for a second connection.

// A proof is the line with which the dialing node responds to a challenge.
type proof struct {
	ByToken   string `json:"by_token,omitempty"` // empty if the node has no join token
	ByProcess string `json:"by_process"`
}

// A claim is what a connection has said about its origin. Only ID is set if it came from an older
// release.
type claim struct {
	ID        string
	Challenge string
	proof
}

// prove returns this node's response to a welcome.
func (s *stream) prove(w welcome) proof {
	p := proof{ByProcess: peers.Sign(s.processKey, w.Challenge, w.ID)}
	if s.token != "" {
		p.ByToken = peers.Sign(s.token, "raft", w.Challenge, s.identity.id, w.ID)
	}
	return p
}

// hasToken reports whether a claim is signed with this node's join token.
func (s *stream) hasToken(c claim) bool {
	return s.token != "" && peers.Verify(c.ByToken, s.token, "raft", c.Challenge, c.ID, s.identity.id)
}

// guarded reports whether connections to the Raft port must prove their membership.
func (n *Node) guarded() bool {
	switch {
	case n.config.JoinToken != "":
		return true
	case n.config.TLS != config.TLS{}: // the peer's certificate is the proof
		return false
	}
	// A node that has lost its data cannot know whether authentication is on. With -join it finds
	// out at once, since the cluster then refuses it.
	return n.authenticates() || len(n.joinAddresses()) == 0 && !n.stream.hasAdmission(0)
}

// authenticates reports whether authentication is on, or was on when this node last ran. After a
// restart, the state shows that only once a leader has let the node apply its log.
func (n *Node) authenticates() bool { return n.storedAuth.Load() || n.Machine.State().Auth.On() }

// loadAuth reads whether authentication was on when this node last ran.
func (n *Node) loadAuth() error {
	on, err := n.storage.Stable.GetUint64([]byte(storage.KeyAuth))
	if err != nil && err.Error() != storage.ErrNoRecord {
		return fmt.Errorf("read whether authentication is on: %w", err)
	}
	n.storedAuth.Store(on == 1)
	return nil
}

// storeAuth records a change of whether authentication is on.
func (n *Node) storeAuth() {
	caughtUp := n.caughtUp.Load()
	on := n.Machine.State().Auth.On()
	if on == n.storedAuth.Load() || !on && !caughtUp {
		return
	}
	var record uint64
	if on {
		record = 1
	}
	if n.disk.Stable(n.storage.Stable).SetUint64([]byte(storage.KeyAuth), record) == nil { // a failure stops the node
		n.storedAuth.Store(on)
	}
}

// checkClaim returns an error if a connection may not use the Raft port. Otherwise it reports
// whether the connection has proved its membership, and so needs no further check.
func (n *Node) checkClaim(c claim) (proven bool, err error) {
	switch {
	case n.stream.hasToken(c):
		return true, nil
	case !n.guarded():
		return false, nil
	case !n.dialBack(c):
		return false, fmt.Errorf("%q has not proved that it is a member: it lacks the join token, and no member confirms the connection", c.ID)
	}
	return c.Challenge != "", nil
}

// dialBackTimeout is long, because it only delays refusals, and a busy member must not be refused.
const dialBackTimeout = 5 * time.Second

// dialBack reports whether the member that a claim names confirms it. This node's configuration may
// be too old to have the leader's address, so it also asks the other nodes for that.
func (n *Node) dialBack(c claim) bool {
	ctx, cancel := context.WithTimeout(n.ctx, dialBackTimeout)
	defer cancel()
	confirmed := errors.New("confirmed")
	ctx, finish := context.WithCancelCause(ctx)
	defer finish(nil)
	try := func(address string) {
		if address != "" && n.stream.confirms(ctx, address, c) {
			finish(confirmed)
		}
	}
	var asking sync.WaitGroup
	for _, s := range n.configuration().Servers {
		switch string(s.ID) {
		case n.config.ID:
		case c.ID:
			asking.Go(func() { try(string(s.Address)) })
		default:
			asking.Go(func() {
				if answer, err := n.stream.ask(ctx, string(s.Address), forStanding); err == nil {
					try(answer.Leader)
				}
			})
		}
	}
	for _, address := range n.joinAddresses() {
		asking.Go(func() {
			var status Status
			if n.peers.Call(ctx, http.MethodGet, address, "/v1/status", nil, &status) == nil && status.Leader.ID == c.ID {
				try(status.Leader.Raft)
			}
		})
	}
	asking.Wait()
	return errors.Is(context.Cause(ctx), confirmed)
}

// confirms reports whether the node at an address has made a claim, or is too old to tell.
func (s *stream) confirms(ctx context.Context, address string, c claim) bool {
	conn, answer, err := s.greeted(ctx, address, hello{Purpose: forConfirm, Challenge: c.Challenge, Signature: c.ByProcess})
	if err != nil {
		return false
	}
	conn.Close()
	return answer.ID == c.ID && (answer.Confirmed || answer.Challenge == "" && c.Challenge == "")
}

// keepGuard checks the open connections that have proved nothing: those from before authentication
// was enabled, and those in the name of an older release. It closes any that fail.
func (n *Node) keepGuard(ctx context.Context) {
	for sched.Sleep(ctx, n.config.HeartbeatTimeout) {
		if n.storeAuth(); !n.guarded() {
			continue
		}
		var checking sync.WaitGroup
		for c, conns := range n.stream.unproven() {
			checking.Go(func() {
				proven, err := n.checkClaim(c)
				for _, conn := range conns {
					if err != nil && ctx.Err() == nil {
						n.logger.Warn("closed a connection", "from", conn.RemoteAddr(), "reason", err)
						conn.Close()
					}
					if err != nil || proven {
						n.stream.setClaim(conn, nil)
					}
				}
			})
		}
		checking.Wait()
	}
}

// setClaim records the claim that an open connection has yet to prove; nil means none.
func (s *stream) setClaim(conn net.Conn, c *claim) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, open := s.open[conn]; open {
		s.open[conn] = c
	}
}

// unproven returns the open connections that have yet to prove their claims.
func (s *stream) unproven() map[claim][]net.Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[claim][]net.Conn{}
	for conn, c := range s.open {
		if c != nil {
			all[*c] = append(all[*c], conn)
		}
	}
	return all
}
