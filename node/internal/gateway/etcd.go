//go:build !wasip1

package gateway

import (
	"context"
	"maps"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"rift/node/internal/etcdapi"
	"rift/node/internal/gateway/upstream"
	"rift/node/internal/state"
)

// addEtcdMethods adds the methods of etcd that are not simply piped.
func (p *grpcProxy) addEtcdMethods() {
	maps.Copy(p.methods, map[string]method{
		pb.KV_Range_FullMethodName:             unary(p, p.etcdRange),
		pb.KV_Put_FullMethodName:               unary(p, p.etcdPut),
		pb.KV_DeleteRange_FullMethodName:       unary(p, p.etcdDelete),
		pb.KV_Txn_FullMethodName:               p.flushingCall(p.callHome(false)),
		pb.KV_Compact_FullMethodName:           p.flushingCall(p.callHome(false)),
		pb.Lease_LeaseRevoke_FullMethodName:    p.flushingCall(p.callHome(false)),
		pb.Lease_LeaseKeepAlive_FullMethodName: p.etcdKeepAlive,
		pb.Watch_Watch_FullMethodName:          p.etcdWatch,
	})
	for _, name := range []string{
		"/v3lockpb.Lock/Lock", "/v3lockpb.Lock/Unlock",
		"/v3electionpb.Election/Campaign", "/v3electionpb.Election/Proclaim", "/v3electionpb.Election/Resign",
	} {
		p.methods[name] = p.flushingCall(p.pipe)
	}
	for _, m := range pb.Auth_ServiceDesc.Methods {
		if m.MethodName != "Authenticate" {
			p.methods["/"+pb.Auth_ServiceDesc.ServiceName+"/"+m.MethodName] = p.flushingCall(p.pipe)
		}
	}
}

func (p *grpcProxy) etcdRange(ctx context.Context, r *pb.RangeRequest) (*opaque, error) {
	keys := etcdapi.Keys(r.Key, r.RangeEnd)
	q := &state.Query{From: keys.From, To: keys.To, Reading: state.Reading{Serializable: r.Serializable}}
	return invokeRead[opaque](ctx, p, upstream.Call{Method: pb.KV_Range_FullMethodName, Request: r}, q)
}

func (p *grpcProxy) etcdPut(ctx context.Context, r *pb.PutRequest) (*opaque, error) {
	return invoke[opaque](ctx, p, upstream.Call{Method: pb.KV_Put_FullMethodName, Request: r}, etcdapi.Keys(r.Key, nil))
}

func (p *grpcProxy) etcdDelete(ctx context.Context, r *pb.DeleteRangeRequest) (*opaque, error) {
	return invoke[opaque](ctx, p, upstream.Call{Method: pb.KV_DeleteRange_FullMethodName, Request: r}, etcdapi.Keys(r.Key, r.RangeEnd))
}

// etcdKeepAlive pipes a stream of renewals until the leader changes. The client then opens another,
// and does not lose its leases to a node that is cut off.
func (p *grpcProxy) etcdKeepAlive(stream grpc.ServerStream) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	defer p.home.OnReplaced(cancel)()
	return p.pipe(callerStream{stream, ctx})
}
