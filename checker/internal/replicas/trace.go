package replicas

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/internal/history/logline"
)

// Transition is a state transition that a node logged: a line with msg=trace in slog's text format
// (see node/trace.go). Fields that do not apply to the event are zero.
type Transition struct {
	Node string
	At   time.Time // by the node's wall clock
	// start, term, vote, role, apply, restore, snapshot, snapshot-end, transfer, torn, stop, fail
	Event     string
	Existing  bool    // start: the node has data from before
	Term      uint64  // term, vote, role
	Candidate string  // vote
	Role      string  // role: Follower, Candidate, Leader, Shutdown
	Entries   []Entry // apply
	Members   bool    // apply: an entry changes the membership
	Index     uint64  // apply, restore, snapshot, snapshot-end: the last log entry in the state
	Revision  uint64  // of the state
	Hash      string  // of the state
	Left      int     // stop, fail: leaked goroutines

	// These are set only if the transition comes from a view, or from another kind of line.
	seen     string        // describes that source in a sentence
	time     time.Duration // since the start of the run; 0 if it is unknown
	unsynced bool          // term, vote, role: a crash may undo it
	// term, role: it may have been logged out of order, so only earlier processes certainly precede
	// it
	unordered bool
}

// The events that views and other logs show too. The trace has no stateEvent, which has the Hash at
// an Index.
const (
	startEvent = "start"
	termEvent  = "term"
	voteEvent  = "vote"
	roleEvent  = "role"
	stateEvent = "state"
)

// The events that only Rift adds to a trace.
const (
	openEvent   = "open"   // a library has read the node's stored vote
	sourceEvent = "source" // the next transitions come from another source, and are checked apart
)

const leaderRole = "Leader"

func (t Transition) isElection() bool { return t.Event == roleEvent && t.Role == leaderRole }

// asElection returns the transition in which t's node has won the election of t's term.
func (t Transition) asElection() Transition {
	t.Event, t.Role, t.unsynced = roleEvent, leaderRole, false
	return t
}

// Entry is a log entry that was applied.
type Entry struct {
	Index, Term uint64
	Sum         string // the checksum of its content
}

// ReadTrace reads the transitions from log files, keeping the order within each. It skips a line
// that a crash cut off.
func ReadTrace(files []string) (trace []Transition, err error) {
	for _, file := range files {
		err := logline.Each(file, func(line logline.Line) error {
			if line.Unfinished || !strings.Contains(line.Text, " msg=trace ") {
				return nil
			}
			if t, err := ParseTransition(line.Text); err == nil {
				trace = append(trace, t)
			}
			return nil
		})
		if err != nil {
			return nil, fmt.Errorf("read a log: %w", err)
		}
	}
	return trace, nil
}

// ParseTransition parses one log line.
func ParseTransition(line string) (t Transition, err error) {
	for _, field := range strings.Fields(line) {
		name, value, ok := strings.Cut(field, "=")
		if !ok {
			return t, fmt.Errorf("trace: invalid field %q: must be name=value", field)
		}
		if err := t.set(name, value); err != nil {
			return t, fmt.Errorf("trace: %s: %w", name, err)
		}
	}
	if t.Node == "" || !slices.Contains(traceEvents, t.Event) {
		return t, fmt.Errorf("trace: invalid event %q of node %q: must name a node and be one of %s", t.Event, t.Node, strings.Join(traceEvents, ", "))
	}
	return t, nil
}

var traceEvents = []string{"start", "term", "vote", "role", "apply", "restore", "snapshot", "snapshot-end", "transfer", "torn", "stop", "fail"}

// set parses one attribute, and ignores unknown ones.
func (t *Transition) set(name, value string) (err error) {
	switch name {
	case "time":
		t.At, err = time.Parse(time.RFC3339, value)
	case "node":
		t.Node = value
	case "event":
		t.Event = value
	case "existing":
		t.Existing, err = strconv.ParseBool(value)
	case "term":
		t.Term, err = strconv.ParseUint(value, 10, 64)
	case "candidate":
		t.Candidate = value
	case "role":
		t.Role = value
	case "entries":
		t.Entries, err = parseEntries(value)
	case "members":
		t.Members, err = strconv.ParseBool(value)
	case "index":
		t.Index, err = strconv.ParseUint(value, 10, 64)
	case "revision":
		t.Revision, err = strconv.ParseUint(value, 10, 64)
	case "hash":
		t.Hash = value
	case "left":
		t.Left, err = strconv.Atoi(value)
	}
	return err
}

// parseEntries parses comma-separated entries of the form index:term:checksum.
func parseEntries(s string) (entries []Entry, err error) {
	for one := range strings.SplitSeq(s, ",") {
		parts := strings.Split(one, ":")
		if len(parts) != 3 {
			return nil, fmt.Errorf("invalid entry %q: must be index:term:checksum", one)
		}
		e := Entry{Sum: parts[2]}
		var bad error
		e.Index, err = strconv.ParseUint(parts[0], 10, 64)
		e.Term, bad = strconv.ParseUint(parts[1], 10, 64)
		if err := errors.Join(err, bad); err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}
