package runs

import (
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

func TestAStoreThatStopsAcceptingWritesHasNoVerdict(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		kind        string
		from, until time.Duration // between these, enqueues fail
		down        bool          // and so do dequeues
		want        verdict.Verdict
	}{
		"after a kill":        {"kill", s, 20 * s, false, verdict.Unknown},
		"only for a while":    {"kill", s, 8 * s, false, verdict.Valid},
		"only at the end":     {"kill", 9500 * time.Millisecond, 20 * s, false, verdict.Valid},
		"with all others":     {"kill", 8 * s, 20 * s, true, verdict.Valid},
		"after a failed sync": {"disk-error", s, 20 * s, false, verdict.Valid},
	} {
		var h history.History
		for at := time.Duration(0); at < 10*s; at += 20 * time.Millisecond {
			op := history.Op{Index: len(h), Time: at, Type: history.Invoke, F: []string{"enqueue", "dequeue"}[len(h)/2%2], Node: "n1"}
			ended := op
			ended.Index, ended.Type, ended.Time = len(h)+1, history.OK, at+time.Millisecond
			if c.from <= at && at < c.until && (c.down || op.F == "enqueue") {
				ended.Type = history.Fail
			}
			h = append(h, op, ended)
		}
		phases := []history.Phase{{Name: history.QuiescePhase, Start: 10 * s, Recovery: &history.Recovery{Served: true}}}
		if got := (Recovery{Phases: phases, Evidence: faultOn(1, c.kind, "n1", 1, 2), Nodes: 1}).Check(t.Context(), h); got.Verdict != c.want {
			t.Errorf("%s: %s: %s", name, got.Verdict, got.Summary)
		}
	}
}
