package main

import (
	"context"
	"time"
)

// A tester runs one build of Rift on one server.
type tester interface {
	// soak searches until the first failure.
	soak(context.Context, search) (soaked, error)
	// repeat repeats a failed run with only some mutants on, and with an offset to its seed.
	repeat(ctx context.Context, f failure, on []string, offset int) (repeated, error)
}

// A search describes a soak.
type search struct {
	On      []string
	Seed    int
	Limit   time.Duration // of CPU time
	Patient bool          // a run that stalls does not end the soak
}

// soaked is the result of a search.
type soaked struct {
	CPU            time.Duration
	Valid, Unknown int            // runs
	Infected       map[string]int // in how many of those runs each mutant was infected
	Reached        map[string]int // and in how many it was reached, if it was watched
	Failure        *failure
	// Blocking lists the suspects if the server could not start at all.
	Blocking []string `json:",omitempty"`
}

// A failure is a run that was invalid or has stalled.
type failure struct {
	Command, Dir, Reason string
	CPU                  time.Duration // of this run
	Stalled              bool
	Infected             []string
}

// repeated is the result of repeating a failure.
type repeated struct {
	Fails bool // it is invalid again, or stalls again
	Dir   string
	CPU   time.Duration
}

func (f *failure) summary() string {
	switch {
	case f == nil:
		return ""
	case f.Stalled:
		return ", then a stalled one"
	}
	return ", then an invalid one"
}
