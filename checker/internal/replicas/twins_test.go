package replicas

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
	"rift/harness/need"
)

// A reporting says how a generated store reports what it does.
type reporting struct {
	dialect  string // whose lines it logs
	logger   string // the format of a library's lines
	delivery string // how the lines reach the log
	view     string // what its views show
	groups   int    // on each node
	dated    bool   // its lines have timestamps
	opens    bool   // it logs a library's opening lines
}

var (
	dialects   = []string{"own", "etcd", "hashicorp"}
	deliveries = []string{"direct", "buffered", "tail", "tail after a loss", "doubled", "reordered"}
	viewKinds  = []string{"exact", "stale", "applied term", "leader hint", "restarts", "entries", "leaders seen"}
)

func pickReporting(r *rand.Rand) reporting {
	pick := func(all []string) string { return all[r.IntN(len(all))] }
	return reporting{pick(dialects), pick(loggerNames), pick(deliveries), pick(viewKinds), 1 + r.IntN(3)/2, r.IntN(2) == 0, r.IntN(5) > 0}
}

// A member is the state of a node in one group. Its term is stored.
type member struct {
	term, appliedTerm, leadersSeen int
	leader, hint                   int // the leader that it knows, and the last that it knew
}

// A modelNode is a node of a model.
type modelNode struct {
	name     string
	groups   []member
	restarts int
	cached   history.View
	pending  string   // output that has not reached the log
	file     []string // its own copy of its log
}

// A model is a correct store on three nodes, which logs each decision before it stores that.
type model struct {
	*script
	reporting
	r        *rand.Rand
	nodes    [4]*modelNode // from 1
	cutOff   int           // the isolated node, or 0
	heal     func()
	revision int
}

func newModel(r *rand.Rand, how reporting) *model {
	var i history.Invariants
	if how.dialect == "own" {
		i = history.Invariants{
			Leader: `g(?P<group>\d): won term (?P<term>\d+)`, Vote: `g(?P<group>\d): voted for (?P<candidate>\w+) in term (?P<term>\d+)`,
			Term: `g(?P<group>\d): (?:starting in|entering) term (?P<term>\d+)`, State: `g(?P<group>\d): at (?P<revision>\d+) hash (?P<hash>\w+)`,
		}
	}
	m := &model{script: newScript(i), reporting: how, r: r}
	for id := 1; id <= 3; id++ {
		m.nodes[id] = &modelNode{name: fmt.Sprint("n", id), groups: make([]member, how.groups)}
		m.open(id)
	}
	for g := range m.groups {
		m.elect(g, 1, 2) // one node leads all groups at first
	}
	m.commit()
	m.poll()
	m.fault("kill")
	return m
}

// say logs a line, if the store speaks the dialect.
func (m *model) say(dialect string, id int, message string, fields ...field) {
	if dialect != m.dialect {
		return
	}
	if dialect != "own" {
		message = loggers[m.logger](message, fields...)
	}
	if m.now += time.Millisecond; m.dated {
		message = fmt.Sprint(m.now, " ", message)
	}
	n, line := m.nodes[id], message+"\n"
	n.file = append(n.file, line)
	switch size := 97; {
	case m.delivery == "buffered":
		n.pending += line
		full := len(n.pending) / size * size
		line, n.pending = n.pending[:full], n.pending[full:]
	case m.delivery == "doubled":
		line += line
	case m.delivery == "reordered" && m.r.IntN(3) == 0:
		line, n.pending = n.pending, line
	}
	m.logs[n.name] += line
}

func (m *model) open(id int) {
	for g, s := range m.nodes[id].groups {
		m.say("own", id, fmt.Sprintf("g%d: starting in term %d", g, s.term))
		m.say("etcd", id, fmt.Sprintf("%d became follower at term %d", id, s.term))
		if m.opens {
			m.say("etcd", id, fmt.Sprintf("newRaft %d [peers: [1,2,3], term: %d, commit: 0]", id, s.term))
			m.say("hashicorp", id, "initial configuration", field{"index", 1}, field{"servers", "[a b c]"})
		}
	}
}

