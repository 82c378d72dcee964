package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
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
		if err := s.fill(ctx, batch{fillFormat, writes, o.value, 1000}); err != nil {
			return fmt.Errorf("write into %s: %w", s.name, err)
		}
	}
	return r.memory(systems, fmt.Sprintf("memory after %d writes", writes))
}

// startUp fills each system, kills all its members, and measures how long it takes until each of
// them serves again. The other system is down meanwhile, so it takes no processor time.
func startUp(ctx context.Context, systems []*system, o options, r *report) error {
	for _, s := range systems {
		if err := s.fill(ctx, batch{fillFormat, o.load << 20 / chunk, chunk, 8}); err != nil {
			return fmt.Errorf("fill %s: %w", s.name, err)
		}
	}
	for _, s := range systems {
		s.stop()
	}
	took, now, most := make([]float64, len(systems)), make([]float64, len(systems)), make([]float64, len(systems))
	for range o.rounds {
		for i, s := range systems {
			began := time.Now()
			err := s.launch(ctx)
			if err != nil {
				return fmt.Errorf("start %s again: %w", s.name, err)
			}
			seconds := time.Since(began).Seconds()
			took[i] += seconds / float64(o.rounds)
			if now[i], most[i], err = s.memory(); err != nil {
				return err
			}
			cpu := s.stop()
			fmt.Fprintf(os.Stderr, "%s started in %.1f s, with %.1f s of processor time\n", s.name, seconds, cpu.Seconds())
		}
	}
	r.lower(fmt.Sprintf("start-up with %d MB, in s", o.load), took)
	r.lower(fmt.Sprintf("memory with %d MB, in MiB", o.load), now)
	r.lower("peak memory, in MiB", most)
	return nil
}

const fillFormat = "fill/%08d"

// A batch is a number of random values, each under a key of its own.
type batch struct {
	format                 string // of the keys, which are numbered from 0
	values, bytes, writers int
}

// fill writes a batch.
func (s *system) fill(ctx context.Context, b batch) error {
	client, err := connect(s.leader)
	if err != nil {
		return err
	}
	defer client.close()
	var all sync.WaitGroup
	failed := make(chan error, b.writers)
	for w := range b.writers {
		all.Go(func() {
			value := make([]byte, b.bytes)
			for i := w; i < b.values; i += b.writers {
				rand.Read(value) // never fails
				key := fmt.Sprintf(b.format, i)
				err := client.put(ctx, key, value)
				for try := 1; err != nil && try < 5; try++ { // a busy disk can cause an election
					err = client.put(ctx, key, value)
				}
				if err != nil {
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
