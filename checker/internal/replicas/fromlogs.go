package replicas

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"rift/checker/internal/words"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/logline"
)

// A lineKind is what a line of a log says about its node.
type lineKind int

const (
	elected     lineKind = iota // it has won the election of a term
	inTerm                      // it is in a term, which it may not have stored yet
	voted                       // it has stored a vote for a candidate, or has got a voter's vote
	hashed                      // its state has a hash at a revision
	willVote                    // it has decided on a vote, which it may not have stored yet
	acknowledge                 // it has got the vote that a voter has logged as willVote
	follows                     // it does not lead
	opened                      // it has started its part in a group
)

// A pattern recognizes a kind of line. Its named groups have the values.
type pattern struct {
	kind lineKind
	hint string // that each such line contains; it saves most attempts to match
	*regexp.Regexp
}

// libraries has the lines of the Raft libraries that need no patterns in a system file.
var libraries = [][]pattern{
	{ // etcd-io/raft, at the level INFO. It logs its decisions before they are stored.
		{elected, " became leader ", regexp.MustCompile(`\b(?P<id>[0-9a-f]+) became leader at term (?P<term>\d+)`)},
		{follows, " became follower ", regexp.MustCompile(`\b[0-9a-f]+ became follower at term (?P<term>\d+)`)},
		{willVote, " became candidate ", regexp.MustCompile(`\b(?P<id>(?P<candidate>[0-9a-f]+)) became candidate at term (?P<term>\d+)`)},
		{willVote, " cast MsgVote ", regexp.MustCompile(`\b(?P<id>[0-9a-f]+) \[logterm: [^]]*\] cast MsgVote for (?P<candidate>[0-9a-f]+) \[[^]]*\] at term (?P<term>\d+)`)},
		{acknowledge, " MsgVoteResp from ", regexp.MustCompile(`\b(?P<id>[0-9a-f]+) received MsgVoteResp from (?P<voter>[0-9a-f]+) at term (?P<term>\d+)`)},
		{opened, "newRaft ", regexp.MustCompile(`\bnewRaft [0-9a-f]+ \[peers: \[[^]]*\], term: (?P<term>\d+)`)},
	},
	{ // hashicorp/raft, as text or JSON. Votes need the level DEBUG.
		{elected, "election won", regexp.MustCompile(`election won(?::|",).*?\bterm"?[=:](?P<term>\d+)`)},
		{voted, "vote granted", regexp.MustCompile(`[ "]vote granted(?::|",).*?\bfrom"?[=:]"?(?P<voter>[^ ",]+).*?\bterm"?[=:](?P<term>\d+)`)},
		{follows, "entering follower state", regexp.MustCompile(`entering follower state(?::|",)`)},
		{opened, "initial configuration", regexp.MustCompile(`initial configuration(?::|",).*?\bindex"?[=:]\d`)},
	},
}

// A match is a line that a pattern has recognized, or a restart that the harness has recorded.
type match struct {
	logline.Line
	pattern
	node    string
	values  []string
	restart *history.View
}

// value returns the text of a named group, or "".
func (m match) value(name string) string {
	if at := m.SubexpIndex(name); at >= 0 {
		return m.values[at]
	}
	return ""
}

func (m match) number(name string) (uint64, bool) {
	n, err := strconv.ParseUint(m.value(name), 10, 64)
	return n, err == nil
}

// quote describes the line for a finding.
func (m match) quote() string {
	const width = 300
	text, when := m.Text, ""
	if len(text) > width {
		text = strings.ToValidUTF8(text[:width], "") + "..."
	}
	if m.Timed {
		when = " " + words.At(m.At)
	}
	return fmt.Sprintf("%s logged%s: %s", m.node, when, text)
}

// fromLogs returns the transitions that the logs of a run show before a time, by group. It also
// returns the fields of the system file whose patterns match no line.
func fromLogs(r *history.Run, until time.Duration) (traces map[string][]Transition, unmatched []string) {
	traces = make(map[string][]Transition)
	logs := logline.Read(r)
	if own, fields := ownPatterns(*r.Test.Invariants); len(own) > 0 {
		for _, matches := range matchLogs(r, logs, own, until) {
			addTransitions(traces, r.Test, matches)
		}
		for i, p := range own {
			if !slices.ContainsFunc(logs, func(l logline.Log) bool {
				return slices.ContainsFunc(l.Lines, func(line logline.Line) bool {
					m := match{pattern: p, values: p.FindStringSubmatch(line.Text)}
					return m.values != nil && len(m.transitions(false)) > 0
				})
			}) {
				unmatched = append(unmatched, fields[i])
			}
		}
		if r.Test.Invariants.Leader+r.Test.Invariants.Vote+r.Test.Invariants.Term != "" {
			return traces, unmatched
		}
	}
	for _, patterns := range libraries {
		for _, matches := range matchLogs(r, logs, patterns, until) {
			if isOneGroup(matches, r.Views, firstFault(r)) {
				addTransitions(traces, r.Test, matches)
			}
		}
	}
	return traces, unmatched
}

// ownPatterns returns the patterns of a system file, and the names of their fields.
func ownPatterns(i history.Invariants) (patterns []pattern, fields []string) {
	add := func(field string, kind lineKind, text string) {
		if re, err := regexp.Compile(text); text != "" && err == nil { // the file's reader reports errors
			patterns, fields = append(patterns, pattern{kind: kind, Regexp: re}), append(fields, field)
		}
	}
	add("leader", elected, i.Leader)
	add("vote", voted, i.Vote)
	add("term", inTerm, i.Term)
	add("state", hashed, i.State)
	return patterns, fields
}

