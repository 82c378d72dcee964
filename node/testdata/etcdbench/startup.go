package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync"
	"time"
)

// chunk is how long the values are that fill a store, in bytes.
const chunk = 64 << 10

// writes is after how many writes memory is compared.
const writes = 100_000

// equalWrites writes the same into each system, and measures what it has in memory then.
func equalWrites(ctx context.Context, systems []*system, o options, r *report) error {
	for _, s := range systems {
		if err := fill(ctx, s, writes, o.value, 1000); err != nil {
			return fmt.Errorf("write into %s: %w", s.name, err)
		}
	}
	return r.memory(systems, fmt.Sprintf("memory after %d writes", writes))
}

// startUp fills each system, kills all its members, and measures how long it takes until the
// cluster serves again.
func startUp(ctx context.Context, systems []*system, o options, r *report) error {
	took := make([]float64, len(systems))
	for _, s := range systems {
		if err := fill(ctx, s, o.load<<20/chunk, chunk, 8); err != nil {
			return fmt.Errorf("fill %s: %w", s.name, err)
		}
	}
	for i, s := range systems {
		s.stop()
		began := time.Now()
		if err := s.launch(ctx); err != nil {
			return fmt.Errorf("start %s again: %w", s.name, err)
		}
		took[i] = time.Since(began).Seconds()
	}
	r.lower(fmt.Sprintf("start-up with %d MB, in s", o.load), took)
	return r.memory(systems, fmt.Sprintf("memory with %d MB", o.load))
}

// fill writes values of the given number and size, each under a key of its own.
func fill(ctx context.Context, s *system, values, bytes, writers int) error {
	client, err := s.connect([]string{s.leader})
	if err != nil {
		return err
	}
	defer client.close()
	var all sync.WaitGroup
	failed := make(chan error, writers)
	for w := range writers {
		all.Go(func() {
			value := make([]byte, bytes)
			for i := w; i < values; i += writers {
				rand.Read(value) // never fails
				if err := client.put(ctx, fmt.Sprintf("fill/%08d", i), value); err != nil {
					failed <- err
					return
				}
			}
		})
	}
	all.Wait()
	close(failed)
	return <-failed
}
