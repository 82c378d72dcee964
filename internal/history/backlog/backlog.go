// Package backlog tells from the views of a cluster when a node is applying a backlog of its log.
package backlog

import (
	"time"

	"rift/harness/history"
)

// farBehind is by how many log entries a node lags if it has a backlog.
const farBehind = 32

// A Tracker follows the views of a run, in the order of time. The zero value is ready for use.
type Tracker struct {
	commit uint64                  // the highest in any view
	last   map[string]history.View // by node
}

// Add takes the next view. It reports whether the node was far behind the log in its previous
// view and has applied some of it since, and when that view was.
func (t *Tracker) Add(v history.View) (since time.Duration, applying bool) {
	if v.Applied == 0 {
		return 0, false
	}
	if t.last == nil {
		t.last = make(map[string]history.View)
	}
	if t.commit = max(t.commit, v.Commit); v.Group == "" { // otherwise the nodes have different logs
		v.Commit = t.commit
	}
	was := t.last[v.Node]
	t.last[v.Node] = v
	return was.Time, was.Applied < v.Applied && was.Applied+farBehind <= was.Commit
}
