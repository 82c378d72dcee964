package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/http"

	"go.etcd.io/raft/v3"

	"rift/cmd/internal/dev/consensus/servers/internal/kv"
)

// requestSize is the length of the random ID with which a request finds its result.
const requestSize = 8

// do runs f as an event, and returns its error.
func (n *node) do(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	select {
	case n.events <- func() { done <- f() }:
		return <-done
	case <-ctx.Done():
		return ctx.Err()
	}
}

// request runs start as an event, and waits for the result of the ID that it was given.
func (n *node) request(ctx context.Context, start func(id []byte) error) (kv.Result, error) {
	id, done := rand.Uint64(), make(chan kv.Result, 1)
	n.waiting.Store(id, done)
	defer n.waiting.Delete(id)
	err := n.do(ctx, func() error {
		if n.raft.BasicStatus().Lead == raft.None {
			return fmt.Errorf("%w: no leader", kv.ErrRefused)
		}
		if err := start(binary.BigEndian.AppendUint64(nil, id)); err != nil {
			return fmt.Errorf("%w: %w", kv.ErrRefused, err)
		}
		return nil
	})
	if err != nil {
		return kv.Result{}, err
	}
	select {
	case result := <-done:
		return result, nil
	case <-ctx.Done():
		return kv.Result{}, ctx.Err()
	}
}

// catchUp returns once the node has applied all that was committed before the call.
func (n *node) catchUp(ctx context.Context) error {
	_, err := n.request(ctx, func(id []byte) error {
		n.raft.ReadIndex(id)
		return nil
	})
	return err
}

func (n *node) Execute(ctx context.Context, c kv.Command) (kv.Result, error) {
	if c.Method != http.MethodGet {
		return n.request(ctx, func(id []byte) error { return n.raft.Propose(append(id, c.Encode()...)) })
	}
	if err := n.catchUp(ctx); err != nil {
		return kv.Result{}, err
	}
	return n.state.Read(c.Key), nil
}

func (n *node) Leader() (ip string, term uint64) {
	status := n.status.Load()
	if status.Lead == raft.None {
		return "", status.Term
	}
	return ipOf(status.Lead), status.Term
}

func (n *node) Snapshot(ctx context.Context) error {
	return n.do(ctx, func() error {
		n.snapshot()
		return nil
	})
}
