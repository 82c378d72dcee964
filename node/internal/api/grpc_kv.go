//go:build !wasip1

package api

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
	"rift/node/rpc"
)

// kvService is package rpc's KV. Keys and values have the limits that they have over HTTP.
type kvService struct {
	rpc.UnimplementedKVServer
	srv *Server
}

// Range reads keys.
func (s kvService) Range(ctx context.Context, r *rpc.RangeRequest) (*rpc.RangeResponse, error) {
	q, err := queryFrom(r)
	if err != nil {
		return nil, err
	}
	var found *state.Answer
	if ordinary(r) {
		found, err = s.srv.node.Lookup(ctx, r.Key, q.Reading, r.Revision)
	} else {
		found, err = s.srv.node.Query(ctx, q)
	}
	if err != nil {
		return nil, err
	}
	return rangeAnswer(found), nil
}

// ordinary reports whether a request asks for one key, and for nothing special, as most do.
func ordinary(r *rpc.RangeRequest) bool {
	return len(r.RangeEnd) == 0 && !r.KeysOnly && !r.CountOnly && r.MinModRevision+r.MaxModRevision+r.MinCreateRevision+r.MaxCreateRevision == 0
}

func queryFrom(r *rpc.RangeRequest) (state.Query, error) {
	q := state.Query{
		Reading: state.Reading{Serializable: r.Serializable, MaxStale: time.Duration(r.MaxStaleMs) * time.Millisecond},
		From:    r.Key, To: string(r.RangeEnd), Revision: r.Revision, Limit: int(min(r.Limit, math.MaxInt32)), KeysOnly: r.KeysOnly, CountOnly: r.CountOnly,
		MinRevision: r.MinModRevision, MaxRevision: r.MaxModRevision, MinCreated: r.MinCreateRevision, MaxCreated: r.MaxCreateRevision,
		Sort: r.Sort, Descending: r.Descending,
	}
	if names := sortKeys(); r.Sort != "" && !slices.Contains(names, r.Sort) {
		return q, kv.Definite(kv.CodeBadRequest, "sort: %q is not one of %s", r.Sort, strings.Join(names, ", "))
	}
	switch q.To {
	case "":
		q.From, q.To = state.One(r.Key)
		return q, checkKey(r.Key)
	case rpc.ToTheEnd:
		q.To = ""
	}
	return q, nil
}

func rangeAnswer(found *state.Answer) *rpc.RangeResponse {
	answer := &rpc.RangeResponse{Count: uint64(found.Count), More: found.More, Revision: found.Revision}
	if len(found.Items) > 0 {
		answer.Kvs = make([]*rpc.KeyValue, len(found.Items))
	}
	for i := range found.Items {
		answer.Kvs[i] = keyValueOf(&found.Items[i])
	}
	return answer
}

func keyValueOf(it *kv.Item) *rpc.KeyValue {
	m := &rpc.KeyValue{Key: it.Key, Lease: it.Lease, Value: it.Bytes(), ContentType: it.ContentType, CreateRevision: it.Created, ModRevision: it.Revision, Version: it.Version}
	if it.KeyEncoding != "" {
		m.Key, m.RawKey = "", it.KeyBytes()
	}
	return m
}

// Put sets a key.
func (s kvService) Put(ctx context.Context, r *rpc.PutRequest) (*rpc.PutResponse, error) {
	c, err := putCommand(r)
	if err != nil {
		return nil, err
	}
	if ctx, err = onceAs(ctx, r.Once); err != nil {
		return nil, err
	}
	done, err := s.srv.commit(ctx, c)
	if err != nil {
		return nil, err
	}
	return &rpc.PutResponse{Revision: done[0].Cluster, Existed: done[0].Existed}, nil
}

func putCommand(r *rpc.PutRequest) (command.Command, error) {
	if len(r.Value) > maxBody {
		return command.Command{}, kv.Definite(kv.CodeTooLarge, "value: %d bytes are more than %d", len(r.Value), maxBody)
	}
	if r.TtlMs > uint64(maxTTL/time.Millisecond) {
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "ttl_ms: %d is more than %d", r.TtlMs, maxTTL/time.Millisecond)
	}
	ttl := time.Duration(r.TtlMs) * time.Millisecond
	lease, err := leaseOf(r.Lease, ttl)
	c := command.Command{Op: command.OpPut, Key: r.Key, Value: string(r.Value), ContentType: r.ContentType, Span: ttl, Lease: lease}
	return c, cmp.Or(err, checkKey(r.Key), checkContentType(r.ContentType))
}

// Delete removes a key.
func (s kvService) Delete(ctx context.Context, r *rpc.DeleteRequest) (*rpc.DeleteResponse, error) {
	if err := checkKey(r.Key); err != nil {
		return nil, err
	}
	ctx, err := onceAs(ctx, r.Once)
	if err != nil {
		return nil, err
	}
	done, err := s.srv.commit(ctx, command.Command{Op: command.OpDelete, Key: r.Key})
	if err != nil {
		return nil, err
	}
	return &rpc.DeleteResponse{Revision: done[0].Cluster, Existed: done[0].Existed}, nil
}

// Compact forgets old revisions.
func (s kvService) Compact(ctx context.Context, r *rpc.CompactRequest) (*rpc.CompactResponse, error) {
	done, err := s.srv.commit(ctx, command.Compact(r.Revision))
	if err != nil {
		return nil, err
	}
	if !done[0].Applied && r.Revision > done[0].Revision {
		return nil, kv.Definite(kv.CodeFutureRevision, "revision %d is yet to come; the cluster is at %d", r.Revision, done[0].Cluster)
	}
	return &rpc.CompactResponse{Compacted: done[0].Revision}, nil
}

// clusterService is package rpc's Cluster.
type clusterService struct {
	rpc.UnimplementedClusterServer
	srv *Server
}

// Status is what this node knows by itself.
func (s clusterService) Status(context.Context, *rpc.StatusRequest) (*rpc.StatusResponse, error) {
	is := s.srv.node.CurrentStatus()
	return &rpc.StatusResponse{
		Id: is.ID, Cluster: is.Cluster, State: is.State, Leader: &rpc.Peer{Id: is.Leader.ID, Address: is.Leader.HTTP},
		Term: is.Term, AppliedIndex: is.AppliedIndex, Revision: is.Revision, Version: is.Version,
	}, nil
}

// Members are those of the newest configuration in this node's log.
func (s clusterService) Members(context.Context, *rpc.MembersRequest) (*rpc.MembersResponse, error) {
	answer := &rpc.MembersResponse{}
	for _, m := range s.srv.node.Members() {
		answer.Members = append(answer.Members, &rpc.Peer{Id: m.ID, Address: m.HTTP, Voter: m.Voter})
	}
	return answer, nil
}
