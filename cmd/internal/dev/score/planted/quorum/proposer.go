package main

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"sync"
	"time"
)

var (
	errRefused = errors.New("no majority; the request had no effect")
	errUnknown = errors.New("no majority; the outcome is unknown")
)

// A caller delivers requests to one acceptor.
type caller interface {
	call(context.Context, request) (response, error)
}

// A proposer reads and changes registers for clients.
type proposer struct {
	id        int
	local     *acceptor
	acceptors []caller      // all of them, including local
	timeout   time.Duration // for one phase of a proposal
	locks     sync.Map      // from keys to channels with room for one holder
}

// An edit returns a register's new content, or false to leave it as it is.
type edit func(old value) (value, bool)

// A proposal is the progress of one client's request over its attempts.
type proposal struct {
	key     string
	edit    edit
	id      uint64
	highest uint64 // the highest counter seen in a ballot
	sent    bool   // whether an acceptor may have accepted the change
}

// propose applies f to a register atomically. It returns the resulting value, and whether f changed
// it. The error is errRefused or errUnknown.
func (p *proposer) propose(ctx context.Context, key string, f edit) (value, bool, error) {
	// A value remembers one change for each node, so a node makes one at a time.
	entry, _ := p.locks.LoadOrStore(key, make(chan struct{}, 1))
	lock := entry.(chan struct{})
	select {
	case lock <- struct{}{}:
		defer func() { <-lock }()
	case <-ctx.Done():
		return value{}, false, errRefused
	}

	pr := &proposal{key: key, edit: f, id: rand.Uint64() | 1}
	for backoff := 4 * time.Millisecond; ctx.Err() == nil; backoff = min(2*backoff, p.timeout) {
		if v, ok := p.attempt(ctx, pr); ok {
			return v, v.Changes[p.id] == pr.id, nil
		}
		select {
		case <-time.After(rand.N(backoff)):
		case <-ctx.Done():
		}
	}
	if pr.sent && planted != timeoutAsRefusal {
		return value{}, false, errUnknown
	}
	return value{}, false, errRefused
}

// attempt runs both phases with a new ballot, and reports whether the returned value was chosen.
func (p *proposer) attempt(ctx context.Context, pr *proposal) (value, bool) {
	pr.highest = max(pr.highest, p.local.store.get(pr.key).Promised.Counter) + 1
	b := ballot{pr.highest, p.id}
	promises := p.gather(ctx, pr, request{Key: pr.key, Ballot: b})
	if promises == nil {
		return value{}, false
	}
	latest, unanimous := promises[0], true
	for _, s := range promises[1:] {
		unanimous = unanimous && s.Accepted == latest.Accepted
		if latest.Accepted.less(s.Accepted) {
			latest = s
		}
	}

	v := latest.Value
	if v.Changes[p.id] != pr.id || planted == retryAppliesTwice {
		if next, ok := pr.edit(v); ok {
			next.Changes = map[int]uint64{}
			maps.Copy(next.Changes, v.Changes)
			next.Changes[p.id] = pr.id
			v, pr.sent = next, true
		}
	}
	// A value that a majority has accepted is chosen, so a read need not write it back.
	if !pr.sent && (unanimous || planted == readNoRepair) {
		return v, true
	}
	return v, p.gather(ctx, pr, request{Key: pr.key, Ballot: b, Value: &v}) != nil
}

// gather sends req to all acceptors, and returns the slots of the first majority that grants it.
// It returns nil as soon as one refuses, or when there can be no majority in time.
func (p *proposer) gather(ctx context.Context, pr *proposal, req request) []slot {
	// The calls outlive gather, so that slow acceptors stay up to date.
	calls, cancel := context.WithTimeout(context.Background(), p.timeout)
	responses := make(chan response, len(p.acceptors))
	var wg sync.WaitGroup
	for _, a := range p.acceptors {
		wg.Go(func() {
			if resp, err := a.call(calls, req); err == nil {
				responses <- resp
			}
		})
	}
	go func() {
		wg.Wait()
		cancel()
		close(responses)
	}()

	var slots []slot
	for len(slots) <= len(p.acceptors)/2 {
		select {
		case resp := <-responses:
			if !resp.Granted { // or the channel is closed
				pr.highest = max(pr.highest, resp.Slot.Promised.Counter)
				return nil
			}
			slots = append(slots, resp.Slot)
		case <-ctx.Done():
			return nil
		}
	}
	return slots
}
