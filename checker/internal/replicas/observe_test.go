package replicas

import (
	"context"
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
	test := history.Test{Nodes: 3, Invariants: &i, Restarts: []string{"kill", "power"}}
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

// check returns the result of the run's invariants, whose checker is empty if none applies.
func (s *script) check(t *testing.T) verdict.Result {
	t.Helper()
	dir := t.TempDir()
	for _, node := range []string{"n1", "n2", "n3"} {
		path := filepath.Join(dir, node+".log")
		if err := os.WriteFile(path, []byte(s.logs[node]), 0o644); err != nil {
			t.Fatal(err)
		}
		s.run.Logs = append(s.run.Logs, path)
	}
	c, note := InvariantsOf(&s.run)
	if c == nil {
		return verdict.Result{Summary: note}
	}
	return c.Check(context.Background(), nil)
}

// The outcomes of a script, besides the kind of its first anomaly.
const holds, unchecked, doubted = "holds", "unchecked", "unchecked, with a note"

func outcomeOf(r verdict.Result) string {
	switch {
	case r.Checker == "" && r.Summary != "":
		return doubted
	case r.Checker == "":
		return unchecked
	case r.Verdict == verdict.Valid:
		return holds
	case r.Verdict == verdict.Invalid:
		return r.Anomalies[0].Kind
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
			r := s.check(t)
			if got := outcomeOf(r); got != c.want {
				t.Fatalf("got %s, want %s: %s", got, c.want, r.Summary)
			}
			for _, a := range r.Anomalies {
				if a.Rule == "" || len(a.Steps) != 2 || a.Steps[0] == a.Steps[1] {
					t.Errorf("the anomaly lacks its rule or an observation: %+v", a)
				}
			}
		})
	}
}

func TestRulesOnViews(t *testing.T) {
	twoLeaders := func(s *script) { s.reigns(); s.poll("n2", 5) }
	testScripts(t, history.Invariants{}, []scripted{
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
		{"the term counts entries", doubted, func(s *script) {
			s.reigns()
			for term := uint64(6); term < 12; term++ {
				s.poll("n1", term)
			}
			s.poll("n2", 11)
		}},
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
		{"the term never changes", doubted, func(s *script) { s.poll("n1", 1); s.poll("n2", 1); s.poll("n3", 1) }},
		{"the term is that of the last applied entry", doubted, func(s *script) { twoLeaders(s); s.poll("n2", 6) }},
		{"the nodes form two groups", doubted, func(s *script) { s.view("n3", "n3", 3); s.view("n1", "n1", 2); s.fault("kill"); twoLeaders(s) }},
		{"the system file vouches for them", oneLeader, func(s *script) {
			s.poll("n1", 1)
			s.poll("n2", 1)
			s.run.Test.Invariants.Terms = history.ElectionTerms
		}},
		{"the system file rules them out", unchecked, func(s *script) { twoLeaders(s); s.run.Test.Invariants.Off = true }},
		{"the client reports other terms", unchecked, func(s *script) { twoLeaders(s); s.run.Test.Invariants.Terms = history.OtherTerms }},
		{"an earlier release has not recorded restarts", unchecked, func(s *script) { twoLeaders(s); s.run.Test.Invariants = nil }},
	})
}

// etcdOpens logs the start of a node of etcd-io/raft. Its ID is the node's number.
func (s *script) etcdOpens(id, term int) {
	node := fmt.Sprint("n", id)
	s.log(node, "raft INFO: %d became follower at term %d", id, term)
	s.log(node, "raft INFO: newRaft %d [peers: [1,2,3], term: %d, commit: 0, applied: 0, lastindex: 0, lastterm: 0]", id, term)
}

func (s *script) etcdVotes(voter, candidate, term int) {
	node := fmt.Sprint("n", voter)
	s.log(node, "raft INFO: %d became follower at term %d", voter, term)
	s.log(node, `{"msg":"%d [logterm: 1, index: 3, vote: 0] cast MsgVote for %d [logterm: 1, index: 3] at term %d"}`, voter, candidate, term)
}

func (s *script) etcdWins(id, voter, term int) {
	node := fmt.Sprint("n", id)
	s.log(node, "raft INFO: %d became candidate at term %d", id, term)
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
	testScripts(t, history.Invariants{}, []scripted{
		{"proper elections", holds, func(s *script) { begin(s); restart(s, 2, 2); s.etcdWins(3, 2, 3) }},
		{"two leaders of a term", oneLeader, func(s *script) { begin(s); restart(s, 2, 2); s.etcdWins(3, 2, 2) }},
		{"a counted vote is forgotten", oneVote, func(s *script) { begin(s); restart(s, 2, 2); s.etcdVotes(2, 3, 2) }},
		{"the term of a counted vote is forgotten", termForward, func(s *script) { begin(s); restart(s, 2, 1) }},
		{"a vote is lost before it is sent", holds, func(s *script) { begin(s); s.etcdVotes(2, 1, 3); restart(s, 2, 2); s.etcdWins(3, 2, 3) }},
		{"a running node votes twice", oneVote, func(s *script) { begin(s); s.etcdVotes(2, 1, 3); s.etcdVotes(2, 3, 3) }},
		{"a leader forgets its term", termForward, func(s *script) { begin(s); restart(s, 1, 1) }},
		{"views lag behind the log", holds, func(s *script) { begin(s); s.etcdWins(3, 2, 3); s.poll("n3", 2); s.poll("n3", 2) }},
		{"a member is replaced", holds, func(s *script) { begin(s); s.restart("n1", true); s.etcdOpens(1, 0) }},
		{"a node has two groups", unchecked, func(s *script) { begin(s); s.etcdOpens(3, 1); s.etcdWins(3, 2, 2) }},
		{"each group has its own nodes", unchecked, func(s *script) {
			s.etcdWins(3, 2, 2)
			s.etcdWins(1, 2, 2)
			s.poll("n1", 2)
		}},
	})
}

