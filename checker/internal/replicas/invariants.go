package replicas

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"rift/checker/internal/breach"
	"rift/checker/internal/words"
	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
)

// Invariants checks Raft's safety properties on the state transitions that nodes log (Ongaro and
// Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014, figure 3). A violation
// often shows here long before a client gets a wrong response, or even if none ever does. The
// result counts how often each invariant was checked, and names those that never were.
type Invariants struct {
	Trace  []Transition
	Phases []history.Phase
}

// The names under which the invariants are counted and reported.
const (
	oneLeader    = "one-leader-a-term"
	oneVote      = "one-vote-a-term"
	termForward  = "term-never-back"
	entriesSame  = "committed-entries-same"
	entriesKept  = "committed-entries-kept"
	statesSame   = "same-state-at-same-index"
	stateForward = "state-never-back"
	stopsClean   = "clean-stop"
)

// CountChecked is the prefix of the counts of how often each invariant was checked.
const CountChecked = "checked-"

// assertions lists the invariants, most severe first.
var assertions = []breach.Guarantee{
	{Kind: entriesSame, Breaks: breach.Checked, Rule: "Every node applies the same entry at the same log index (state machine safety)."},
	{Kind: entriesKept, Breaks: breach.WritesAndReplicas, Rule: "An entry that any node has applied is never lost (leader completeness)."},
	{Kind: statesSame, Breaks: breach.Checked, Rule: "Nodes that have applied the log up to the same index have the same revision and state."},
	{Kind: oneLeader, Breaks: breach.Checked, Rule: "At most one leader is elected in a term (election safety)."},
	{Kind: oneVote, Breaks: breach.Checked, Rule: "A node votes for at most one candidate per term, even across restarts."},
	{Kind: termForward, Breaks: breach.Checked, Rule: "A node's term never decreases, even across restarts, unless its disk was wiped."},
	{Kind: stateForward, Breaks: breach.Checked, Rule: "A running node applies entries in log order, and its revision never decreases."},
	{Kind: stopsClean, Breaks: breach.Checked, Rule: "A node that is asked to shut down exits without leaking goroutines."},
}

// observable lists the invariants that can be checked without the reference node's trace.
var observable = []string{statesSame, oneLeader, oneVote, termForward}

// Assertions returns the names of all invariants.
func Assertions() []string {
	return lists.Map(assertions, func(p breach.Guarantee) string { return p.Kind })
}

// Check implements Checker. It ignores the history, and takes O(n) time for n transitions.
func (i Invariants) Check(_ context.Context, _ history.History) verdict.Result {
	s := replay(i.Trace)
	traced := len(i.Trace) == 0 || i.Trace[0].seen == ""
	if ended(i.Phases) {
		s.end()
	}
	for _, p := range i.Phases {
		if p.Name == history.ShutDownPhase && p.Note != "" && traced {
			s.assert(stopsClean, false, Transition{}, Transition{}, "Shutdown was not clean: %s.", p.Note)
		}
	}
	r := verdict.Result{Checker: "invariants", Category: verdict.Replicas, Method: "assertions over the nodes' state transitions", Counts: map[string]int{"transitions": len(i.Trace)}}
	r.Table = &verdict.Table{Columns: []string{"assertion", "checked", "violated"}}
	never, checked := []string{}, 0
	applicable := assertions
	if !traced {
		applicable = lists.Filter(assertions, func(p breach.Guarantee) bool { return slices.Contains(observable, p.Kind) })
	}
	for _, p := range applicable {
		n := s.checked[p.Kind]
		r.Counts[CountChecked+p.Kind] = n
		r.Table.Rows = append(r.Table.Rows, []string{p.Kind, words.Thousands(n), words.Thousands(s.broken.Count[p.Kind])})
		r.Exercised.Count(verdict.Feature{Kind: verdict.Rule, Name: p.Kind}, verdict.Tries{Tried: n, Worked: n})
		checked += n
		if n == 0 {
			never = append(never, p.Kind)
		}
	}
	switch {
	case s.broken.Settle(&r):
		return r
	case checked == 0:
		r.Summary = "No node logged a state transition that an invariant applies to, so nothing was tested."
	default:
		breach.Pass(&r, "The invariants of the nodes' protocol held (%s of %s).", words.Count(checked, "check"), words.Count(len(applicable)-len(never), "invariant"))
	}
	if len(never) > 0 {
		r.Summary += " Not exercised: " + strings.Join(never, ", ") + "."
	}
	return r
}

// ended reports whether a run finished its final phase with a recovered cluster, so that every
// applied entry must be present.
func ended(phases []history.Phase) bool {
	for _, p := range phases {
		if p.Recovery != nil && !p.Recovery.Served {
			return false
		}
		if p.Name == history.FinalPhase {
			return p.Note == ""
		}
	}
	return false
}

