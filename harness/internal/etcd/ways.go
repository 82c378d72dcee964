package etcd

import (
	"context"
	"fmt"
)

// With the option requests=varied, a client makes most reads, writes and deletions of single keys
// inside a transaction. etcd checks, applies and replicates those with other code.

// The ways to make a request.
const (
	plainly = iota
	inThen  // as the only step of a transaction
	inElse  // after a comparison that fails
	nested  // in a transaction within another
	ways
)

// single makes one request in the way that the client has picked. If it is a read, single returns
// its response.
func (c *client) single(ctx context.Context, s step) (got rangeAnswer, err error) {
	t := txnRequest{Then: []step{s}}
	switch {
	case c.way == inThen:
	case c.way == inElse:
		t = txnRequest{Compare: []comparison{{Key: []byte("rift-absent"), Target: targetModified, Modified: 1}}, Else: t.Then}
	case c.way == nested:
		t = txnRequest{Then: []step{{Txn: new(t)}}}
	case s.Range != nil:
		err = c.call(ctx, "kv/range", s.Range, &got)
		return got, err
	case s.Put != nil:
		return got, c.call(ctx, "kv/put", s.Put, nil)
	default:
		return got, c.call(ctx, "kv/deleterange", s.Delete, nil)
	}
	var answer txnAnswer
	if err := c.call(ctx, "kv/txn", t, &answer); err != nil {
		return got, err
	}
	if c.way == nested && len(answer.Responses) == 1 {
		answer = answer.Responses[0].Txn
	}
	if len(answer.Responses) != 1 {
		return got, fmt.Errorf("the node returned %d results for one operation", len(answer.Responses))
	}
	return answer.Responses[0].Range, nil
}
