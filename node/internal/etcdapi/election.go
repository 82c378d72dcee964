package etcdapi

import (
	"cmp"
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"google.golang.org/protobuf/proto"

	"rift/node/internal/kv"
)

// Clients know these errors by their text.
var (
	errNoLeaderKey = errors.New(`"leader" field must be provided`)
	errNotElected  = errors.New("election: not leader")
	errNobodyLeads = errors.New("election: no leader")
)

// electionService implements etcd's Election service.
type electionService struct {
	v3electionpb.UnimplementedElectionServer
	*Server
}

// Campaign waits until the caller leads an election.
func (s electionService) Campaign(ctx context.Context, r *v3electionpb.CampaignRequest) (*v3electionpb.CampaignResponse, error) {
	return s.contend(ctx, r.Name, r.Value, r.Lease)
}

// Proclaim changes the leader's value.
func (s electionService) Proclaim(ctx context.Context, r *v3electionpb.ProclaimRequest) (*v3electionpb.ProclaimResponse, error) {
	if r.Leader == nil {
		return nil, errNoLeaderKey
	}
	put := &pb.PutRequest{Key: r.Leader.Key, Value: r.Value, Lease: r.Leader.Lease}
	done, err := s.ifQueued(ctx, r.Leader, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
	if err == nil && !done.Succeeded {
		err = errNotElected
	}
	return &v3electionpb.ProclaimResponse{Header: done.GetHeader()}, err
}

// Resign gives up the leadership.
func (s electionService) Resign(ctx context.Context, r *v3electionpb.ResignRequest) (*v3electionpb.ResignResponse, error) {
	if r.Leader == nil {
		return nil, errNoLeaderKey
	}
	done, err := s.leave(ctx, r.Leader)
	return &v3electionpb.ResignResponse{Header: done.GetHeader()}, err
}

// Leader returns the leader's key and value.
func (s electionService) Leader(ctx context.Context, r *v3electionpb.LeaderRequest) (*v3electionpb.LeaderResponse, error) {
	found, err := s.keys().Range(ctx, firstOf(r.Name))
	if err != nil {
		return nil, err
	}
	if len(found.Kvs) == 0 {
		return nil, errNobodyLeads
	}
	return &v3electionpb.LeaderResponse{Header: found.Header, Kv: found.Kvs[0]}, nil
}

// Observe sends the leader's key and value, and each change of them in order.
func (s electionService) Observe(r *v3electionpb.LeaderRequest, stream v3electionpb.Election_ObserveServer) error {
	first := firstOf(r.Name)
	var sent *mvccpb.KeyValue
	for {
		ctx, release := context.WithCancel(stream.Context()) // an answer holds memory until ctx ends
		found, err := s.keys().Range(ctx, first)
		release()
		if err == nil && len(found.Kvs) > 0 && !proto.Equal(found.Kvs[0], sent) {
			sent = found.Kvs[0]
			err = stream.Send(&v3electionpb.LeaderResponse{Header: found.Header, Kv: sent})
		}
		if err == nil {
			first.Revision, err = s.awaitChange(stream.Context(), first.Key, first.RangeEnd, cmp.Or(first.Revision, found.Header.Revision))
		}
		if kv.HasCode(err, kv.CodeCompacted) {
			first.Revision = 0 // skip to the present
		} else if err != nil {
			return err
		}
		first.Serializable = true // later reads follow this node's own events
	}
}