// appliedEntry is an entry with the first transition that applied it.
type appliedEntry struct {
	Entry
	by Transition
}

// asserter checks transitions incrementally. Each node's transitions must arrive in order.
type asserter struct {
	checked map[string]int
	broken  *breach.List
	leaders map[uint64]Transition   // by term
	entries map[uint64]appliedEntry // by index
	states  map[uint64]Transition   // by index
	nodes   map[string]*nodeState   // by name
	latest  map[string]uint64       // the last term in which each node has led
	newest  Transition              // with the highest index
	known   map[string]int          // the violations that earlier sources have shown, by name
}

// nodeState is what is known of one node.
type nodeState struct {
	term  Transition            // its last
	floor Transition            // its last term that it must have stored
	began Transition            // its floor when it last started
	votes map[uint64]Transition // by term
	last  Transition            // the last one since its start that reported a state
}

func newAsserter() *asserter {
	return &asserter{
		checked: make(map[string]int), broken: breach.New(assertions...), leaders: make(map[uint64]Transition),
		entries: make(map[uint64]appliedEntry), states: make(map[uint64]Transition), nodes: make(map[string]*nodeState),
		latest: make(map[string]uint64),
	}
}

// replay returns an asserter that has checked some transitions.
func replay(trace []Transition) *asserter {
	s := newAsserter()
	for _, t := range trace {
		s.take(t)
	}
	return s
}

// assert counts a check and, if it fails, records the violation with its proof.
func (s *asserter) assert(name string, holds bool, before, now Transition, format string, args ...any) {
	s.checked[name]++
	if holds || s.known[name] > 0 {
		return
	}
	s.broken.Merge(name, 1, func() verdict.Anomaly {
		if now.time < before.time { // the nodes' logs are read one after another
			before, now = now, before
		}
		return verdict.Anomaly{Kind: name, Node: now.Node, Time: now.time, Summary: fmt.Sprintf(format, args...), Steps: []string{before.String(), now.String()}}
	})
}

func (s *asserter) take(t Transition) {
	if t.Event == sourceEvent {
		next := newAsserter()
		next.checked, next.broken, next.known = s.checked, s.broken, maps.Clone(s.broken.Count)
		*s = *next
		return
	}
	n := s.nodes[t.Node]
	if n == nil || t.Event == startEvent && !t.Existing {
		n = &nodeState{votes: make(map[uint64]Transition)}
		s.nodes[t.Node] = n
	}
	switch t.Event {
	case startEvent:
		n.last, n.term, n.began = Transition{}, n.floor, n.floor
		fallthrough
	case openEvent:
		maps.DeleteFunc(n.votes, func(_ uint64, vote Transition) bool { return vote.unsynced })
	case termEvent:
		s.term(n, t)
	case voteEvent:
		before, again := n.votes[t.Term]
		if !again {
			n.votes[t.Term], before = t, t
		}
		s.assert(oneVote, before.Candidate == t.Candidate, before, t, "%s voted for both %s and %s in term %d.", t.Node, before.Candidate, t.Candidate, t.Term)
		if t.seen != "" && !t.unsynced && n.term.Node != "" && t.Term > n.floor.Term { // a vote is stored with its term
			n.floor = t
		}
	case "stop":
		s.assert(stopsClean, t.Left == 0, t, t, "%s leaked %s at shutdown.", t.Node, words.Count(t.Left, "goroutine"))
	case roleEvent:
		if t.isElection() {
			s.leader(t)
		}
		if t.seen != "" && n.term.Node != "" { // an election shows the node's term too
			s.term(n, t)
		}
	case stateEvent:
		s.sameState(t)
	case "apply":
		s.apply(n, t)
		s.state(t)
		n.last = t
	case "restore":
		s.state(t)
		n.last = t
	}
}

func (s *asserter) term(n *nodeState, t Transition) {
	before, lowest := n.term, n.floor
	if t.unordered {
		before, lowest = n.began, n.began
	}
	if before.Node != "" {
		s.assert(termForward, t.Term >= before.Term, before, t, "%s went back from term %d to term %d.", t.Node, before.Term, t.Term)
	}
	switch n.term = t; {
	case t.Term < lowest.Term: // a fall is reported once
		n.floor, n.began = t, t
	case !t.unsynced && t.Term >= n.floor.Term:
		n.floor = t
	}
}

func (s *asserter) leader(t Transition) {
	before, again := s.leaders[t.Term]
	if !again {
		s.leaders[t.Term] = t
	}
	// Only the trace has each election exactly once.
	if last := s.latest[t.Node]; t.seen != "" && last == t.Term {
		return
	}
	s.latest[t.Node] = t.Term
	s.assert(oneLeader, !again || t.seen != "" && before.Node == t.Node, before, t,
		"%s was elected leader in term %d, in which %s had already been elected.", t.Node, t.Term, before.Node)
}

