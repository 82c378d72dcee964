package shrinker

import (
	"context"
	"io"
	"slices"
	"testing"
	"time"

	"rift/harness/history"
	"rift/harness/shrink"
	"rift/internal/search/trial"
)

func TestARareRaceIsNamedAfterTheFunctionThatSuffices(t *testing.T) {
	for failing, want := range map[int]string{raceTries - 1: "swap", 0: ""} {
		s, tries := newShrinker(t, io.Discard), 0
		s.run.Test.Engine = history.Native
		p := &prober{Shrinker: s, ctx: t.Context(), try: func(_ context.Context, spec trial.Trial) (trial.Outcome, error) {
			alone := slices.Equal(spec.Test.Holds, []string{"swap"})
			if alone {
				tries++
			}
			return trial.Outcome{Run: &history.Run{}, Report: report(alone && tries == failing)}, nil
		}}
		if got, _ := p.race(shrink.Case{Holds: []string{"serve+0x1", "swap+0x2"}, Time: time.Second, Nodes: 1, Clients: 4}); got != want {
			t.Errorf("if try %d fails: got %q, want %q", failing, got, want)
		}
	}
}
