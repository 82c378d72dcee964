package replicas

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/checker/verdict"
	"rift/harness/history"
)

// A script builds a run of three nodes, whose store promises to survive kills and power failures.
type script struct {
	run  history.Run
	now  time.Duration
	logs map[string]string
}

func newScript(i history.Invariants) *script {
	test := history.Test{Nodes: 3, SystemFile: "kv.yaml", Invariants: &i, Restarts: []string{"kill", "power"}}
	return &script{run: history.Run{Test: test}, logs: make(map[string]string)}
}

func (s *script) log(node, format string, args ...any) {
	s.logs[node] += fmt.Sprintf(format, args...) + "\n"
}

// view records a view of one node, without letting time pass.
func (s *script) view(node, leader string, term uint64) {
	v := history.View{Time: s.now, Node: node, State: "follower", Leader: leader, Term: term, Logged: int64(len(s.logs[node]))}
	if leader == node {
		v.State = "leader"
	}
	s.run.Views = append(s.run.Views, v)
}

// poll records that all nodes agree on a leader and a term.
func (s *script) poll(leader string, term uint64) {
	s.now += time.Second
	for _, node := range []string{"n1", "n2", "n3"} {
		s.view(node, leader, term)
	}
}

// fault injects a fault that takes effect.
func (s *script) fault(kind string) {
	s.now += time.Second
	s.run.Evidence = append(s.run.Evidence, history.Evidence{Kind: kind, Step: history.StepInject, Time: s.now, Proven: true})
}

// isolate cuts a node off from all others, and returns a function that heals the partition.
func (s *script) isolate(node string) (heal func()) {
	s.fault("partition")
	e := &s.run.Evidence[len(s.run.Evidence)-1]
	e.Fault, e.Effects = len(s.run.Evidence), []history.Effect{history.EffectCut}
	for _, other := range []string{"n1", "n2", "n3"} {
		if other != node {
			e.Links = append(e.Links, [2]string{node, other}, [2]string{other, node})
		}
	}
	healed := *e
	return func() {
		s.now += time.Millisecond
		healed.Step, healed.Time = history.StepHeal, s.now
		s.run.Evidence = append(s.run.Evidence, healed)
	}
}

// split records that n1 and n2 agree on a leader and a term, and what n3 reports.
func (s *script) split(leader string, term uint64, other string, otherTerm uint64) {
	s.now += time.Second
	s.view("n1", leader, term)
	s.view("n2", leader, term)
	s.view("n3", other, otherTerm)
}

// outlive lets the nodes respond for long enough to store what they have logged.
func (s *script) outlive() { s.poll("", 0); s.poll("", 0) }

func (s *script) restart(node string, wiped bool) {
	s.now += time.Second
	s.run.Views = append(s.run.Views, history.View{
		Time: s.now, Node: node, State: history.Unreachable, Started: true, Wiped: wiped, Logged: int64(len(s.logs[node])),
	})
}

// reigns has a few proper elections, which end with n1 as the leader of term 5.
func (s *script) reigns() {
	s.poll("n1", 2)
	s.fault("partition")
	s.poll("n2", 3)
	s.poll("n3", 4)
	s.poll("n1", 5)
}

// observe returns what the run shows, and the result of its invariants if any apply.
func (s *script) observe(t *testing.T) (o Observation, r verdict.Result) {
	t.Helper()
	dir := t.TempDir()
	for _, node := range []string{"n1", "n2", "n3"} {
		path := filepath.Join(dir, node+".log")
		if err := os.WriteFile(path, []byte(s.logs[node]), 0o644); err != nil {
			t.Fatal(err)
		}
		s.run.Logs = append(s.run.Logs, path)
	}
	if o = Observe(&s.run); o.Invariants != nil {
		r = o.Invariants.Check(t.Context(), nil)
	}
	return o, r
}

// The outcomes of a script, besides the kind of its first anomaly. The kind of a suspicion follows
// suspected.
const holds, unchecked, skipped, suspected = "holds", "unchecked", "skipped, with a note", "suspected: "

