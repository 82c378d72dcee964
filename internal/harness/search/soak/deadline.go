package soak

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/harness/search/record"
)

// errTimeUp is why a run or a shrinking is stopped at the end of a soak's time.
var errTimeUp = errors.New("the soak's time was up")

// timeLeft returns how much of the soak's time is left, and false if it has no limit.
func (s *Soak) timeLeft() (time.Duration, bool) {
	return time.Duration(s.Record.Time - s.Record.Worked), s.Record.Time > 0
}

func (s *Soak) overtime() bool {
	left, limited := s.timeLeft()
	return limited && left <= 0
}

// untilTimeUp returns a context that ends with [errTimeUp] when the soak's time does.
func (s *Soak) untilTimeUp(ctx context.Context) (context.Context, context.CancelFunc) {
	if left, limited := s.timeLeft(); limited {
		return context.WithTimeoutCause(ctx, left, errTimeUp)
	}
	return context.WithCancel(ctx)
}

// mustFinish reports whether a run continues after the time is up, since the soak would have no
// verdict without it.
func (s *Soak) mustFinish(run *record.Run) bool {
	return run.Style == basicStyle || s.Record.Runs[0].Number == run.Number
}

// expendable reports whether a run that was stopped at the end of the soak's time says nothing. It
// does say something if it has a violation, or has taken so long that a node may hang.
func (s *Soak) expendable(run *record.Run) bool {
	const suspicious = 3 // times as long as any other
	var longest history.Duration
	for _, other := range s.Record.Runs {
		if other.Outcome != record.OutcomeInterrupted {
			longest = max(longest, other.Took)
		}
	}
	return run.Outcome == record.OutcomeInterrupted && (longest == 0 || run.Took <= suspicious*longest)
}

// discard removes a run, as if it had never begun.
func (s *Soak) discard(run *record.Run) error {
	err := os.RemoveAll(s.inputs(run.Number))
	if run.Dir != "" {
		err = errors.Join(err, os.RemoveAll(s.folder(run)))
	}
	index, _ := s.place(run.Number)
	s.Record.Runs, s.passed = slices.Delete(s.Record.Runs, index, index+1), 0
	return err
}
