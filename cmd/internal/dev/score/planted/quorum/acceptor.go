package main

import "context"

// A ballot orders proposals. Each belongs to one node.
type ballot struct {
	Counter uint64
	Node    int
}

func (b ballot) less(c ballot) bool {
	return b.Counter < c.Counter || b.Counter == c.Counter && b.Node < c.Node
}

// A value is the content of a register. It is not modified once it has been proposed.
type value struct {
	Data   []byte
	Exists bool

	// Changes has the ID of each node's latest change, by which a proposer that retries can tell
	// whether an earlier attempt took effect.
	Changes map[int]uint64
}

// A slot is an acceptor's state for one key.
type slot struct {
	Promised, Accepted ballot
	Value              value
}

// A request asks an acceptor for a promise or, if it has a value, to accept that.
type request struct {
	Key    string
	Ballot ballot
	Value  *value
}

// A response says whether a request was granted, and has the slot as it was afterwards.
type response struct {
	Granted bool
	Slot    slot
}

// An acceptor is the local node's vote on all keys.
type acceptor struct {
	store *store
}

// call handles a request, and returns once what it granted is durable. It never fails.
func (a *acceptor) call(_ context.Context, req request) (response, error) {
	var resp response
	a.store.update(req.Key, func(s *slot) (save bool) {
		if req.Value == nil {
			resp.Granted = s.promise(req.Ballot)
		} else {
			resp.Granted = s.accept(req.Ballot, *req.Value)
		}
		resp.Slot = *s
		return resp.Granted
	})
	return resp, nil
}

// promise refuses a ballot that it has seen before, so a proposer that has restarted cannot win a
// majority for the same one twice.
func (s *slot) promise(b ballot) bool {
	if !s.Promised.less(b) {
		return false
	}
	s.Promised = b
	return true
}

func (s *slot) accept(b ballot, v value) bool {
	floor := s.Promised
	if planted == acceptBelowPromise {
		floor = s.Accepted
	}
	if b.less(floor) {
		return false
	}
	s.promise(b)
	s.Accepted, s.Value = b, v
	return true
}