func outcomeOf(o Observation, r verdict.Result) string {
	switch {
	case r.Verdict == verdict.Invalid:
		return r.Anomalies[0].Kind
	case len(o.Suspicions) > 0:
		return suspected + o.Suspicions[0].Kind
	case len(o.Exercised.NeverWorked()) > 0:
		return fmt.Sprint(o.Exercised.NeverWorked())
	case len(o.Notes) > 0:
		return skipped
	case r.Checker == "":
		return unchecked
	case r.Verdict == verdict.Valid:
		return holds
	}
	return r.Summary
}

type scripted struct {
	name, want string
	play       func(*script)
}

func testScripts(t *testing.T, i history.Invariants, all []scripted) {
	for _, c := range all {
		t.Run(c.name, func(t *testing.T) {
			s := newScript(i)
			c.play(s)
			o, r := s.observe(t)
			if got := outcomeOf(o, r); got != c.want {
				t.Fatalf("got %s, want %s: %s %+v", got, c.want, r.Summary, o)
			}
			for _, suspicion := range o.Suspicions {
				r.Anomalies = append(r.Anomalies, suspicion.Anomaly)
			}
			for _, a := range r.Anomalies {
				if a.Rule == "" || len(a.Steps) != 2 || a.Steps[0] == a.Steps[1] {
					t.Errorf("the anomaly lacks its rule or an observation: %+v", a)
				}
			}
			if len(o.Suspicions) > 0 { // the line that it names makes it a violation
				i := s.run.Test.Invariants
				if i.TrustLogs = strings.Contains(o.Suspicions[0].Declare, "trust-logs: true"); !i.TrustLogs {
					i.Terms = history.ElectionTerms
				}
				s.run.Logs = nil
				if _, r := s.observe(t); r.Counts[o.Suspicions[0].Kind] == 0 {
					t.Errorf("with %s: %s", o.Suspicions[0].Declare, r.Summary)
				}
			}
		})
	}
}

func twoLeaders(s *script) { s.reigns(); s.poll("n2", 5) }

func TestRulesOnDeclaredViews(t *testing.T) {
	testScripts(t, history.Invariants{Terms: history.ElectionTerms}, []scripted{
		{"proper elections", holds, (*script).reigns},
		{"two leaders of a term", oneLeader, twoLeaders},
		{"most terms have two leaders", oneLeader, func(s *script) {
			s.reigns()
			for term := uint64(6); term < 12; term++ {
				for _, node := range []string{"n2", "n3", "n2", "n3"} {
					s.view(node, node, term*2)
				}
				s.now += time.Second
				s.poll("n1", term*2+1)
			}
		}},
		{"a leader is elected again between two polls", oneLeader, func(s *script) { s.reigns(); s.poll("n1", 9); s.poll("n2", 9) }},
		{"one view with a newer term than its role", holds, func(s *script) {
			s.reigns()
			s.poll("", 5)
			s.poll("n2", 6)
			s.view("n3", "n3", 6)
		}},
		{"a running node's term falls", termForward, func(s *script) { s.reigns(); s.now += time.Second; s.view("n2", "", 4) }},
		{"two polls overlap", holds, func(s *script) { s.reigns(); s.now += time.Millisecond; s.view("n2", "", 4) }},
		{"a leader forgets its term", termForward, func(s *script) { s.reigns(); s.restart("n1", false); s.view("n1", "", 4) }},
		{"a follower loses a term that it had not synced", holds, func(s *script) { s.reigns(); s.restart("n2", false); s.view("n2", "", 4) }},
		{"a recovering node reports no term", holds, func(s *script) { s.reigns(); s.restart("n1", false); s.view("n1", "", 0) }},
		{"a member is replaced", holds, func(s *script) { s.reigns(); s.restart("n1", true); s.view("n1", "", 1) }},
		{"a wiped node has voted twice", holds, func(s *script) { s.reigns(); s.fault("wipe"); s.poll("n2", 5) }},
		{"a fault that the store need not survive", holds, func(s *script) { s.reigns(); s.fault("disk-error"); s.poll("n2", 5) }},
		{"a fault that it must survive", oneLeader, func(s *script) { s.reigns(); s.fault("power"); s.poll("n2", 5) }},
		{"an operator forms a new cluster", holds, func(s *script) {
			s.reigns()
			s.run.Phases = []history.Phase{{Name: history.OperatorPhase, Start: s.now + 1}}
			s.poll("n2", 2)
		}},
		{"no view names a leader", "[rule one-leader-a-term]", func(s *script) { s.poll("", 1); s.poll("", 2) }},
		{"no view has a term", "[rule one-leader-a-term]", func(s *script) { s.poll("n1", 0) }},
		{"the first term is 0", unchecked, func(s *script) {
			s.poll("n1", 0)
			s.run.Views[0].Blank = []history.ViewField{history.TermField}
		}},
		{"the log has a pattern for terms", oneLeader, func(s *script) {
			twoLeaders(s)
			s.log("n1", "in 1\nin 2")
			s.run.Test.Invariants.Term = `in (?P<term>\d+)`
		}},
		{"the system file rules them out", unchecked, func(s *script) { twoLeaders(s); s.run.Test.Invariants.Off = true }},
		{"the client reports other terms", unchecked, func(s *script) { twoLeaders(s); s.run.Test.Invariants.Terms = history.OtherTerms }},
		{"an earlier release has not recorded restarts", unchecked, func(s *script) { twoLeaders(s); s.run.Test.Invariants = nil }},
	})
}

