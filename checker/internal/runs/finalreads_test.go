package runs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

// timed builds a history of operations that take no time.
type timed struct{ history.History }

func (h *timed) add(at time.Duration, f, key, node string, outcome history.Type) {
	op := history.Op{Index: len(h.History), Time: at, Process: len(h.History), Type: history.Invoke, F: f, Key: key, Node: node}
	ended := op
	if ended.Index, ended.Type = op.Index+1, outcome; outcome != history.OK {
		ended.Error = "refused"
	}
	h.History = append(h.History, op, ended)
}

func TestFinalReads(t *testing.T) {
	for _, c := range []struct {
		name     string
		writers  string // the nodes that serve, in turn
		failing  string // "KEY@NODE" of the final reads that fail
		untried  string // a key
		eachNode bool
		damaged  []string
		missing  string // empty: valid
	}{
		{name: "all succeed", writers: "n1 n2", eachNode: true},
		{name: "a key fails everywhere", writers: "n1 n2", failing: "b@n1 b@n2", missing: "read of b. Last error for read of b: refused"},
		{name: "a key is never tried", writers: "n1 n2", untried: "a", missing: "read of a. The first of these was never attempted"},
		{name: "one node is enough", writers: "n1 n2", failing: "b@n2"},
		{name: "each node must return it", writers: "n1 n2", failing: "b@n2", eachNode: true, missing: "read of b on n2"},
		{name: "a node returns nothing any more", writers: "n1 n2", failing: "a@n2 b@n2", eachNode: true, missing: "read of a on n2"},
		{name: "a damaged node stops", writers: "n1 n2", failing: "b@n2", eachNode: true, damaged: []string{"n2"}},
		{name: "only the leader serves", writers: "n1", failing: "a@n2 b@n2", eachNode: true},
		{name: "the leader has changed", writers: strings.Repeat("n2 ", 50) + strings.Repeat("n1 ", 50), failing: "a@n2 b@n2", eachNode: true},
	} {
		var h timed
		writers := strings.Fields(c.writers)
		for i := range 100 {
			h.add(0, "write", []string{"a", "b"}[i/2%2], writers[i%len(writers)], history.OK)
		}
		for _, key := range []string{"a", "b"} {
			for _, node := range []string{"n1", "n2"} {
				if strings.Contains(c.failing, key+"@"+node) {
					h.add(time.Second, "read", key, node, history.Fail)
				} else if key != c.untried {
					h.add(time.Second, "read", key, node, history.OK)
				}
			}
		}
		r := FinalReads{Wanted: []history.Op{{F: "read", Key: "a"}, {F: "read", Key: "b"}}, Start: time.Second, EachNode: c.eachNode, Damaged: c.damaged}.Check(t.Context(), h.History)
		if (r.Verdict == verdict.Valid) != (c.missing == "") || r.Verdict == verdict.Invalid || !strings.Contains(r.Summary, c.missing) {
			t.Errorf("%s: %s: %s", c.name, r.Verdict, r.Summary)
		}
	}
}

func TestANodeThatReturnsNearlyAllKeysMustReturnTheRest(t *testing.T) {
	const keys = 100
	for refused, want := range map[int]verdict.Verdict{0: verdict.Valid, 1: verdict.Unknown, keys / 2: verdict.Valid} {
		var h history.History
		add := func(node, key string, ended history.Type) {
			for _, kind := range []history.Type{history.Invoke, ended} {
				h = append(h, history.Op{Index: len(h), Time: time.Duration(len(h)), Type: kind, F: "read", Key: key, Node: node})
			}
		}
		add("n1", "other", history.OK)
		add("n2", "other", history.OK)
		c := FinalReads{Start: time.Duration(len(h)), EachNode: true}
		for i := range keys {
			key := fmt.Sprint("k", i)
			c.Wanted = append(c.Wanted, history.Op{F: "read", Key: key})
			add("n1", key, history.OK)
			add("n2", key, map[bool]history.Type{true: history.Fail, false: history.OK}[i < refused])
		}
		if r := c.Check(t.Context(), h); r.Verdict != want {
			t.Errorf("with %d keys refused: %s", refused, r.Summary)
		}
	}
}

func TestFollowersMayRefuseHoweverOftenTheLeaderChanges(t *testing.T) {
	var h timed
	nodes := []string{"n1", "n2", "n3"}
	ask := func(at time.Duration, f, leader string) {
		for _, node := range nodes {
			h.add(at, f, "a", node, map[bool]history.Type{true: history.OK, false: history.Fail}[node == leader])
		}
	}
	for i := range 60 {
		ask(0, "write", nodes[i/2%len(nodes)])
	}
	ask(time.Second, "read", "n1")
	c := FinalReads{Wanted: []history.Op{{F: "read", Key: "a"}}, Start: time.Second, EachNode: true}
	if r := c.Check(t.Context(), h.History); r.Verdict != verdict.Valid {
		t.Error(r.Summary)
	}
}
