package soak

import (
	"context"
	"slices"
	"testing"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/search/fix"
	"rift/internal/search/ledger"
	"rift/internal/search/trial"
)

// earlierSeed is that of the test with which an earlier finding fails again.
const earlierSeed = 99

// withEarlierFinding returns a soak of three runs. It calls each before each of its runs.
func withEarlierFinding(t *testing.T, seedGiven bool, each func(number int)) *Soak {
	recheck := Recheck{Recheck: ledger.Recheck{Name: "bug-123456"}, Do: func(context.Context, *trial.Pool) (fix.Result, error) {
		return fix.Result{Outcome: fix.NotFixed, Failing: &history.Test{Seed: earlierSeed}}, nil
	}}
	s := newSoak(t, &standIn{rechecks: []Recheck{recheck}, run: func(_ context.Context, number int) (string, error) {
		each(number)
		return map[int]string{earlierSeed: "old"}[number], nil
	}}, 3, 1)
	s.Record.SeedGiven = seedGiven
	return s
}

func TestAnEarlierFindingComesLastIfTheSeedIsGiven(t *testing.T) {
	for given, want := range map[bool][]int64{false: {earlierSeed, 2, 3, 4}, true: {1, 2, 3, earlierSeed}} {
		r := work(t, withEarlierFinding(t, given, func(int) {}))
		if seeds := lists.Map(r.Runs, func(r ledger.Run) int64 { return r.Seed }); !slices.Equal(seeds, want) || r.Gate() != checker.Invalid {
			t.Errorf("the seed is given: %t; the runs have the seeds %v, and the gate is %s", given, seeds, r.Gate())
		}
	}
}

func TestASoakThatStopsBeforeTheRunOfAnEarlierFindingDoesNotPass(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	s := withEarlierFinding(t, true, func(number int) {
		if number == 2 {
			stop()
		}
	})
	if err := s.Work(ctx); err != nil || s.Record.Gate() != checker.Unknown {
		t.Errorf("the gate is %s: %s (%v)", s.Record.Gate(), s.Record.Reason, err)
	}
}