// matchLogs returns the lines before a time that some patterns recognize, for each role that has
// any. Those of each node are in order, together with its restarts.
func matchLogs(r *history.Run, logs []logline.Log, patterns []pattern, until time.Duration) map[string][]match {
	byRole := make(map[string][]match)
	for _, l := range logs {
		var own []match
		end := loggedBefore(r.Views, l.Node, until)
		for _, line := range l.Lines {
			for _, p := range patterns {
				if line.Offset >= end || !strings.Contains(line.Text, p.hint) {
					continue
				}
				if values := p.FindStringSubmatch(line.Text); values != nil {
					own = append(own, match{Line: line, pattern: p, node: l.Node, values: values})
				}
			}
		}
		if len(own) == 0 {
			continue
		}
		var restarts []match
		for _, v := range r.Views {
			if v.Node == l.Node && v.Started {
				restarts = append(restarts, match{Line: logline.Line{Offset: v.Logged}, node: l.Node, restart: &v})
			}
		}
		own = append(restarts, own...)
		slices.SortStableFunc(own, func(a, b match) int { return cmp.Compare(a.Offset, b.Offset) })
		byRole[r.Test.Role(l.Node)] = append(byRole[r.Test.Role(l.Node)], own...)
	}
	return byRole
}

// loggedBefore returns how much of its log a node had certainly written before a time.
func loggedBefore(views []history.View, node string, t time.Duration) (size int64) {
	if t == forever {
		return math.MaxInt64
	}
	for _, v := range views {
		if v.Node == node && v.Time < t {
			size = max(size, v.Logged)
		}
	}
	return size
}

// isOneGroup reports whether a library's lines come from a single group. They do not name it. There
// are several if a process opens more than one, or if several nodes led before the first fault.
func isOneGroup(matches []match, views []history.View, firstFault time.Duration) bool {
	open, leading := make(map[string]bool), make(map[string]bool)
	healthy := make(map[string]int64) // the size of each log, at the first poll if that came later
	for _, v := range views {
		if healthy[v.Node] == 0 || v.Time < firstFault {
			healthy[v.Node] = max(healthy[v.Node], v.Logged)
		}
	}
	for _, m := range matches {
		switch {
		case m.restart != nil:
			open[m.node] = false
		case m.kind == opened && open[m.node]:
			return false
		case m.kind == opened:
			open[m.node] = true
		case m.Offset >= healthy[m.node]:
		case m.kind == elected:
			leading[m.node] = true
		case m.kind == follows:
			delete(leading, m.node)
		}
	}
	return len(leading) <= 1
}

// A ballot is a vote, with the IDs that a log has for the nodes.
type ballot struct {
	voter, candidate string
	term             uint64
}

// storedVotes returns the indexes of the willVote lines whose votes must have been stored, since
// another node has counted them. A node that has lost a vote in a crash may cast the same again.
func storedVotes(matches []match) map[int]bool {
	last, stored := make(map[ballot]int), make(map[int]bool)
	for i, m := range matches {
		if m.restart == nil && m.kind == willVote {
			term, _ := m.number("term")
			last[ballot{m.value("id"), m.value("candidate"), term}] = i
		}
	}
	for _, m := range matches {
		if m.restart == nil && m.kind == acknowledge && m.value("voter") != m.value("id") {
			term, _ := m.number("term")
			if i, ok := last[ballot{m.value("voter"), m.value("id"), term}]; ok {
				stored[i] = true
			}
		}
	}
	return stored
}

// addTransitions adds the transitions in the matches of one role to those of their groups.
func addTransitions(traces map[string][]Transition, test history.Test, matches []match) {
	groupOf := func(m match) string { return strings.TrimSpace(test.Role(m.node) + " " + m.value("group")) }
	var groups []string
	wiped := false
	for _, m := range matches {
		if m.restart == nil {
			groups = lists.AddOnce(groups, groupOf(m))
		} else if m.restart.Wiped {
			wiped = true
		}
	}
	stored := storedVotes(matches)
	for i, m := range matches {
		if m.restart != nil {
			for _, group := range groups {
				traces[group] = append(traces[group], Transition{Node: m.node, Event: startEvent, Existing: !m.restart.Wiped, seen: "a restart"})
			}
		} else if !wiped || m.kind != voted || m.value("voter") == "" { // a candidate's log does not show which voter has lost its data
			traces[groupOf(m)] = append(traces[groupOf(m)], m.transitions(stored[i])...)
		}
	}
}

// transitions returns what a line shows. stored says whether a willVote line is among storedVotes.
func (m match) transitions(stored bool) []Transition {
	t := Transition{Node: m.node, Event: termEvent, seen: m.quote(), time: m.At, unsynced: true}
	term, ok := m.number("term")
	if t.Term = term; m.kind == hashed {
		t.Index, ok = m.number("revision")
	}
	switch {
	case !ok:
		return nil
	case m.kind == hashed:
		t.Event, t.Hash = stateEvent, m.value("hash")
	case m.kind == elected:
		t = t.asElection()
	case m.kind == voted && m.value("voter") != "":
		t.Event, t.Node, t.Candidate, t.unsynced = voteEvent, "the member "+m.value("voter"), m.node, false
	case m.kind == voted:
		t.Event, t.Candidate, t.unsynced = voteEvent, m.value("candidate"), false
	case m.kind == willVote:
		t.unsynced = !stored
		vote := t
		vote.Event, vote.Candidate = voteEvent, m.value("candidate")
		return []Transition{t, vote}
	case m.kind == acknowledge:
		return nil
	}
	return []Transition{t}
}