func TestRulesOnUndeclaredViews(t *testing.T) {
	rivals := func(s *script) { s.split("n2", 2, "n3", 2); s.split("n2", 2, "n3", 2) }
	usurps := func(s *script) { s.poll("n1", 1); s.isolate("n3"); s.poll("n1", 1); rivals(s) }
	testScripts(t, history.Invariants{}, []scripted{
		{"proper elections", holds, (*script).reigns},
		{"an isolated node takes over in another's term", oneLeader, usurps},
		{"it takes over second", oneLeader, func(s *script) { s.poll("n1", 1); s.isolate("n3"); s.split("n2", 2, "", 2); rivals(s) }},
		{"the log has a pattern for terms", oneLeader, func(s *script) {
			usurps(s)
			s.log("n1", "in 1\nin 2")
			s.run.Test.Invariants.Term = `in (?P<term>\d+)`
		}},
		{"the rivals may lead two groups", suspected + oneLeader, func(s *script) { s.poll("n1", 1); s.fault("kill"); rivals(s) }},
		{"it may have won before the partition", suspected + oneLeader, func(s *script) { s.poll("n1", 1); s.isolate("n3"); rivals(s) }},
		{"it may have won after the partition", suspected + oneLeader, func(s *script) {
			s.poll("n1", 1)
			heal := s.isolate("n3")
			s.poll("n1", 1)
			heal()
			rivals(s)
		}},
		{"a rival's term rises while it leads", suspected + oneLeader, func(s *script) { usurps(s); s.split("n2", 3, "n3", 2) }},
		{"two leaders of a term, one after the other", suspected + oneLeader, twoLeaders},
		{"the term never changes", suspected + oneLeader, func(s *script) { s.poll("n1", 1); s.poll("n2", 1); s.poll("n3", 1) }},
		{"the term is low while a node replays its log", suspected + termForward, func(s *script) { s.reigns(); s.restart("n1", false); s.view("n1", "", 4) }},
	})
}

func TestFieldsOfViewsAreCounted(t *testing.T) {
	full := history.View{Node: "n1", State: "leader", Term: 1, Revision: 1, StateHash: "a"}
	for _, c := range []struct {
		name         string
		declared     []history.ViewField
		view         history.View
		never, works string
	}{
		{"all", viewFields, full, "[]", "[field hash field leader field revision field term]"},
		{"renamed", viewFields, history.View{State: "follower", Revision: 3}, "[field hash field leader field term]", "[field revision]"},
		{"empty", viewFields[:2], history.View{State: "follower", Blank: viewFields[:2]}, "[]", "[field leader field term]"},
		{"unparsable", viewFields[1:2], history.View{State: history.Unreachable}, "[field term]", "[]"},
		{"undeclared", nil, history.View{State: "follower", Term: 2}, "[]", "[field term]"},
	} {
		o := Observe(&history.Run{Test: history.Test{Nodes: 1, ViewFields: c.declared}, Views: []history.View{c.view}})
		if never := fmt.Sprint(o.Exercised.NeverWorked()); never != c.never || fmt.Sprint(o.Exercised.Working()) != c.works || (o.Advice == "") != (never == "[]") {
			t.Errorf("%s: got %v, with the advice %q", c.name, o.Exercised, o.Advice)
		}
	}
}

