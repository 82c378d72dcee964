package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

// keys is how many keys are written and read, at random.
const keys = 10_000

const keyFormat = "key/%04d"

// connections is how many the clients share at most, on either side.
const connections = 4

// A measurement is one thing that clients do in a closed loop: each begins again when it has its
// answer.
type measurement struct {
	row     string // its name for -rows
	name    string
	clients int
	do      func(ctx context.Context, s store, r *rand.Rand) error
}

func measurements(o options) []measurement {
	value := []byte(strings.Repeat("v", o.value))
	put := func(ctx context.Context, s store, r *rand.Rand) error { return s.put(ctx, key(r), value) }
	get := func(ctx context.Context, s store, r *rand.Rand) error { return s.get(ctx, key(r)) }
	list := func(ctx context.Context, s store, r *rand.Rand) error {
		n, err := s.list(ctx, fmt.Sprintf("key/%02d", r.IntN(100)))
		if err == nil && n != 100 {
			return fmt.Errorf("a range has %d keys, not 100", n)
		}
		return err
	}
	var chosen []measurement
	for _, m := range []measurement{
		{"writes", "writes", 1, put},
		{"writes", "writes", 100, put},
		{"writes", "writes", 1000, put},
		{"reads", "linearizable reads", 1, get},
		{"reads", "linearizable reads", 100, get},
		{"reads", "linearizable reads", 1000, get},
		{"ranges", "ranges of 100 keys", 10, list},
	} {
		if o.wants(m.row) || o.wants(fmt.Sprintf("%s-%d", m.row, m.clients)) {
			chosen = append(chosen, m)
		}
	}
	return chosen
}

func key(r *rand.Rand) string { return fmt.Sprintf(keyFormat, r.IntN(keys)) }

// A sample is what one system did.
type sample struct {
	took []time.Duration // each operation
	time time.Duration
	cpu  time.Duration // of all members
}

func (s *sample) cpuPerOperation() time.Duration { return s.cpu / time.Duration(max(len(s.took), 1)) }

func (s *sample) perSecond() float64 { return float64(len(s.took)) / s.time.Seconds() }

func (s *sample) quantile(q float64) time.Duration {
	if len(s.took) == 0 {
		return 0
	}
	return s.took[int(q*float64(len(s.took)-1))]
}

// compare measures the systems in turns, the first one first in even rounds and last in odd ones.
func (m measurement) compare(ctx context.Context, systems []*system, rounds int, r *report) error {
	all := make([]sample, len(systems))
	for round := range rounds {
		for i := range systems {
			if round%2 == 1 {
				i = len(systems) - 1 - i
			}
			one, err := m.measure(ctx, systems[i])
			if err != nil {
				return fmt.Errorf("%s: %w", systems[i].name, err)
			}
			all[i].took = append(all[i].took, one.took...)
			all[i].time += one.time
			all[i].cpu += one.cpu
		}
	}
	for i := range all {
		slices.Sort(all[i].took)
	}
	r.add(m, all)
	return nil
}

// measure has the clients at work for as long as the options say, after a moment that does not
// count.
func (m measurement) measure(ctx context.Context, s *system) (sample, error) {
	stores := make([]store, min(m.clients, connections))
	for i := range stores {
		var err error
		if stores[i], err = connect(s.leader); err != nil {
			return sample{}, err
		}
		defer stores[i].close()
	}
	const warmUp = 500 * time.Millisecond
	begin := time.Now().Add(warmUp)
	end := begin.Add(s.options.each)
	var mu sync.Mutex
	var total sample
	var failed error
	var all sync.WaitGroup
	for i := range m.clients {
		all.Go(func() {
			r := rand.New(rand.NewPCG(uint64(i), 0))
			var took []time.Duration
			for began := time.Now(); began.Before(end) && ctx.Err() == nil; {
				if err := m.do(ctx, stores[i%len(stores)], r); err != nil {
					mu.Lock()
					failed = errors.Join(ctx.Err(), err)
					mu.Unlock()
					return
				}
				now := time.Now()
				if began.After(begin) && now.Before(end) {
					took = append(took, now.Sub(began))
				}
				began = now
			}
			mu.Lock()
			total.took = append(total.took, took...)
			mu.Unlock()
		})
	}
	time.Sleep(time.Until(begin))
	before, errBefore := s.cpu()
	all.Wait()
	after, errAfter := s.cpu()
	total.time, total.cpu = s.options.each, after-before
	return total, errors.Join(failed, errBefore, errAfter)
}