// apply checks the entries that a node has applied.
func (s *asserter) apply(n *nodeState, t Transition) {
	for _, e := range t.Entries {
		before, known := s.entries[e.Index]
		if !known {
			s.entries[e.Index] = appliedEntry{e, t}
			continue
		}
		s.assert(entriesSame, before.Entry == e, before.by, t,
			"At index %d, %s applied an entry from term %d (checksum %s), but %s applied one from term %d (checksum %s).",
			e.Index, before.by.Node, before.Term, before.Sum, t.Node, e.Term, e.Sum)
	}
	if n.last.Node != "" && len(t.Entries) > 0 {
		first := t.Entries[0].Index
		s.assert(stateForward, first > n.last.Index && t.Revision >= n.last.Revision, n.last, t,
			"%s was at index %d and revision %d, then applied entries starting at index %d and reached revision %d.",
			t.Node, n.last.Index, n.last.Revision, first, t.Revision)
	}
}

// state checks a state in the trace.
func (s *asserter) state(t Transition) {
	if s.newest.Node == "" || t.Index > s.newest.Index {
		s.newest = t
	}
	s.sameState(t)
}

// sameState checks that the states at the same index are equal.
func (s *asserter) sameState(t Transition) {
	before, known := s.states[t.Index]
	if !known {
		s.states[t.Index] = t
		return
	}
	s.assert(statesSame, before.Revision == t.Revision && before.Hash == t.Hash, before, t,
		"After applying the log up to index %d, %s, but %s.", t.Index, before.describeState(), t.describeState())
}

func (t Transition) describeState() string {
	if t.Event == stateEvent {
		return fmt.Sprintf("%s had the hash %s", t.Node, t.Hash)
	}
	return fmt.Sprintf("%s was at revision %d with hash %s", t.Node, t.Revision, t.Hash)
}

// end checks that, once the cluster has recovered, some node has every entry that was ever applied.
func (s *asserter) end() {
	if s.newest.Node == "" {
		return
	}
	var highest Transition
	for _, n := range s.nodes {
		if highest.Node == "" || n.last.Index > highest.Index || n.last.Index == highest.Index && n.last.Node < highest.Node {
			highest = n.last
		}
	}
	s.assert(entriesKept, highest.Index >= s.newest.Index, s.newest, highest, "%s had applied the log up to index %d, but at the end no node is past index %d.",
		s.newest.Node, s.newest.Index, highest.Index)
}

// String describes the transition.
func (t Transition) String() string {
	if t.Node == "" {
		return "No transition was logged."
	}
	if t.seen != "" {
		return t.seen
	}
	what := t.Event
	switch t.Event {
	case "term":
		what = fmt.Sprintf("entered term %d", t.Term)
	case "vote":
		what = fmt.Sprintf("voted for %s in term %d", t.Candidate, t.Term)
	case "role":
		what = fmt.Sprintf("became %s in term %d", t.Role, t.Term)
	case "apply", "restore", "snapshot", "snapshot-end":
		verb := map[string]string{
			"apply": "applied the log", "restore": "restored a snapshot",
			"snapshot": "began a snapshot", "snapshot-end": "finished a snapshot",
		}[t.Event]
		what = verb + " up to index " + strconv.FormatUint(t.Index, 10) + fmt.Sprintf(", revision %d, hash %s", t.Revision, t.Hash)
	}
	return fmt.Sprintf("%s, at %s on its own clock: %s", t.Node, t.At.Format("15:04:05.000"), what)
}

// Watch checks the invariants on log lines as nodes write them. Those about the end of a run are
// left to Invariants.
type Watch struct {
	test   history.Test
	groups map[string]*asserter
}

// NewWatch returns a Watch for a single cluster.
func NewWatch() *Watch { return NewGroupWatch(history.Test{}) }

// NewGroupWatch returns a Watch for a test whose nodes may form several groups.
func NewGroupWatch(t history.Test) *Watch { return &Watch{t, make(map[string]*asserter)} }

// Line checks a line of a node's log, and reports whether an invariant has been violated.
func (w *Watch) Line(line string) (broken bool) {
	if !strings.Contains(line, " msg=trace ") {
		return false
	}
	t, err := ParseTransition(line)
	if err != nil { // the node-logs checker reports it
		return false
	}
	group := w.test.Group(t.Node)
	if w.groups[group] == nil {
		w.groups[group] = newAsserter()
	}
	w.groups[group].take(t)
	return w.groups[group].broken.Total() > 0
}
