package replication

import (
	"bytes"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// How many acknowledged writes are remembered, and how many show who accepts them.
const recentWrites, leastWrites = 32, 6

// Writes have stalled if none succeeds for minStall, and for stallFactor times their usual latency.
const minStall, stallFactor = 100 * time.Millisecond, 5

// writes is what clients have seen of their writes.
type writes struct {
	pending map[int]history.Op // by process
	acked   int
	recent  []string // the nodes that acknowledged the latest

	// These describe the time before the first fault.
	asked, ackers []string
	redirected    bool
	count         int
	latency       time.Duration // of all together
}

// Op takes the next event of the history.
func (t *Tracker) Op(op history.Op) {
	if op.Nemesis() {
		return
	}
	t.now = max(t.now, op.Time)
	if op.Type == history.Invoke {
		t.invoke(op)
		return
	}
	n, w := t.node(op.Node), &t.writes
	invoked := w.pending[op.Process]
	delete(w.pending, op.Process)
	if n.deposed && !n.down {
		t.summary.Deposed++
	}
	if c := n.comeback; c != nil && op.Type == history.OK && invoked.Time >= c.healed && !(n.deposed && t.summary.HasLeader) {
		if t.rejoin(n); positionOf(n.view) == 0 {
			t.catchUp(c)
		}
	}
	if !IsWrite(t.test, invoked) {
		return
	}
	if n.acking = op.Type == history.OK; !n.acking {
		return
	}
	if w.acked++; t.restarted > 0 {
		t.summary.Restart, t.restarted = max(t.summary.Restart, history.Duration(t.now-t.restarted)), 0
	}
	w.recent = append(w.recent[max(0, len(w.recent)+1-recentWrites):], op.Node)
	if !t.faulted {
		w.ackers, w.redirected = lists.AddOnce(w.ackers, op.Node), w.redirected || op.Node != invoked.Node
		w.count, w.latency = w.count+1, w.latency+op.Time-invoked.Time
	}
	for _, a := range t.absences {
		if a.resumed == 0 && a.asked > 0 && invoked.Time >= a.began && !slices.Contains(a.nodes, op.Node) {
			t.resume(a)
		}
	}
}

func (t *Tracker) invoke(op history.Op) {
	w := &t.writes
	if w.pending == nil {
		w.pending = make(map[int]history.Op)
	}
	if w.pending[op.Process] = op; !IsWrite(t.test, op) {
		return
	}
	if !t.faulted {
		w.asked = lists.AddOnce(w.asked, op.Node)
	}
	for _, a := range t.absences {
		if a.asked == 0 && !slices.Contains(a.nodes, op.Node) {
			a.asked = op.Time
		}
	}
}

// IsWrite reports whether an invocation in a test asks for a change.
func IsWrite(test history.Test, op history.Op) bool {
	if op.F == "txn" {
		return bytes.Contains(op.Value, []byte(`["append"`)) || bytes.Contains(op.Value, []byte(`["w"`))
	}
	return op.F != "" && !test.IsRead(op.F)
}

// stall returns how long writes must fail or wait to have stalled.
func (w *writes) stall() time.Duration {
	return max(minStall, stallFactor*w.latency/time.Duration(max(1, w.count)))
}

// soleWriter returns the node that has acknowledged all of the latest writes, or "".
func (w *writes) soleWriter() string {
	latest := w.recent[max(0, len(w.recent)-2*leastWrites):]
	if len(latest) < leastWrites || slices.ContainsFunc(latest, func(name string) bool { return name != latest[0] }) {
		return ""
	}
	return latest[0]
}

// writers returns who has accepted writes before the first fault.
func (w *writes) writers() Writers {
	switch {
	case w.count < leastWrites || len(w.asked) < 2:
		return ""
	case len(w.ackers) == 1:
		return OneWriter
	case w.redirected:
		return ShardWriters
	}
	return AllWriters
}
