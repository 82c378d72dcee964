package soak

import (
	"context"
	"time"

	"rift/harness/history"
	"rift/internal/search/ledger"
)

// timeLeft returns how much of the soak's time is left, and false if it has no limit.
func (s *Soak) timeLeft() (time.Duration, bool) {
	return time.Duration(s.Record.Time - s.Record.Worked), s.Record.Time > 0
}

func (s *Soak) overtime() bool {
	left, limited := s.timeLeft()
	return limited && left <= 0
}

// An end says when a job is stopped.
type end int

const (
	atTime     end = iota // when the soak's time is up
	afterGrace            // as long again after that, and at least minGrace
	whenDone              // never, since the verdict needs it
)

const minGrace = 5 * time.Minute

func endIf(mustFinish bool) end {
	if mustFinish {
		return whenDone
	}
	return atTime
}

// untilTimeUp returns a context that ends some time after the soak's is up. The caller must count
// that time from the same instant, or it would start further runs that are stopped at once.
func (s *Soak) untilTimeUp(ctx context.Context, from time.Time, more time.Duration) (context.Context, context.CancelFunc) {
	if left, limited := s.timeLeft(); limited {
		return context.WithDeadline(ctx, from.Add(max(0, left)+more))
	}
	return context.WithCancel(ctx)
}

// seemsToHang reports whether a run that was stopped had taken much longer than any other. Being
// stopped then does not explain why it has no verdict.
func (s *Soak) seemsToHang(run ledger.Run) bool {
	const factor, least = 10, history.Duration(5 * time.Second)
	var longest history.Duration
	for _, other := range s.Record.Runs {
		if ledger.Checked(other) {
			longest = max(longest, other.Took)
		}
	}
	return longest > 0 && run.Took > max(factor*longest, least)
}
