package model

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"

	"rift/harness/internal/ops"
)

// written returns a client that has put a=1 at revision 5 and a=2 at revision 9, and has compacted
// revision 4.
func written() *Client {
	c := New(0, nil)
	for i, revision := range []int64{5, 9} {
		d := c.begin(revision)
		d.put(&pb.PutRequest{Key: []byte("a"), Value: []byte{byte('1' + i)}})
		d.commit()
	}
	c.compacted = 4
	return c
}

func TestResponsesToATransactionThatReadsAndWrites(t *testing.T) {
	first := &mvccpb.KeyValue{Key: []byte("a"), Value: []byte("1"), CreateRevision: 5, ModRevision: 5, Version: 1}
	second := &mvccpb.KeyValue{Key: []byte("a"), Value: []byte("2"), CreateRevision: 5, ModRevision: 9, Version: 2}
	for name, tt := range map[string]struct {
		at, revision int64 // of the read, and of the response
		found        *mvccpb.KeyValue
		refusal      string
		right        bool
	}{
		"the latest value":                {0, 12, second, "", true},
		"an older one":                    {8, 10, first, "", true},
		"a stale one":                     {0, 12, first, "", false},
		"one from later":                  {8, 12, second, "", false},
		"no new revision":                 {0, 9, second, "", false},
		"a compacted revision refused":    {3, 0, nil, compacted, true},
		"a compacted revision read":       {3, 12, nil, "", false},
		"another client has compacted":    {8, 0, nil, compacted, true},
		"the latest revision compacted":   {0, 0, nil, compacted, false},
		"a known revision in the future":  {9, 0, nil, future, false},
		"the next revision in the future": {10, 0, nil, future, true},
		"the far future read":             {farFuture, 12, second, "", false},
	} {
		c, read := written(), new(pb.RangeResponse)
		if tt.found != nil {
			read.Kvs, read.Count = []*mvccpb.KeyValue{proto.CloneOf(tt.found)}, 1
		}
		in := &pb.TxnRequest{Success: []*pb.RequestOp{
			{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte("a"), Revision: tt.at}}},
			{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("b")}}},
		}}
		out := &pb.TxnResponse{Header: &pb.ResponseHeader{Revision: tt.revision}, Succeeded: true, Responses: []*pb.ResponseOp{
			{Response: &pb.ResponseOp_ResponseRange{ResponseRange: read}},
			{Response: &pb.ResponseOp_ResponsePut{ResponsePut: &pb.PutResponse{Header: &pb.ResponseHeader{Revision: tt.revision}}}},
		}}
		want, got := c.compare(c.transaction(in, out), tt.refusal)
		if (want == got) != tt.right {
			t.Errorf("%s: want %s, got %s", name, want, got)
		}
		if tt.refusal != "" && tt.right && c.keys["b"] != nil {
			t.Errorf("%s: the model has applied a refused write", name)
		}
	}
}

func TestOnlyAReadFailsForCertain(t *testing.T) {
	c := New(0, func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
		return nil, errors.New("etcdserver: request timed out")
	})
	for seed := range uint64(30) {
		result, err := c.Step(t.Context(), seed)
		if err == nil || errors.Is(err, ops.ErrDidNotHappen) != strings.HasPrefix(result.Request, "/v3/kv/range") {
			t.Errorf("%s: %v", result.Request, err)
		}
	}
}
