package replicas

import (
	"fmt"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// A library is an implementation of Raft whose lines need no patterns in a system file.
type library struct {
	name     string
	patterns []pattern
	// weigh marks the lines whose terms and votes must have been stored, and the elections in which
	// no other node has voted.
	weigh func(views []history.View, all []*match)
}

var libraries = []library{
	{"etcd-io/raft", []pattern{
		sentence(elected, " became leader ", `\b(?P<id>[0-9a-f]+) became leader at term (?P<term>\d+)`),
		sentence(follows, " became follower ", `\b[0-9a-f]+ became follower at term (?P<term>\d+)`),
		sentence(willVote, " became candidate ", `\b(?P<id>(?P<candidate>[0-9a-f]+)) became candidate at term (?P<term>\d+)`),
		sentence(willVote, " cast MsgVote ", `\b(?P<id>[0-9a-f]+) \[logterm: [^]]*\] cast MsgVote for (?P<candidate>[0-9a-f]+) \[[^]]*\] at term (?P<term>\d+)`),
		sentence(acknowledge, " MsgVoteResp from ", `\b(?P<id>[0-9a-f]+) received MsgVoteResp from (?P<voter>[0-9a-f]+) at term (?P<term>\d+)`),
		sentence(opened, "newRaft ", `\bnewRaft [0-9a-f]+ \[peers: \[[^]]*\], term: (?P<term>\d+)`),
	}, weighEtcd},
	{"hashicorp/raft", []pattern{
		record(elected, "election won", map[string]string{"term": "term", "tally": "tally"}),
		record(voted, "vote granted", map[string]string{"term": "term", "voter": "from"}), // at the level DEBUG
		record(follows, "entering follower state", nil),
		record(opened, "initial configuration", nil),
		record(warns, "heartbeat timeout reached, starting election", nil),
	}, weighHashicorp},
}

// A ballot is a vote, with the IDs that a log has for the nodes.
type ballot struct {
	voter, candidate, term string
}

// weighEtcd weighs the lines of etcd-io/raft, which logs its decisions before they are stored.
//
// A vote must have been stored if another node has counted it. A node that has lost a vote in a
// crash may cast the same again, and that line may be missing. So only the last line of a vote
// counts, and it is proof only if the vote was counted before its voter was started again.
//
// An election proves a stored term if the winner has counted both its own vote and another node's.
// A sole voter wins before it writes anything, and with asynchronous writes, so does a candidate
// that has enough votes without its own.
func weighEtcd(views []history.View, all []*match) {
	last := make(map[ballot]*match)
	for _, m := range all {
		if m.kind == willVote {
			last[ballot{m.values["id"], m.values["candidate"], m.values["term"]}] = m
		}
	}
	// A node may stand twice in a term if a crash has undone the first time.
	type candidacy struct {
		process *process
		term    string
	}
	counted := make(map[candidacy][]string) // the voters
	for _, m := range all {
		if m.kind != acknowledge {
			continue
		}
		c, id, voter := candidacy{m.process, m.values["term"]}, m.values["id"], m.values["voter"]
		counted[c] = lists.AddOnce(counted[c], voter)
		if vote := last[ballot{voter, id, c.term}]; vote != nil && voter != id {
			end := vote.process.end
			vote.presumed = true
			vote.stored = vote.stored || m.Timed && m.At < end || m.End <= loggedBefore(views, m.process.Node, end)
		}
	}
	for _, m := range all {
		if voters, id := counted[candidacy{m.process, m.values["term"]}], m.values["id"]; m.kind == elected {
			m.alone = !slices.ContainsFunc(voters, func(voter string) bool { return voter != id })
			m.stored = !m.alone && slices.Contains(voters, id)
		}
	}
}

// weighHashicorp weighs the lines of hashicorp/raft, which counts a vote only after it is stored.
func weighHashicorp(_ []history.View, all []*match) {
	for _, m := range all {
		tally, _ := m.values.number("tally")
		m.stored, m.alone = true, m.kind == elected && tally < 2
	}
}

// oneGroup is what the rules assume about a library's lines, which do not name their group.
var oneGroup = assumption{
	"The nodes form one Raft group, and log each of the library's lines once and in order.",
	func(i *history.Invariants) { i.TrustLogs = true },
}

// sources returns what the library's lines show about the processes of one role before a time. If
// they prove nothing, it also says why.
func (l library) sources(r *history.Run, all []*process, until time.Duration) (sources []source, why string) {
	matches := matchesOf(all)
	hasKind := func(kind lineKind) bool {
		return slices.ContainsFunc(matches, func(m *match) bool { return m.kind == kind })
	}
	if p := lists.First(all, (*process).opensSeveral); p != nil {
		return nil, fmt.Sprintf("a process of %s has opened several groups, and the lines do not name their group", p.Node)
	}
	if m := lists.First(matches, func(m *match) bool { return m.kind == elected && m.values["term"] == "" }); m != nil {
		return nil, fmt.Sprintf("%s has logged an election without a term that Rift can read", m.process.Node)
	}
	if hasKind(warns) && !hasKind(opened) && !hasKind(follows) && !hasKind(elected) {
		return nil, "the nodes do not log the level INFO"
	}
	l.weigh(r.Views, matches)
	sources = logSources(r, all, until, oneGroup)
	if r.Test.Invariants.TrustLogs {
		return sources, ""
	}
	if p := lists.First(all, (*process).lacksOpening); p != nil {
		why = fmt.Sprintf("a process of %s has not logged the line that opens a group, so it may have several", p.Node)
	} else if severalLed(r, matches) {
		why = "several nodes led before the first fault, so they may form several groups"
	}
	for i := range sources {
		if why != "" {
			sources[i].proven = nil
		}
	}
	return sources, why
}

// opensSeveral reports whether a process takes part in more than one group.
func (p *process) opensSeveral() bool {
	return lists.Count(p.matches, func(m *match) bool { return m.kind == opened && !m.replayed }) > 1
}

// lacksOpening reports whether a process has taken part in an election without having opened a
// group.
func (p *process) lacksOpening() bool {
	takesPart := func(m *match) bool { return !m.replayed && m.kind != opened && m.kind != follows && m.kind != warns }
	return slices.ContainsFunc(p.matches, takesPart) && !slices.ContainsFunc(p.matches, func(m *match) bool { return m.kind == opened })
}

// severalLed reports whether more than one node led when the first fault began.
func severalLed(r *history.Run, matches []*match) bool {
	first, leading := firstFault(r), make(map[string]bool)
	healthy := make(map[string]int64) // the size of each log, at the first poll if that came later
	for _, v := range r.Views {
		if healthy[v.Node] == 0 || v.Time < first {
			healthy[v.Node] = max(healthy[v.Node], v.Logged)
		}
	}
	for _, m := range matches {
		if node := m.process.Node; m.Offset < healthy[node] && (m.kind == elected || m.kind == follows) {
			leading[node] = m.kind == elected
		}
	}
	return lists.CountTrue(leading) > 1
}
