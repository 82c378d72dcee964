package replay

import (
	"slices"
	"strings"
	"testing"

	"rift/checker"
	"rift/harness/history"
)

func TestFixVerdict(t *testing.T) {
	valid, unknown := history.Replay{Verdict: "valid"}, history.Replay{Verdict: "unknown"}
	same, other := history.Replay{Verdict: "invalid", Reproduced: true}, history.Replay{Verdict: "invalid"}
	times := func(n int, r history.Replay) []history.Replay { return slices.Repeat([]history.Replay{r}, n) }
	measured := &history.Replays{Hits: 9, Replays: times(10, same)} // takes 6 valid replays
	for _, c := range []struct {
		cluster string
		before  *history.Replays
		replays []history.Replay
		want    checker.Verdict
		mention string
	}{
		{history.Simulated, nil, times(1, valid), checker.Valid, "is gone with seed 7"},
		{history.Simulated, nil, times(1, same), checker.Invalid, "still occurs with seed 7"},
		{history.Simulated, nil, times(1, other), checker.Invalid, "different violation"},
		{history.Simulated, nil, times(1, unknown), checker.Unknown, "unknown"},
		{history.Simulated, nil, nil, checker.Unknown, "no replay"},
		{"local", nil, times(20, valid), checker.Unknown, "first measure"},
		{"local", measured, times(5, valid), checker.Unknown, "--times 6"},
		{"local", measured, times(6, valid), checker.Valid, "is gone"},
		{"local", measured, append(times(6, valid), unknown), checker.Unknown, "in 1 of 7 replays"},
		{"local", measured, append(times(6, valid), same), checker.Invalid, "still occurs in 1 of 7 replays"},
	} {
		run := &history.Run{Test: history.Test{Seed: 7}, Replays: c.before}
		got, reason := fixVerdict(run, history.Replays{Cluster: c.cluster, Wanted: make([]history.Violation, 1), Replays: c.replays})
		if got != c.want || !strings.Contains(reason, c.mention) {
			t.Errorf("%s, %v: %s, %q; want %s and %q", c.cluster, c.replays, got, reason, c.want, c.mention)
		}
	}
}
