package runs

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

// hanging describes a run of 20 s with a declared recovery time of 5 s, and a fault from 1 s to
// 2 s. After that, each request to n2 times out after a second, until the given time.
type hanging struct {
	until    time.Duration
	f        string        // default: read
	kind     string        // of the fault; default: kill
	wait     time.Duration // of each request, instead of a second
	usual    time.Duration // how long successes take
	stalled  bool          // n1 hangs too
	spare    bool          // probes found spare time throughout
	again    bool          // another fault lasts from 6 s to 7 s
	remote   bool
	hasEnded bool // n2 had exited by itself
}

func (c hanging) check(t *testing.T) verdict.Result {
	const s = time.Second
	var h history.History
	main := history.Phase{Name: history.MainPhase, End: 20 * s}
	for _, node := range []string{"n1", "n2"} {
		for at := time.Duration(0); at < 20*s; {
			op := history.Op{Time: at, Process: len(h), Type: history.Invoke, F: cmp.Or(c.f, "read"), Node: node}
			ended := op
			ended.Type, ended.Time = history.OK, at+c.usual+time.Millisecond
			if (node == "n2" || c.stalled) && at >= 2100*time.Millisecond && at < c.until {
				ended.Type, ended.Time = history.Fail, at+cmp.Or(c.wait, s)
			}
			h, at = append(h, op, ended), max(ended.Time+time.Millisecond, at+50*time.Millisecond)
		}
	}
	slices.SortStableFunc(h, func(a, b history.Op) int { return cmp.Compare(a.Time, b.Time) })
	for i := range h {
		h[i].Index = i
	}
	for at := time.Duration(0); c.spare && at < 20*s; at += history.SpareInterval {
		main.Spare = append(main.Spare, at)
	}
	back := &history.Recovery{Served: true}
	if c.hasEnded {
		back.Restarted = []history.Restart{{Node: "n2"}}
	}
	evidence := faultOn(1, cmp.Or(c.kind, "kill"), "n2", 1, 2)
	if c.again {
		evidence = append(evidence, faultOn(2, "kill", "n1", 6, 7)...)
	}
	return Recovery{ // with a third node that has no clients, a slow recovery is not reported first
		Phases:   []history.Phase{main, {Name: history.QuiescePhase, Start: 20 * s, Recovery: back}},
		Evidence: evidence, Within: 5 * s, Survives: []string{"kill"}, Nodes: 3, Remote: c.remote,
	}.Check(t.Context(), h)
}

func TestRequestsThatHang(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name string
		hanging
		want verdict.Verdict
	}{
		{"while another node serves", hanging{until: 10 * s}, verdict.Invalid},
		{"a single one", hanging{until: 3 * s, wait: 8 * s}, verdict.Invalid},
		{"everywhere on an idle machine", hanging{until: 10 * s, stalled: true, spare: true}, verdict.Invalid},
		{"on a machine that stalled", hanging{until: 10 * s, stalled: true}, verdict.Unknown},
		{"on another machine", hanging{until: 10 * s, spare: true, remote: true}, verdict.Unknown},
		{"on a node that has exited", hanging{until: 10 * s, hasEnded: true}, verdict.Unknown},
		{"within the recovery time", hanging{until: 6 * s, spare: true}, verdict.Valid},
		{"with a fault in between", hanging{until: 10 * s, spare: true, again: true}, verdict.Valid},
		{"after a fault without a guarantee", hanging{until: 10 * s, spare: true, kind: "disk-full"}, verdict.Valid},
		{"a follower that refuses", hanging{until: 10 * s, spare: true, wait: time.Millisecond}, verdict.Valid},
		{"a function that is slow", hanging{until: 10 * s, spare: true, usual: 600 * time.Millisecond}, verdict.Valid},
		{"a wait for a lock", hanging{until: 10 * s, spare: true, f: "acquire"}, verdict.Valid},
	} {
		r := c.check(t)
		if r.Verdict != c.want || c.want == verdict.Invalid && r.Anomalies[0].Kind != hungRequest {
			t.Errorf("%s: %s, want %s: %s", c.name, r.Verdict, c.want, r.Summary)
		}
	}
}

func TestAShortHangIsMentioned(t *testing.T) {
	h := history.History{
		{Index: 0, Type: history.Invoke, F: "read", Node: "n1"},
		{Index: 1, Type: history.OK, F: "read", Node: "n1"},
		{Index: 2, Type: history.Invoke, F: "read", Node: "n1"},
		{Index: 3, Type: history.Fail, F: "read", Node: "n1", Time: time.Second},
	}
	const d = history.SpareInterval
	for _, spare := range [][]time.Duration{{d, 2 * d, 3 * d}, nil} {
		r := Recovery{Phases: []history.Phase{{Spare: spare}, {Recovery: &history.Recovery{Served: true}}}, Within: 5 * time.Second}.Check(t.Context(), h)
		if r.Verdict != verdict.Valid || strings.Contains(r.Summary, "1 request hung") != (spare != nil) {
			t.Errorf("with spare time at %v: %s: %s", spare, r.Verdict, r.Summary)
		}
	}
}
