package replication

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"rift/harness/history"
)

// A design is a kind of store that a model imitates.
type design int

const (
	elected    design = iota // views name a leader, and followers forward to it
	sharded                  // n1 and n2 lead, keep acknowledging when cut off, and are replaced by n3 and n4
	hidden                   // like elected, without views
	refusing                 // like hidden, but followers refuse writes
	evicting                 // all nodes take writes, which wait for every member
	leaderless               // any majority takes writes
	fixed                    // views name a leader that nothing replaces
	designs
)

// A model generates the records of a run in which one node after another is cut off, each until the
// tracker awaits nothing more. It knows what has really happened.
type model struct {
	design
	takeover time.Duration // how long the store takes to continue without a node that it needs
	leaders  []string
	cut      string
	stalled  bool // the store needs the node that is cut off
	term     uint64

	run     history.Run
	tracker *Tracker
	now     time.Duration
	want    Events
}

const tick = 20 * time.Millisecond

func newModel(d design, r *rand.Rand) *model {
	m := &model{design: d, takeover: time.Duration(300+r.IntN(30_000)) * time.Millisecond, term: 1}
	m.run.Test = history.Test{Nodes: 3 + 2*r.IntN(2), Seed: r.Int64()}
	if m.leaders = []string{fmt.Sprint("n", 1+r.IntN(3))}; d == sharded {
		m.run.Test.Nodes, m.leaders = 4, []string{"n1", "n2"}
	}
	m.tracker = NewTracker(m.run.Test)
	return m
}

func (m *model) nodes() []string { return m.tracker.members }

// pass lets time pass, with a write at every tick and views at every tenth.
func (m *model) pass(d time.Duration) {
	for end := m.now + d; m.now < end; m.now += tick {
		if m.now/tick%10 == 0 {
			for _, node := range m.nodes() {
				m.run.Views = append(m.run.Views, m.view(node))
				m.tracker.View(m.view(node))
			}
		}
		process := int(m.now / tick)
		op := history.Op{Time: m.now + 1, Process: process, Type: history.Invoke, F: "write", Node: m.nodes()[process%len(m.nodes())]}
		m.record(op)
		if op.Time, op.Type = m.now+time.Millisecond, history.Fail; m.acknowledges(op.Node) {
			op.Type = history.OK
		}
		m.record(op)
	}
}

func (m *model) record(op history.Op) {
	m.run.History = append(m.run.History, op)
	m.tracker.Op(op)
}

func (m *model) acknowledges(node string) bool {
	switch m.design {
	case sharded, fixed:
		return slices.Contains(m.leaders, node)
	case refusing:
		return node == m.leaders[0] && node != m.cut
	}
	return node != m.cut && !m.stalled
}

func (m *model) view(node string) history.View {
	v := history.View{Time: m.now, Node: node, State: "follower"}
	switch {
	case m.design == hidden || m.design == refusing || m.design == leaderless:
		v.State = history.Up
	case m.design == evicting:
		v.State = "synced"
	case slices.Contains(m.leaders, node):
		v.State = leader
	}
	if m.design == elected {
		v.Leader, v.Term = m.leaders[0], m.term
	}
	return v
}

func (m *model) step(id int, step, node string) {
	e := history.Evidence{Fault: id, Kind: "partition", Step: step, Time: m.now, Nodes: []string{node}, Proven: true, Effects: []history.Effect{history.EffectCut}}
	for _, other := range m.nodes() {
		if other != node {
			e.Links = append(e.Links, [2]string{node, other}, [2]string{other, node})
		}
	}
	m.run.Evidence = append(m.run.Evidence, e)
	m.tracker.Evidence(e)
}

// isolate cuts off a node until the tracker awaits nothing more, and returns how long that took.
func (m *model) isolate(id int, node string) time.Duration {
	began := m.now
	m.cut, m.stalled = node, m.design == evicting || m.design != leaderless && slices.Contains(m.leaders, node)
	m.step(id, history.StepInject, node)
	for m.pass(200 * time.Millisecond); m.tracker.Awaits(id) && m.now-began <= Patience; m.pass(tick) {
		if m.stalled && m.design != fixed && m.now-began >= m.takeover {
			m.replace(node)
		}
	}
	waited := m.now - began
	m.step(id, history.StepHeal, node)
	m.cut, m.stalled = "", false
	m.want.Rejoins++
	m.pass(time.Second)
	return waited
}

func (m *model) replace(node string) {
	if m.stalled = false; m.design == evicting {
		m.want.Evictions++
		return
	}
	m.want.Failovers++
	m.term++
	successor := m.nodes()[(slices.Index(m.nodes(), node)+2)%len(m.nodes())]
	m.leaders[slices.Index(m.leaders, node)] = successor
}

