package replicas

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/logline"
)

// exactLines is what the rules assume about the lines that a system file describes.
var exactLines = assumption{
	"The nodes log each line once and in order, and a vote or an election only after they have stored it.",
	func(i *history.Invariants) { i.TrustLogs = true },
}

// fromLogs returns the sources in a run's logs before a time. It counts the system file's patterns,
// and adds a note for each library whose lines prove nothing.
func (o *Observation) fromLogs(r *history.Run, until time.Duration) (sources []source) {
	own := ownPatterns(*r.Test.Invariants)
	logs := selectLines(r, own)
	matched, grouped := make(map[string]bool), false
	for _, all := range matchRoles(r.Test, logs, own) {
		for _, m := range matchesOf(all) {
			matched[m.field], grouped = true, grouped || m.values["group"] != ""
		}
		weighDeclared(r, all)
		sources = append(sources, logSources(r, all, until, exactLines)...)
	}
	for _, p := range own {
		if feature := (verdict.Feature{Kind: verdict.Pattern, Name: p.field}); matched[p.field] {
			o.Exercised.Try(feature, true)
		} else {
			o.miss(feature, 1, "Compare the pattern in the system file with the logs in the run's directory. Its term or revision must be a number, and the store must flush its log.")
		}
	}
	if grouped && severalGroups(sources) { // a library's lines do not say which group they are about
		return sources
	}
	for _, l := range libraries {
		for _, all := range matchRoles(r.Test, logs, l.patterns) {
			more, why := l.sources(r, all, until)
			if sources = append(sources, more...); why != "" && r.Test.Invariants.Leader == "" {
				o.Notes = lists.AddOnce(o.Notes, fmt.Sprintf("Not checked: the elections in the log of %s, because %s.", l.name, why))
			}
		}
	}
	return sources
}

func severalGroups(sources []source) bool {
	return slices.ContainsFunc(sources, func(s source) bool { return s.group != sources[0].group })
}

// selectLines returns the processes of each node, with the lines that a library's pattern or one of
// the given patterns recognizes.
func selectLines(r *history.Run, own []pattern) (logs [][]logline.Process) {
	patterns := slices.Clone(own)
	for _, l := range libraries {
		patterns = append(patterns, l.patterns...)
	}
	for _, path := range r.Logs {
		processes, _ := logline.Select(r, path, func(text string) bool { // the node-logs checker reports an unreadable log
			return slices.ContainsFunc(patterns, func(p pattern) bool { return p.read(text) != nil })
		})
		logs = append(logs, processes)
	}
	return logs
}

// matchRoles applies some patterns to the logs, and returns the processes of each role.
func matchRoles(test history.Test, logs [][]logline.Process, patterns []pattern) [][]*process {
	byRole := make(map[string][]*process)
	for _, log := range logs {
		for _, p := range matchProcesses(log, patterns) {
			byRole[test.Role(p.Node)] = append(byRole[test.Role(p.Node)], p)
		}
	}
	return lists.Map(slices.Sorted(maps.Keys(byRole)), func(role string) []*process { return byRole[role] })
}

// weighDeclared marks the votes and elections that must have been stored, among the lines that a
// system file describes. Many stores log them first, so the process must have outlived the line.
// Another node must also know of an election's term, since a sole voter need store nothing.
func weighDeclared(r *history.Run, all []*process) {
	type groupTerm struct{ group, term string }
	witnesses := make(map[groupTerm][]string)
	for _, m := range matchesOf(all) {
		at := groupTerm{m.values["group"], m.values["term"]}
		witnesses[at] = lists.AddOnce(witnesses[at], m.process.Node)
		if voter := m.values["voter"]; voter != "" && voter != m.process.Node {
			witnesses[at] = lists.AddOnce(witnesses[at], voter)
		}
	}
	for _, p := range all {
		if len(p.matches) == 0 {
			continue
		}
		outlived := p.outlived(r)
		for _, m := range p.matches {
			known := m.kind == voted || len(witnesses[groupTerm{m.values["group"], m.values["term"]}]) > 1
			m.stored, m.presumed = known && (p.end == forever || m.End <= outlived), true
		}
	}
}

// logSources returns a source for each group in the processes of one role, with their lines before
// a time.
func logSources(r *history.Run, all []*process, until time.Duration, a assumption) (sources []source) {
	var groups []string
	for _, m := range matchesOf(all) {
		groups = lists.AddOnce(groups, m.values["group"])
	}
	// A candidate's log does not show which voter has lost its data.
	wiped := slices.ContainsFunc(all, func(p *process) bool { return p.Start.Wiped })
	for _, group := range groups {
		s := source{group: strings.TrimSpace(r.Test.Role(all[0].Node) + " " + group), assumption: a}
		for _, p := range all {
			if p.Start.Started {
				start := Transition{Node: p.Node, Event: startEvent, Existing: !p.Start.Wiped, seen: "a restart"}
				s.proven, s.assumed = append(s.proven, start), append(s.assumed, start)
			}
			end := loggedBefore(r.Views, p.Node, until)
			for _, m := range p.matches {
				if m.values["group"] == group && m.Offset < end && !m.replayed && (!wiped || m.kind != voted || m.values["voter"] == "") {
					s.proven, s.assumed = append(s.proven, m.proves()...), append(s.assumed, m.transitions(m.stored || m.presumed)...)
				}
			}
		}
		if r.Test.Invariants.TrustLogs {
			s.proven, s.assumed = s.assumed, nil
		}
		sources = append(sources, s)
	}
	return sources
}

// proves returns what a line shows even if the log repeats old lines or changes their order, and if
// the node has logged it early.
func (m *match) proves() []Transition {
	// A node may found a group of its own before it joins the others. A candidate may count its own
	// vote before it has stored that.
	if m.repeated || m.alone || m.kind == voted && m.values["voter"] != "" && !m.stored {
		return nil
	}
	trace := m.transitions(m.stored)
	for i := range trace {
		trace[i].unordered = true
	}
	return trace
}

// transitions returns what a line shows. stored says whether its vote or its election has been
// stored.
func (m *match) transitions(stored bool) []Transition {
	t := Transition{Node: m.process.Node, Event: termEvent, seen: m.quote(), time: m.At, unsynced: true}
	term, ok := m.values.number("term")
	if t.Term = term; m.kind == hashed {
		t.Index, ok = m.values.number("revision")
	}
	switch voter, candidate := m.values["voter"], m.values["candidate"]; {
	case !ok, m.kind == acknowledge, m.kind == voted && voter+candidate == "":
		return nil
	case m.kind == hashed:
		t.Event, t.Hash = stateEvent, m.values["hash"]
	case m.kind == elected:
		t = t.asElection()
		t.unsynced = !stored
	case m.kind == voted && voter != "":
		t.Event, t.Node, t.Candidate, t.unsynced = voteEvent, "the member "+voter, t.Node, false
	case m.kind == voted:
		t.Event, t.Candidate, t.unsynced = voteEvent, candidate, !stored
	case m.kind == willVote:
		t.unsynced = !stored
		vote := t
		vote.Event, vote.Candidate = voteEvent, candidate
		return []Transition{t, vote}
	case m.kind == opened:
		open := t
		open.Event = openEvent
		return []Transition{open, t}
	}
	return []Transition{t}
}