// crash kills a node, and starts it again.
func (m *model) crash(id int) {
	n := m.nodes[id]
	m.restart(n.name, false)
	n.pending, n.cached = "", history.View{}
	if n.restarts++; m.delivery == "tail after a loss" {
		n.file = n.file[:m.r.IntN(len(n.file)+1)]
	}
	if strings.HasPrefix(m.delivery, "tail") {
		m.logs[n.name] += strings.Join(n.file[max(0, len(n.file)-10):], "")
	}
	for g, s := range n.groups {
		n.groups[g] = member{term: s.term, appliedTerm: min(s.appliedTerm, 1), leadersSeen: s.leadersSeen}
	}
	m.open(id)
}

// vote lets a node log a vote, and store it unless it crashes first.
func (m *model) vote(g, id, candidate, term int, crashes bool) {
	m.say("own", id, fmt.Sprintf("g%d: entering term %d", g, term))
	m.say("own", id, fmt.Sprintf("g%d: voted for n%d in term %d", g, candidate, term))
	if id == candidate {
		m.say("etcd", id, fmt.Sprintf("%d became candidate at term %d", id, term))
	} else {
		m.say("etcd", id, fmt.Sprintf("%d [logterm: 1, index: 1, vote: 0] cast MsgVote for %d [logterm: 1, index: 1] at term %d", id, candidate, term))
	}
	if crashes {
		m.crash(id)
		return
	}
	s := &m.nodes[id].groups[g]
	s.term, s.leader = term, 0
}

// win lets a candidate count some votes and take over.
func (m *model) win(g, id, term int, voters ...int) {
	for i, voter := range voters {
		m.say("etcd", id, fmt.Sprintf("%d received MsgVoteResp from %d at term %d", id, voter, term))
		m.say("hashicorp", id, "vote granted", field{"from", fmt.Sprint("n", voter)}, field{"term", term}, field{"tally", i + 1})
	}
	m.say("own", id, fmt.Sprintf("g%d: won term %d", g, term))
	m.say("etcd", id, fmt.Sprintf("%d became leader at term %d", id, term))
	m.say("hashicorp", id, "election won", field{"term", term}, field{"tally", len(voters)})
	m.follow(g, id, id, term)
}

func (m *model) follow(g, id, leader, term int) {
	if s := &m.nodes[id].groups[g]; s.term <= term && (s.leader != leader || s.term != term) {
		s.term, s.leader, s.hint, s.leadersSeen = term, leader, leader, s.leadersSeen+1
	}
}

func (m *model) nextTerm(g int) int {
	return max(m.nodes[1].groups[g].term, m.nodes[2].groups[g].term, m.nodes[3].groups[g].term) + 1
}

func (m *model) elect(g, candidate, voter int) {
	term := m.nextTerm(g)
	m.vote(g, candidate, candidate, term, false)
	m.vote(g, voter, candidate, term, false)
	m.win(g, candidate, term, candidate, voter)
}

// commit lets the latest leader of each group reach the nodes that are not isolated.
func (m *model) commit() {
	m.revision++
	for g := range m.groups {
		term := m.nextTerm(g) - 1
		for leader := 1; leader <= 3; leader++ {
			if s := m.nodes[leader].groups[g]; s.leader != leader || s.term != term || leader == m.cutOff {
				continue
			}
			for id := 1; id <= 3; id++ {
				if id != m.cutOff {
					m.follow(g, id, leader, term)
					m.nodes[id].groups[g].appliedTerm = term
					m.say("own", id, fmt.Sprintf("g%d: at %d hash %x", g, m.revision, (m.revision+g)*2654435761))
				}
			}
		}
	}
}

// poll records the views. A node shows the first group that it leads, or else the first.
func (m *model) poll() {
	m.now += time.Second
	for id := 1; id <= 3; id++ {
		n := m.nodes[id]
		s := n.groups[max(0, slices.IndexFunc(n.groups, func(s member) bool { return s.leader == id }))]
		switch m.reporting.view {
		case "applied term":
			s.term = s.appliedTerm
		case "leader hint":
			s.leader = s.hint
		case "restarts":
			s.term = n.restarts + 1
		case "entries":
			s.term = m.revision
		case "leaders seen":
			s.term = s.leadersSeen
		}
		if m.reporting.view != "stale" || n.cached.Term == 0 || m.r.IntN(3) == 0 {
			n.cached = history.View{Leader: strings.TrimSuffix(fmt.Sprint("n", s.leader), "n0"), Term: uint64(s.term)}
		}
		m.script.view(n.name, n.cached.Leader, n.cached.Term)
	}
}

