package main

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// A store is etcd's official client, which drives both systems.
type store struct{ *clientv3.Client }

// connect returns a client of one member.
func connect(address string) (store, error) {
	// gRPC's default pauses between connection attempts would count as start-up time.
	const pause = 20 * time.Millisecond
	eager := grpc.WithConnectParams(grpc.ConnectParams{
		Backoff: backoff.Config{BaseDelay: pause, Multiplier: 1, MaxDelay: pause}, MinConnectTimeout: time.Minute,
	})
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{address}, DialOptions: []grpc.DialOption{eager}, Logger: zap.NewNop()})
	return store{c}, err
}

// leads reports whether the member is the leader. It fails unless the member has a vote, accepts a
// write, and serves a linearizable read, for which it needs all data.
func (s store) leads(ctx context.Context) (bool, error) {
	if err := s.put(ctx, "ready", []byte("x")); err != nil {
		return false, err
	}
	if err := s.get(ctx, "ready"); err != nil {
		return false, err
	}
	status, err := s.Status(ctx, s.Endpoints()[0])
	if err != nil {
		return false, err
	}
	if status.IsLearner {
		return false, fmt.Errorf("%s has no vote yet", s.Endpoints()[0])
	}
	return status.Leader == status.Header.MemberId, nil
}

func (s store) put(ctx context.Context, key string, value []byte) error {
	_, err := s.Put(ctx, key, string(value))
	return err
}

func (s store) get(ctx context.Context, key string) error {
	answer, err := s.Get(ctx, key)
	if err == nil && len(answer.Kvs) != 1 {
		return fmt.Errorf("the key %s is missing", key)
	}
	return err
}

// list reads all keys with a prefix, and returns their number.
func (s store) list(ctx context.Context, prefix string) (int, error) {
	answer, err := s.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return 0, err
	}
	return len(answer.Kvs), nil
}

// watch calls seen for each change of a key with the prefix, until ctx ends. It returns when the
// watch has begun.
func (s store) watch(ctx context.Context, prefix string, seen func()) error {
	events := s.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	if first := <-events; first.Err() != nil || !first.Created {
		return fmt.Errorf("the watch did not begin: %w", first.Err())
	}
	go func() { // ends with ctx
		for answer := range events {
			for range answer.Events {
				seen()
			}
		}
	}()
	return nil
}

func (s store) close() error { return s.Close() }
