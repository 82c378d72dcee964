package main

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

// watchers is how many watch the same keys.
const watchers = 200

// fanOut has one client write and many watch, and measures how many events reach them in a second.
func fanOut(ctx context.Context, systems []*system, o options, r *report) error {
	rates := make([]float64, len(systems))
	for i, s := range systems {
		var err error
		if rates[i], err = s.fanOut(ctx, o); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	r.higher(fmt.Sprintf("events a second to %d watchers", watchers), rates)
	return nil
}

func (s *system) fanOut(ctx context.Context, o options) (float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var seen atomic.Int64
	var client store
	for i := range watchers {
		if i%(watchers/connections) == 0 {
			var err error
			if client, err = connect(s.leader); err != nil {
				return 0, err
			}
			defer client.close()
		}
		if err := client.watch(ctx, "watched/", func() { seen.Add(1) }); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	written := int64(0)
	for ; time.Since(began) < o.each; written++ {
		if err := client.put(ctx, "watched/key", make([]byte, o.value)); err != nil {
			return 0, err
		}
	}
	// until the last has heard the last
	for until := time.Now().Add(30 * time.Second); seen.Load() < written*watchers; time.Sleep(time.Millisecond) {
		if time.Now().After(until) {
			return 0, fmt.Errorf("%d events were seen, of %d", seen.Load(), written*watchers)
		}
	}
	return float64(seen.Load()) / time.Since(began).Seconds(), nil
}
