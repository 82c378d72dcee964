package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"rift/node/rpc"
)

// A Session applies each write exactly once. Its methods retry until they get a response or ctx
// ends, and the cluster recognizes the retries. The outcome of a write stays unknown if ctx or the
// session ends first. A session handles one write at a time; for concurrent writes, open several.
type Session struct {
	client   *Client
	id       string
	writing  chan struct{} // a lock with room for one; held during a write
	sequence uint64        // number of the last write; guarded by writing
}

// OpenSession opens a session. It expires after ttl without a write. A ttl of 0 means one
// minute.
func (c *Client) OpenSession(ctx context.Context, ttl time.Duration) (*Session, error) {
	answer := new(rpc.Session)
	// If a retry opens a second session, the first one ends by itself.
	if err := c.do(ctx, repeatable, c.call(rpc.Sessions_Open_FullMethodName, &rpc.OpenSessionRequest{TtlMs: uint64(ttl.Milliseconds())}, answer)); err != nil {
		return nil, err
	}
	return &Session{client: c, id: answer.Session, writing: make(chan struct{}, 1)}, nil
}

// Put sets a key, and returns the revision of the write.
func (s *Session) Put(ctx context.Context, key string, value []byte) (revision uint64, err error) {
	answer := new(rpc.PutResponse)
	err = s.write(ctx, rpc.KV_Put_FullMethodName, answer, func(o *rpc.Once) any { return &rpc.PutRequest{Key: key, Value: value, Once: o} })
	return answer.Revision, err
}

// Delete deletes a key. It returns false if the key did not exist.
func (s *Session) Delete(ctx context.Context, key string) (existed bool, err error) {
	answer := new(rpc.DeleteResponse)
	err = s.write(ctx, rpc.KV_Delete_FullMethodName, answer, func(o *rpc.Once) any { return &rpc.DeleteRequest{Key: key, Once: o} })
	return answer.Existed, err
}

// Txn runs a transaction.
func (s *Session) Txn(ctx context.Context, r *rpc.TxnRequest) (*rpc.TxnResponse, error) {
	answer := new(rpc.TxnResponse)
	err := s.write(ctx, rpc.KV_Txn_FullMethodName, answer, func(o *rpc.Once) any {
		return &rpc.TxnRequest{Compare: r.Compare, Then: r.Then, Else: r.Else, Once: o}
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// Close ends the session.
func (s *Session) Close(ctx context.Context) error {
	return s.client.do(ctx, repeatable, s.client.call(rpc.Sessions_End_FullMethodName, &rpc.EndSessionRequest{Session: s.id}, new(rpc.Session)))
}

// outcomes lists the errors that are the result of a write, and so the same for all its attempts.
var outcomes = []string{"compare_failed", "operation_refused", "too_large", "lease_not_found"}

// write sends a write until its outcome is known or ctx ends.
func (s *Session) write(ctx context.Context, method string, answer any, request func(*rpc.Once) any) error {
	ctx, cancel := s.client.withTimeout(ctx)
	defer cancel()
	select {
	case s.writing <- struct{}{}:
		defer func() { <-s.writing }()
	case <-ctx.Done():
		return contextError(ctx, false)
	}
	s.sequence++
	r := request(&rpc.Once{Session: s.id, Sequence: s.sequence})
	send, uncertain := s.client.call(method, r, answer), false
	for pause := minPause; ; {
		err := s.client.do(ctx, repeatable, func(ctx context.Context, try int) (string, *Error) {
			address, failed := send(ctx, try)
			uncertain = uncertain || failed != nil && !failed.Definite
			return address, failed
		})
		e, ok := errors.AsType[*Error](err)
		if ok && !e.Definite && backOff(ctx, &pause) {
			continue
		}
		if ok && uncertain && !slices.Contains(outcomes, e.Code) {
			e.Definite = false // the last attempt did not happen, but an earlier one may have
		}
		return err
	}
}