// Each design is cut off as a soak would do it: at its leader, or where the tracker aims.
func TestGeneratedRuns(t *testing.T) {
	writers := [designs]Writers{OneWriter, ShardWriters, AllWriters, OneWriter, AllWriters, AllWriters, OneWriter}
	for seed := range uint64(10 * designs) {
		m := newModel(design(seed)%designs, rand.New(rand.NewPCG(seed, 0)))
		m.pass(time.Second)
		for id := 1; id <= len(m.nodes()); id++ {
			node := m.tracker.Aim()
			if hasLeader := m.design == elected || m.design == sharded || m.design == fixed; hasLeader != (node == "") {
				t.Fatalf("seed %d: design %d is aimed at %q", seed, m.design, node)
			} else if hasLeader {
				node = m.leaders[0]
			}
			before := m.want
			waited := m.isolate(id, node)
			if needed := m.want.Failovers+m.want.Evictions > before.Failovers+before.Evictions; needed != (waited >= m.takeover) && m.design != fixed {
				t.Errorf("seed %d: design %d takes %s, and a fault on %s waited for %s", seed, m.design, m.takeover, node, waited)
			}
		}
		got := Of(&m.run)
		if live := m.tracker.Summary(); got != live {
			t.Errorf("seed %d: the records show %+v, but the run showed %+v", seed, got, live)
		}
		if got.Failovers != m.want.Failovers || got.Evictions != m.want.Evictions || got.Rejoins != m.want.Rejoins || got.Writers != writers[m.design] {
			t.Errorf("seed %d: design %d has %+v, want %+v and the writers %q", seed, m.design, got, m.want, writers[m.design])
		}
		lacks := m.design == leaderless || m.design == fixed
		if got.NeedsNoLeader() != (m.design == leaderless) || got.FailedOver() == lacks || (TriesOf(&m.run).Worked > 0) == (m.design == fixed) {
			t.Errorf("seed %d: design %d has %+v", seed, m.design, got)
		}
		if late := got.Takeover() - m.takeover; !lacks && (late < 0 || late > 250*time.Millisecond) {
			t.Errorf("seed %d: design %d takes %s, but %s was measured", seed, m.design, m.takeover, got.Takeover())
		}
	}
}

func TestFollowersThatWereCutOffAreNoEvidenceOfAFailover(t *testing.T) {
	for _, d := range []design{elected, hidden} {
		m := newModel(d, rand.New(rand.NewPCG(1, 0)))
		m.pass(time.Second)
		for i, node := range m.nodes() {
			if node != m.leaders[0] {
				m.isolate(i+1, node)
			}
		}
		if s := Of(&m.run); s.FailedOver() || s.NeedsNoLeader() {
			t.Errorf("design %d has %+v", d, s)
		}
	}
}

// script is a short run of three nodes, written out by hand.
type script struct {
	history.Run
	now time.Duration
}

func newScript() *script {
	s := &script{Run: history.Run{Test: history.Test{Nodes: 3}}}
	s.leads("n1", 1)
	return s
}

func (s *script) later() time.Duration { s.now += 100 * time.Millisecond; return s.now }

func (s *script) view(v history.View) { v.Time = s.later(); s.Views = append(s.Views, v) }

func (s *script) leads(node string, term uint64, others ...string) {
	if others == nil {
		others = slices.DeleteFunc(Replicas(s.Test), func(other string) bool { return other == node })
	}
	s.view(history.View{Node: node, State: leader, Leader: node, Term: term})
	for _, other := range others {
		s.view(history.View{Node: other, State: "follower", Leader: node, Term: term})
	}
}

func (s *script) fault(id int, kind, step string, nodes ...string) {
	s.Evidence = append(s.Evidence, history.Evidence{Fault: id, Kind: kind, Step: step, Time: s.later(), Nodes: nodes, Proven: true})
}

func (s *script) op(node, f, value string) {
	op := history.Op{Time: s.later(), Process: len(s.History), Type: history.Invoke, F: f, Node: node, Value: json.RawMessage(value)}
	s.History = append(s.History, op)
	op.Time, op.Type = s.now+time.Millisecond, history.OK
	s.History = append(s.History, op)
}