func TestAFieldThatSaysNothingHasNotWorked(t *testing.T) {
	revision := func(i int, _ string) uint64 { return uint64(1 + i) }
	hash := func(i int, _ string) string { return fmt.Sprint("h", i) }
	constant := func(int, string) string { return "0" }
	for name, c := range map[string]struct {
		writes       int // between two polls
		revision     func(poll int, node string) uint64
		hash         func(poll int, node string) string
		never, works string
	}{
		"both change":         {5, revision, hash, "[]", "[field hash field revision]"},
		"a constant hash":     {5, revision, constant, "[field hash]", "[field revision]"},
		"no data changes":     {0, revision, constant, "[]", "[field revision]"},
		"a constant revision": {5, func(int, string) uint64 { return 7 }, hash, "[field revision]", "[field hash]"},
		"only n1 has a hash": {5, revision, func(i int, node string) string {
			return map[string]string{"n1": hash(i, node)}[node]
		}, "[field hash]", "[field revision]"},
	} {
		run := &history.Run{Test: history.Test{Nodes: 2, ViewFields: viewFields[2:]}, Phases: []history.Phase{{Name: history.FinalPhase, Start: 4 * time.Second}}}
		for i := range 6 {
			at := time.Duration(i) * time.Second
			run.History = append(run.History, slices.Repeat(history.History{{Type: history.OK, F: "write", Time: at}}, c.writes)...)
			for _, node := range []string{"n1", "n2"} {
				run.Views = append(run.Views, history.View{Time: at, Node: node, State: history.Up, Revision: c.revision(i, node), StateHash: c.hash(i, node)})
			}
		}
		if got := Observe(run).Exercised; fmt.Sprint(got.NeverWorked()) != c.never || fmt.Sprint(got.Working()) != c.works {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// etcdOpens logs the start of a node of etcd-io/raft. Its ID is the node's number.
func (s *script) etcdOpens(id, term int) {
	node := fmt.Sprint("n", id)
	s.log(node, "raft INFO: %d became follower at term %d", id, term)
	s.log(node, "raft INFO: newRaft %d [peers: [1,2,3], term: %d, commit: %d, applied: 0, lastindex: 0, lastterm: 0]", id, term, len(s.logs[node]))
}

func (s *script) etcdVotes(voter, candidate, term int) {
	node := fmt.Sprint("n", voter)
	s.log(node, "raft INFO: %d became follower at term %d", voter, term)
	s.log(node, `{"msg":"%d [logterm: 1, index: 3, vote: 0] cast MsgVote for %d [logterm: 1, index: 3] at term %d"}`, voter, candidate, term)
}

func (s *script) etcdWins(id, voter, term int) {
	node := fmt.Sprint("n", id)
	s.log(node, "raft INFO: %d became candidate at term %d", id, term)
	s.log(node, "raft INFO: %d received MsgVoteResp from %d at term %d", id, id, term)
	s.etcdVotes(voter, id, term)
	s.log(node, "raft INFO: %d received MsgVoteResp from %d at term %d", id, voter, term)
	s.log(node, "raft INFO: %d became leader at term %d", id, term)
}

func TestRulesOnTheLogsOfEtcdRaft(t *testing.T) {
	begin := func(s *script) {
		for id := 1; id <= 3; id++ {
			s.etcdOpens(id, 1)
		}
		s.etcdWins(1, 2, 2)
		s.poll("n1", 2)
		s.fault("power")
	}
	restart := func(s *script, id, term int) { s.restart(fmt.Sprint("n", id), false); s.etcdOpens(id, term) }
	wins := func(s *script, voters ...int) {
		s.log("n3", "3 became candidate at term 3")
		for _, voter := range voters {
			s.log("n3", "3 received MsgVoteResp from %d at term 3", voter)
		}
		s.log("n3", "3 became leader at term 3")
	}
	testScripts(t, history.Invariants{}, []scripted{
		{"proper elections", holds, func(s *script) { begin(s); restart(s, 2, 2); s.etcdWins(3, 2, 3) }},
		{"two leaders of a term", oneLeader, func(s *script) { begin(s); restart(s, 2, 2); s.etcdWins(3, 2, 2) }},
		{"a counted vote is forgotten", oneVote, func(s *script) { begin(s); restart(s, 2, 2); s.etcdVotes(2, 3, 2) }},
		{"the term of a counted vote is forgotten", termForward, func(s *script) { begin(s); restart(s, 2, 1) }},
		{"a vote is lost before it is sent", holds, func(s *script) { begin(s); s.etcdVotes(2, 1, 3); restart(s, 2, 2); s.etcdWins(3, 2, 3) }},
		{"a vote may have been cast again after a crash", suspected + termForward, func(s *script) {
			begin(s)
			s.etcdVotes(2, 3, 3)
			restart(s, 2, 2)
			wins(s, 3, 2)
		}},
		{"a running node votes twice", oneVote, func(s *script) { begin(s); s.etcdVotes(2, 1, 3); s.etcdVotes(2, 3, 3) }},
		{"a leader forgets its term", termForward, func(s *script) { begin(s); restart(s, 1, 1) }},
		{"a sole voter wins before it writes", holds, func(s *script) { begin(s); wins(s, 3); restart(s, 3, 1) }},
		{"a candidate wins before its own write", holds, func(s *script) { begin(s); wins(s, 1, 2); restart(s, 3, 1) }},
		{"a candidate wins after its own write", termForward, func(s *script) { begin(s); wins(s, 3, 2); restart(s, 3, 1) }},
		{"a running node's term falls", suspected + termForward, func(s *script) { begin(s); s.log("n2", "2 became follower at term 1") }},
		{"views lag behind the log", suspected + oneLeader, func(s *script) { begin(s); s.etcdWins(3, 2, 3); s.poll("n3", 2); s.poll("n3", 2) }},
		{"a member is replaced", holds, func(s *script) { begin(s); s.restart("n1", true); s.etcdOpens(1, 0) }},
		{"a node has two groups", skipped, func(s *script) { begin(s); s.etcdOpens(3, 1); s.etcdWins(3, 2, 2) }},
		{"each group has its own nodes", suspected + oneLeader, func(s *script) {
			for id := 1; id <= 3; id++ {
				s.etcdOpens(id, 1)
			}
			s.etcdWins(3, 2, 2)
			s.etcdWins(1, 2, 2)
			s.poll("n1", 2)
		}},
	})
}

func TestRulesOnTheLogsOfHashicorpRaft(t *testing.T) {
	begin := func(s *script) {
		s.log("n1", "[INFO]  raft: initial configuration: index=0 servers=[]")
		s.log("n3", "[INFO]  raft: initial configuration: index=0 servers=[]")
		s.log("n1", "[DEBUG] raft: vote granted: from=b term=2 tally=2")
		s.log("n1", "[INFO]  raft: election won: term=2 tally=2")
		s.poll("n1", 2)
		s.fault("kill")
	}
	testScripts(t, history.Invariants{}, []scripted{
		{"proper elections", holds, func(s *script) {
			begin(s)
			s.log("n3", "[DEBUG] raft: pre-vote granted: from=b term=2 tally=1")
			s.log("n3", "[INFO]  raft: election won: term=3 tally=2")
		}},
		{"two leaders of a term", oneLeader, func(s *script) { begin(s); s.log("n3", `{"@message":"election won","tally":2,"term":2}`) }},
		{"two votes in a term", oneVote, func(s *script) { begin(s); s.log("n3", `{"@message":"vote granted","from":"b","tally":1,"term":2}`) }},
		{"a process has not opened its group", suspected + oneLeader, func(s *script) { begin(s); s.log("n2", "raft: election won: term=2 tally=2") }},
		{"that alone is worth a note", skipped, func(s *script) { begin(s); s.log("n2", "raft: election won: term=3 tally=2") }},
		{"a node founds a group of its own", suspected + oneLeader, func(s *script) { begin(s); s.log("n3", "raft: election won: term=2 tally=1") }},
		{"an old release logs no term", skipped, func(s *script) { s.log("n1", "raft: initial configuration: index=0\nraft: election won: tally=2") }},
		{"the program adds a term of its own", skipped, func(s *script) { begin(s); s.log("n3", `msg="election won" term=2 tally=2 term=3`) }},
		{"the level is WARN", skipped, func(s *script) {
			s.log("n1", "[WARN]  raft: heartbeat timeout reached, starting election: last-leader-id=")
		}},
		{"another message has the same words", holds, func(s *script) { begin(s); s.log("n3", `msg="mock election won" term=2 tally=2`) }},
		{"a node has two groups", skipped, func(s *script) { begin(s); begin(s); s.log("n3", "raft: election won: term=2 tally=2") }},
	})
}

func TestRulesOnPatterns(t *testing.T) {
	patterns := history.Invariants{
		Leader: `(?P<group>\w+): won (?P<term>\d+)`, Vote: `(?P<group>\w+): chose (?P<candidate>\w+) in (?P<term>\d+)`,
		Term: `(?P<group>\w+): in (?P<term>\d+)`, State: `(?P<group>\w+): at (?P<revision>\d+) (?P<hash>\w+)`,
	}
	begin := func(s *script) {
		for _, group := range []string{"a", "b"} {
			s.log("n1", "%s: in 2\n%[1]s: won 2\n%[1]s: at 7 f00%[1]s", group)
			s.log("n2", "%s: in 2\n%[1]s: chose n1 in 2\n%[1]s: at 7 f00%[1]s", group)
		}
	}
	testScripts(t, patterns, []scripted{
		{"two groups on each node", holds, begin},
		{"two leaders of a term", oneLeader, func(s *script) { begin(s); s.log("n3", "b: won 2") }},
		{"leaders of other groups", holds, func(s *script) { begin(s); s.log("n3", "c: won 2") }},
		{"two leaders after a long line", oneLeader, func(s *script) { begin(s); s.log("n3", "%s\nb: won 2", strings.Repeat("x", 2<<20)) }},
		{"two votes in a term", oneVote, func(s *script) { begin(s); s.outlive(); s.restart("n2", false); s.log("n2", "a: chose n3 in 2") }},
		{"a leader forgets its term", termForward, func(s *script) { begin(s); s.outlive(); s.restart("n1", false); s.log("n1", "a: in 1") }},
		{"a voter forgets its term", termForward, func(s *script) { begin(s); s.outlive(); s.restart("n2", false); s.log("n2", "a: in 1") }},
		{"a vote may be logged early", suspected + oneVote, func(s *script) { begin(s); s.restart("n2", false); s.log("n2", "a: chose n3 in 2") }},
		{"an election may be logged early", suspected + termForward, func(s *script) { begin(s); s.restart("n1", false); s.log("n1", "a: in 1") }},
		{"the disk may have stalled", suspected + termForward, func(s *script) {
			begin(s)
			s.fault("disk-slow")
			s.outlive()
			s.restart("n2", false)
			s.log("n2", "a: in 1")
		}},
		{"a sole voter need store nothing", suspected + termForward, func(s *script) {
			begin(s)
			s.log("n3", "c: in 2\nc: won 2")
			s.outlive()
			s.restart("n3", false)
			s.log("n3", "c: in 1")
		}},
		{"lines may be out of order", suspected + termForward, func(s *script) { begin(s); s.log("n1", "a: in 1") }},
		{"a script prints the old log again", holds, func(s *script) {
			s.log("n1", "a: in 1")
			begin(s)
			s.outlive()
			s.restart("n1", false)
			s.logs["n1"] += s.logs["n1"]
		}},
		{"the next process continues a line", holds, func(s *script) {
			begin(s)
			s.logs["n3"] = "a: at 7 f0"
			s.restart("n3", false)
			s.log("n3", "starting")
		}},
		{"the next process begins in a line", oneLeader, func(s *script) {
			begin(s)
			s.logs["n3"] = "a: at 7 f0"
			s.restart("n3", false)
			s.log("n3", "b: won 2")
		}},
		{"the last line is cut", holds, func(s *script) { begin(s); s.logs["n3"] = "a: at 7 f0" }},
		{"a vote is logged late", holds, func(s *script) { begin(s); s.log("n2", "a: in 4\na: chose n1 in 3") }},
		{"a term was never synced", holds, func(s *script) { begin(s); s.log("n1", "a: in 3"); s.restart("n1", false); s.log("n1", "a: in 2") }},
		{"two states at a revision", statesSame, func(s *script) { begin(s); s.log("n3", "a: at 7 bad") }},
		{"a pattern matches nothing", "[pattern invariants.state pattern invariants.vote]", func(s *script) {
			s.log("n1", "a: in 2\na: won 2")
		}},
	})
}

func TestAPatternMustCaptureANumber(t *testing.T) {
	s := newScript(history.Invariants{Leader: `won the (?P<term>\w+)`})
	s.log("n1", "won the election of term 2")
	if o, _ := s.observe(t); len(o.Exercised.NeverWorked()) != 1 || !strings.Contains(o.Advice, "must be a number") {
		t.Errorf("got %+v", o)
	}
}

func TestADeclarationKeepsThePatterns(t *testing.T) {
	const want = `invariants: {leader: 'it''s (?P<term>\d+)', trust-views: true}`
	s := newScript(history.Invariants{Leader: `it's (?P<term>\d+)`})
	twoLeaders(s)
	if o, _ := s.observe(t); o.Suspicions[0].Declare != want {
		t.Errorf("got %s, want %s", o.Suspicions[0].Declare, want)
	}
}

func TestOnlyAClaimOfLeadershipChecksTheLeaderRule(t *testing.T) {
	for leader, want := range map[string]string{"n1": "[rule one-leader-a-term rule term-never-back]", "": "[rule term-never-back]"} {
		s := newScript(history.Invariants{Terms: history.ElectionTerms})
		s.poll(leader, 1)
		s.poll(leader, 2)
		if _, r := s.observe(t); fmt.Sprint(r.Exercised.Working()) != want {
			t.Errorf("with the leader %q: got %v, want %s", leader, r.Exercised, want)
		}
	}
}

// TestGeneratedElections plays random elections with crashes, in which nodes log their votes before
// they sync them. A correct store is never blamed. One that sends a vote first is blamed exactly
// if a node has lost a vote that was counted, and has come back with a lower term.
func TestGeneratedElections(t *testing.T) {
	blamed := 0
	for seed := range uint64(300) {
		r, s, sendsFirst := rand.New(rand.NewPCG(seed, 1)), newScript(history.Invariants{}), seed%2 == 1
		stored, lost := []int{0, 1, 1, 1}, false
		for id := 1; id <= 3; id++ {
			s.etcdOpens(id, 1)
		}
		s.poll("", 0)
		s.fault("power")
		for range 12 {
			ids := r.Perm(3)
			candidate, voter, term := ids[0]+1, ids[1]+1, slices.Max(stored)+1
			stored[candidate] = term
			switch crashes := r.IntN(6) == 0; {
			case !crashes:
				s.etcdWins(candidate, voter, term)
				stored[voter] = term
				continue
			case sendsFirst:
				s.etcdWins(candidate, voter, term)
				s.poll("", 0)
				lost = true
			default:
				s.etcdVotes(voter, candidate, term)
			}
			s.restart(fmt.Sprint("n", voter), false)
			s.etcdOpens(voter, stored[voter])
		}
		want := holds
		if lost {
			want, blamed = termForward, blamed+1
		}
		if o, result := s.observe(t); outcomeOf(o, result) != want {
			t.Fatalf("seed %d: got %s, want %s:\n%s", seed, result.Summary, want, strings.Join([]string{s.logs["n1"], s.logs["n2"], s.logs["n3"]}, "\n"))
		}
	}
	if blamed < 100 {
		t.Errorf("only %d runs lost a vote", blamed)
	}
}
