package node

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"time"

	"rift/internal/base/sched"
	"rift/node/internal/cluster"
	"rift/node/internal/kv"
	"rift/node/internal/peers"
	"rift/node/internal/tlsnet"
)

// A Founding is the result of [Init]. Its fields are:
//
//	Cluster string // the cluster's ID; empty if the node is still learning it
//	Founded bool   // false if the cluster existed already
type Founding = cluster.Founding

// Init makes this node the only member of a new cluster. Call it once in the life of a cluster, and
// not at every start: a node that has lost its data must join its cluster again.
//
// Init changes nothing if this node, or a node at an address of Config.Join, already belongs to a
// cluster. It fails unless all those nodes respond, and if a member of a cluster has contacted this
// node.
func (n *Node) Init(ctx context.Context) (Founding, error) { return n.node.Init(ctx) }

// Init calls [Node.Init] on the node at c.HTTPAddr, with c.JoinToken and c.TLS as credentials. It
// retries until ctx ends while that node, or one that it must check, does not respond. A node that
// has just started without Config.Join first listens for an existing cluster, for a moment.
func Init(ctx context.Context, c Config, host Host) (result Founding, err error) {
	const dialTimeout, pause = 5 * time.Second, 50 * time.Millisecond
	secure, err := tlsnet.NewLayer(c.TLS, slog.New(slog.DiscardHandler))
	if err != nil {
		return result, err
	}
	host.Dial = secure.Dial(host.Dial)
	client := peers.NewPeers("init", host, dialTimeout)
	defer client.Close()
	request := peers.Exchange{Method: http.MethodPost, Address: c.HTTPAddr, Target: "/v1/init?listen=true"}
	for {
		failure := client.CallWithToken(ctx, c.JoinToken, request, nil, &result)
		if e, refused := errors.AsType[*kv.Error](failure); failure == nil || refused && e.Code != kv.CodeUnreachable && e.Code != kv.CodeTimeout {
			return result, failure
		}
		if err == nil || ctx.Err() == nil { // the deadline itself explains nothing
			err = failure
		}
		// The pause varies, so that calls for several nodes do not keep blocking each other.
		if !sched.Sleep(ctx, pause/2+rand.N(pause)) {
			return result, err
		}
	}
}