func TestEvents(t *testing.T) {
	const inject, heal = history.StepInject, history.StepHeal
	for name, test := range map[string]struct {
		do   func(s *script)
		want Events
	}{
		"a leader that is elected again": {func(s *script) {
			s.fault(1, "kill", inject, "n1")
			s.fault(1, "kill", heal, "n1")
			s.view(history.View{Node: "n1", State: "follower", Term: 1})
			s.leads("n1", 2)
		}, Events{Rejoins: 1}},
		"a transfer": {func(s *script) {
			s.fault(1, "transfer", inject, "n1")
			s.leads("n2", 2)
		}, Events{}},
		"a paused leader that still serves": {func(s *script) {
			s.fault(1, "pause", inject, "n1")
			s.leads("n2", 2, "n3")
			s.fault(1, "pause", heal, "n1")
			s.view(history.View{Node: "n1", State: leader, Leader: "n1", Term: 1})
			s.op("n1", "read", "null")
			s.leads("n2", 2)
			s.op("n1", "read", "null")
		}, Events{Failovers: 1, Deposed: 1, Rejoins: 1}},
		"a killed leader gets no requests": {func(s *script) {
			s.fault(1, "kill", inject, "n1")
			s.leads("n2", 2, "n3")
			s.op("n1", "read", "null")
		}, Events{Failovers: 1}},
		"the leader of another role": {func(s *script) {
			s.view(history.View{Node: "n3", State: leader, Term: 5, Internal: true})
		}, Events{}},
		"faults that together stop all nodes": {func(s *script) {
			s.fault(1, "kill", inject, "n2", "n3")
			s.fault(2, "power", inject, "n1")
			s.fault(3, "membership", inject, "n2")
		}, Events{FullRestarts: 1, MemberChanges: 1}},
		"a node that has missed only reads": {func(s *script) {
			s.fault(1, "pause", inject, "n3")
			s.op("n1", "txn", `[["r",1,null]]`)
			s.fault(1, "pause", heal, "n3")
			s.op("n3", "read", "null")
		}, Events{Rejoins: 1}},
		"a node that stays behind": {func(s *script) {
			s.fault(1, "pause", inject, "n3")
			s.op("n1", "txn", `[["append",1,2]]`)
			s.view(history.View{Node: "n1", State: leader, Term: 1, Applied: 9})
			s.fault(1, "pause", heal, "n3")
			s.view(history.View{Node: "n3", State: "follower", Applied: 8})
			s.op("n3", "read", "null")
		}, Events{Rejoins: 1}},
		"a node that catches up": {func(s *script) {
			s.fault(1, "pause", inject, "n3")
			s.op("n1", "txn", `[["append",1,2]]`)
			s.view(history.View{Node: "n1", State: leader, Term: 1, Applied: 9})
			s.fault(1, "pause", heal, "n3")
			s.view(history.View{Node: "n3", State: "follower", Applied: 9})
		}, Events{Rejoins: 1, CatchUps: 1}},
	} {
		s := newScript()
		if test.do(s); Of(&s.Run).Events != test.want {
			t.Errorf("%s: got %+v, want %+v", name, Of(&s.Run).Events, test.want)
		}
	}
}

func TestASnapshotCountsOnlyAfterItsNodeHasReturned(t *testing.T) {
	const before = "installed remote snapshot\n"
	for after, want := range map[string]int{"applying snapshot at index 9\n": 2, "saved a snapshot\n": 0} {
		s := newScript()
		s.Dir = t.TempDir()
		if err := os.Mkdir(filepath.Join(s.Dir, history.NodesDir), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(s.Dir, history.NodesDir, "n3.log"), []byte(before+after), 0o644); err != nil {
			t.Fatal(err)
		}
		s.view(history.View{Node: "n3", State: "follower", Logged: int64(len(before))})
		s.fault(1, "pause", history.StepInject, "n3")
		s.op("n1", "write", "1")
		s.op("n1", "write", "2")
		s.fault(1, "pause", history.StepHeal, "n3")
		if got := Of(&s.Run); got.SnapshotAfter != want || got.Snapshots != want/2 {
			t.Errorf("after %q: got %+v", after, got)
		}
	}
}

func TestServersThatAllLeadAreNoShards(t *testing.T) {
	for third, want := range map[string]bool{leader: false, "follower": true} {
		tracker := NewTracker(history.Test{Nodes: 4, Roles: []string{"back", "front", "front", "front"}})
		for i, state := range []string{history.Up, leader, leader, third} {
			tracker.View(history.View{Node: fmt.Sprint("n", i+1), State: state, Internal: i == 0})
		}
		if s := tracker.Summary(); s.HasLeader != want || (s.Writers == ShardWriters) != want {
			t.Errorf("with a %s: got %+v", third, s.Profile)
		}
	}
}
