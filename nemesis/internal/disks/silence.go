package disks

import (
	"context"
	"fmt"
	"net/netip"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/sockets"
)

// silence holds the connections between real nodes without power and their peers, which must find
// out by themselves. The clients' connections are closed, so that the load resumes at once.
type silence struct {
	held []remote.Ref[*sockets.Silenced]
	// failure says why a node's connections were closed instead. It is empty if none were.
	failure string
}

// add silences a node that is about to be killed. Where Rift has no permission to take over its
// sockets, the kill closes them.
func (s *silence) add(ctx context.Context, c fault.Cluster, h fault.Host) {
	r := silenceRequest{NetNS: h.NetNS, PID: h.PID}
	for _, node := range c.Nodes() {
		if node != h.Node {
			r.Peers = append(r.Peers, c.Peer(node).Addr())
		}
	}
	if h.PID == 0 || len(r.Peers) == 0 {
		return
	}
	held, err := silenceSockets.Call(ctx, h.Machine, r)
	if err != nil {
		s.failure = fmt.Sprintf("; the peers of %s saw its connections close (%v)", h.Node, err)
		return
	}
	s.held = append(s.held, held)
}

// end removes the connections, before the nodes start again.
func (s *silence) end() {
	for _, held := range s.held {
		_ = held.Close() // the descriptors are closed in any case
	}
	s.held = nil
}

type silenceRequest struct {
	NetNS string
	PID   int
	Peers []netip.Addr
}

var silenceSockets = remote.NewFunc("sockets.silence", func(ctx context.Context, r silenceRequest) (remote.Ref[*sockets.Silenced], error) {
	held, err := sockets.Silence(r.NetNS, r.PID, r.Peers)
	if err != nil {
		return remote.Ref[*sockets.Silenced]{}, err
	}
	return remote.Keep(ctx, held, held.Close), nil
})