func TestRulesOnTheLogsOfHashicorpRaft(t *testing.T) {
	begin := func(s *script) {
		s.log("n1", "[INFO]  raft: initial configuration: index=0 servers=[]")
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
		{"views show the terms", termForward, func(s *script) { begin(s); s.reigns(); s.restart("n1", false); s.view("n1", "", 4) }},
		{"a node has two groups", unchecked, func(s *script) { begin(s); begin(s); s.log("n3", "raft: election won: term=2 tally=2") }},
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
		{"two votes in a term", oneVote, func(s *script) { begin(s); s.restart("n2", false); s.log("n2", "a: chose n3 in 2") }},
		{"a leader forgets its term", termForward, func(s *script) { begin(s); s.restart("n1", false); s.log("n1", "a: in 1") }},
		{"a voter forgets its term", termForward, func(s *script) { begin(s); s.restart("n2", false); s.log("n2", "a: in 1") }},
		{"a vote is logged late", holds, func(s *script) { begin(s); s.log("n2", "a: in 4\na: chose n1 in 3") }},
		{"a term was never synced", holds, func(s *script) { begin(s); s.log("n1", "a: in 3"); s.restart("n1", false); s.log("n1", "a: in 2") }},
		{"two states at a revision", statesSame, func(s *script) { begin(s); s.log("n3", "a: at 7 bad") }},
		{"a pattern matches nothing", "No line in the nodes' logs matches invariants.vote or invariants.state.", func(s *script) {
			s.log("n1", "a: in 2\na: won 2")
		}},
	})
}

func TestAPatternMustCaptureANumber(t *testing.T) {
	s := newScript(history.Invariants{Leader: `won the (?P<term>\w+)`})
	s.log("n1", "won the election of term 2")
	if r := s.check(t); r.Verdict != verdict.Unknown || !strings.Contains(r.Advice, "must be a number") {
		t.Errorf("got %+v", r)
	}
}

// TestGeneratedElections plays random elections with crashes, in which nodes log their votes before
// they sync them. A correct store is never blamed. One that sends a vote first is blamed exactly
// if a node has lost a vote that was counted, and has come back with a lower term.
func TestGeneratedElections(t *testing.T) {
	blamed := 0
	for seed := range uint64(300) {
		r, s, sendsFirst := rand.New(rand.NewPCG(seed, 1)), newScript(history.Invariants{}), seed%2 == 1
		s.poll("", 0)
		s.fault("power")
		stored, lost := []int{0, 1, 1, 1}, false
		for id := 1; id <= 3; id++ {
			s.etcdOpens(id, 1)
		}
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
		if result := s.check(t); outcomeOf(result) != want {
			t.Fatalf("seed %d: got %s, want %s:\n%s", seed, result.Summary, want, strings.Join([]string{s.logs["n1"], s.logs["n2"], s.logs["n3"]}, "\n"))
		}
	}
	if blamed < 100 {
		t.Errorf("only %d runs lost a vote", blamed)
	}
}

// TestTermsOfOtherKinds reports numbers that are no election terms, in runs with many failovers.
func TestTermsOfOtherKinds(t *testing.T) {
	for seed := range uint64(200) {
		r, s := rand.New(rand.NewPCG(seed, 2)), newScript(history.Invariants{})
		s.poll("n1", 1)
		s.fault("kill")
		restarts, epoch := map[string]uint64{"n1": 1, "n2": 1, "n3": 1}, uint64(1)
		for range 12 {
			leader, crashed := fmt.Sprint("n", 1+r.IntN(3)), fmt.Sprint("n", 1+r.IntN(3))
			s.restart(crashed, false)
			if restarts[crashed]++; r.IntN(4) == 0 {
				epoch++
			}
			for _, node := range []string{"n1", "n2", "n3", "n1", "n2", "n3"} {
				s.view(node, leader, []uint64{restarts[node], epoch}[seed%2])
			}
		}
		if result := s.check(t); result.Verdict == verdict.Invalid {
			t.Errorf("seed %d: %s", seed, result.Summary)
		}
	}
}
