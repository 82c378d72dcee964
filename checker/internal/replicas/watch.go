package replicas

import (
	"strings"

	"rift/harness/history"
)

// Watch checks the assertions of Invariants on the lines that nodes write to their logs, as they
// write them. Those about the end of a run are left to Invariants.
type Watch struct {
	test   history.Test
	groups map[string]*asserter
}

// NewWatch has seen nothing yet.
func NewWatch() *Watch { return NewGroupWatch(history.Test{}) }

// NewGroupWatch is NewWatch for a test whose nodes may form several groups.
func NewGroupWatch(t history.Test) *Watch { return &Watch{t, make(map[string]*asserter)} }

// Line takes a line of a node's log, and reports whether an assertion has been broken.
func (w *Watch) Line(line string) (broken bool) {
	if !strings.Contains(line, " msg=trace ") {
		return false
	}
	t, err := ParseTransition(line)
	if err != nil { // node-logs says it
		return false
	}
	group := w.test.Group(t.Node)
	if w.groups[group] == nil {
		w.groups[group] = newAsserter()
	}
	w.groups[group].take(t)
	return w.groups[group].broken.Total() > 0
}