// cut heals any partition, and isolates a node unless its ID is 0.
func (m *model) cut(id int) {
	if m.cutOff != 0 {
		m.heal()
	}
	if m.cutOff = id; id != 0 {
		m.heal = m.isolate(m.nodes[id].name)
	}
}

// step does one thing at random.
func (m *model) step() {
	ids, g := m.r.Perm(3), m.r.IntN(m.groups)
	a, b, c := ids[0]+1, ids[1]+1, ids[2]+1
	switch connected := a != m.cutOff && b != m.cutOff; m.r.IntN(10) {
	case 0, 1:
		if connected {
			m.elect(g, a, b)
		}
	case 2:
		m.vote(g, a, b, m.nextTerm(g), true) // it loses the vote
	case 3:
		m.vote(g, a, a, m.nextTerm(g), false)                                 // it stands in vain
		if term := m.nextTerm(g); m.cutOff == 0 && m.dialect != "hashicorp" { // it wins before its own write
			m.vote(g, b, a, term, false)
			m.vote(g, c, a, term, false)
			before := m.nodes[a].groups[g]
			m.win(g, a, term, b, c)
			m.nodes[a].groups[g] = before
			m.crash(a)
		}
	case 4:
		m.crash(a)
	case 5:
		m.cut(m.r.IntN(4))
	case 6:
		m.commit()
	default:
		m.poll()
	}
}

// electTwo plants a double election: n3 wins a term while it is isolated, and so does n2.
func (m *model) electTwo() {
	m.cut(0)
	m.elect(0, 1, 2)
	m.commit()
	m.cut(3)
	m.poll()
	term := m.nextTerm(0)
	m.elect(0, 2, 1)
	m.vote(0, 3, 3, term, false)
	m.win(0, 3, term, 3, 1)
	m.commit()
	m.poll()
	m.poll()
	for _, n := range m.nodes[1:] {
		m.logs[n.name] += n.pending
	}
}

// provable reports whether the logs or the views of a store must prove a double election.
func (how reporting) provable() bool {
	byLibrary := how.groups == 1 && how.opens && (how.delivery == "direct" || how.delivery == "tail")
	return how.dialect == "own" || byLibrary || how.groups == 1 && how.view == "exact"
}

// TestNoCorrectStoreIsConvicted generates correct stores, and varies how they report. It also
// plants a double election in each.
func TestNoCorrectStoreIsConvicted(t *testing.T) {
	seeds := need.Rounds(500)
	checked, suspicions, convicted := 0, 0, 0
	for seed := range uint64(seeds) {
		r := rand.New(rand.NewPCG(seed, 3))
		m := newModel(r, pickReporting(r))
		for range 60 {
			m.step()
		}
		o, result := m.observe(t)
		if result.Verdict == verdict.Invalid {
			t.Errorf("seed %d, %+v: %s %q", seed, m.reporting, result.Summary, result.Anomalies[0].Steps)
			continue
		}
		if suspicions += len(o.Suspicions); result.Verdict == verdict.Valid {
			checked++
		}
		m.run.Logs = nil
		m.electTwo()
		if o, result = m.observe(t); result.Counts[oneLeader] > 0 {
			convicted++
		} else if m.provable() || len(o.Suspicions)+len(o.Notes) == 0 {
			t.Errorf("seed %d, %+v: the double election has the outcome %s; notes: %q", seed, m.reporting, outcomeOf(o, result), o.Notes)
		}
	}
	if t.Logf("%d checked, %d suspicions, %d convicted", checked, suspicions, convicted); min(checked, suspicions, convicted) < seeds/2 {
		t.Error("the generated stores test too little")
	}
}
