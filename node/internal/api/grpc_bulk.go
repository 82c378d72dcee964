//go:build !wasip1

package api

import (
	"context"

	"rift/node/rpc"
)

// bulkService is package rpc's Bulk.
type bulkService struct {
	rpc.UnimplementedBulkServer
	srv *Server
}

// DeleteRange removes the keys of a range.
func (s bulkService) DeleteRange(ctx context.Context, r *rpc.DeleteRangeRequest) (*rpc.RangeResponse, error) {
	q, err := queryFrom(&rpc.RangeRequest{Key: r.Key, RangeEnd: r.RangeEnd})
	if err != nil {
		return nil, err
	}
	if ctx, err = onceAs(ctx, r.Once); err != nil {
		return nil, err
	}
	deleted, err := s.srv.deleteRange(ctx, q.From, q.To, r.Previous)
	if err != nil {
		return nil, err
	}
	return rangeAnswer(deleted), nil
}

// ListLeases describes all leases.
func (s bulkService) ListLeases(ctx context.Context, _ *rpc.ListLeasesRequest) (*rpc.ListLeasesResponse, error) {
	all, err := s.srv.allLeases(ctx)
	answer := &rpc.ListLeasesResponse{}
	for _, l := range all {
		answer.Leases = append(answer.Leases, l.message())
	}
	return answer, err
}
