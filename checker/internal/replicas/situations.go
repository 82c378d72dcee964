package replicas

import (
	"math"
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
)

// A situation is a state of affairs in which stores are known to fail. A search that never reached
// it has not tested it. Stored search results refer to situations by name.
type situation struct {
	name string
	met  func(w *runEvents) int // how often
}

// situations lists all situations, in the order in which they are reported.
var situations = []situation{
	{"two candidates at once", func(w *runEvents) int { return w.overlaps("Candidate") }},
	{"two leaders at once", func(w *runEvents) int { return w.overlaps("Leader") }},
	{"deposed leader got a request", (*runEvents).askedDeposed},
	{"leader killed", func(w *runEvents) int { return len(w.hit(w.isLeader, history.EffectKill)) }},
	{"leader paused", func(w *runEvents) int { return len(w.hit(w.isLeader, history.EffectPause)) }},
	{"node killed during snapshot", func(w *runEvents) int { return len(w.hit(w.writesSnapshot, history.EffectKill)) }},
	{"leader killed during snapshot", func(w *runEvents) int {
		both := func(node string, at time.Duration) bool { return w.isLeader(node, at) && w.writesSnapshot(node, at) }
		return len(w.hit(both, history.EffectKill))
	}},
	{"election during partition", func(w *runEvents) int {
		return w.count(func(t timed) bool { return t.Role == "Candidate" && w.partitioned(t.at) })
	}},
	{"config change during partition", func(w *runEvents) int {
		return w.count(func(t timed) bool { return t.Members && w.partitioned(t.at) })
	}},
	{"crash with unsynced writes", (*runEvents).unsynced},
	{"torn tail recovered", func(w *runEvents) int { return w.count(func(t timed) bool { return t.Event == "torn" }) }},
	{"snapshot taken", func(w *runEvents) int { return w.count(func(t timed) bool { return t.Event == "snapshot-end" }) }},
	{"snapshot restored at start", func(w *runEvents) int {
		return w.count(func(t timed) bool { return t.Event == "restore" && t.first })
	}},
	{"snapshot installed", func(w *runEvents) int {
		return w.count(func(t timed) bool { return t.Event == "restore" && !t.first })
	}},
	{"follower applied before its leader", (*runEvents).overtaken},
	{"leadership transferred", func(w *runEvents) int { return w.count(func(t timed) bool { return t.Event == "transfer" }) }},
}

// Situations returns the names of all situations that Met detects.
func Situations() []string {
	return lists.Map(situations, func(s situation) string { return s.name })
}

// Met returns how often a run reached each situation, omitting those it never reached. Transitions
// carry the nodes' wall-clock times, and the earliest is taken as the start of the run, so clock
// faults make the result inexact.
func Met(r *history.Run, trace []Transition) map[string]int {
	w := newRunEvents(r, trace)
	met := make(map[string]int)
	for _, s := range situations {
		if n := s.met(w); n > 0 {
			met[s.name] = n
		}
	}
	return met
}

// timed is a transition with its time in the run.
type timed struct {
	Transition
	at    time.Duration
	first bool // it precedes the node's first role since its start
}

// role is an interval in which a node had a role.
type role struct {
	node, name string
	term       uint64
	from, to   time.Duration
}

// runEvents indexes a run's events for the situations' queries.
type runEvents struct {
	run         *history.Run
	transitions []timed // those of each node in their order
	roles       []role
	partitions  []window
}

type window struct{ from, to time.Duration }

func (w window) holds(at time.Duration) bool { return w.from <= at && at < w.to }

const forever = time.Duration(math.MaxInt64)

func newRunEvents(r *history.Run, trace []Transition) *runEvents {
	w := &runEvents{run: r}
	if len(trace) == 0 {
		return w
	}
	start := slices.MinFunc(trace, func(a, b Transition) int { return a.At.Compare(b.At) }).At
	acts := make(map[string]bool) // whether a node has had a role since its start
	for _, t := range trace {
		if t.Event == "start" || t.Event == "role" {
			acts[t.Node] = t.Event == "role"
		}
		w.transitions = append(w.transitions, timed{Transition: t, at: t.At.Sub(start), first: !acts[t.Node]})
	}
	w.findRoles()
	for _, e := range r.Evidence {
		if e.Has(history.EffectCut) && e.Step == history.StepInject && !e.Skipped {
			w.partitions = append(w.partitions, window{e.Time + e.Took, w.healed(e.Fault)})
		}
	}
	return w
}

// findRoles computes each node's roles over time. A role ends with the next one, with a restart, or
// when the node is killed.
func (w *runEvents) findRoles() {
	current := make(map[string]int) // node -> the index of its last role
	end := func(node string, at time.Duration) {
		if i, ok := current[node]; ok {
			w.roles[i].to = min(w.roles[i].to, max(at, w.roles[i].from))
			delete(current, node)
		}
	}
	for _, t := range w.transitions {
		switch t.Event {
		case "start":
			end(t.Node, t.at)
		case "role":
			end(t.Node, t.at)
			current[t.Node] = len(w.roles)
			w.roles = append(w.roles, role{node: t.Node, name: t.Role, term: t.Term, from: t.at, to: forever})
		}
	}
	for i, r := range w.roles {
		for _, e := range w.run.Evidence {
			killed := e.Has(history.EffectKill) && e.Step == history.StepInject && slices.Contains(e.Nodes, r.node)
			if killed && e.Time >= r.from {
				w.roles[i].to = min(w.roles[i].to, e.Time+e.Took)
			}
		}
	}
}

// healed returns when a fault was healed.
func (w *runEvents) healed(fault int) time.Duration {
	for _, e := range w.run.Evidence {
		if e.Fault == fault && e.Step == history.StepHeal {
			return e.Time
		}
	}
	return forever
}

func (w *runEvents) count(is func(timed) bool) int {
	return lists.Count(w.transitions, is)
}

// overlaps counts the times when a node took on a role while another had it.
func (w *runEvents) overlaps(name string) (n int) {
	for _, r := range w.roles {
		if r.name == name && slices.ContainsFunc(w.roles, func(o role) bool {
			return o.name == name && o.node != r.node && o.from <= r.from && r.from < o.to &&
				w.run.Test.Group(o.node) == w.run.Test.Group(r.node)
		}) {
			n++
		}
	}
	return n
}

// askedDeposed counts the requests to a node that claimed to be leader while another led a later
// term.
func (w *runEvents) askedDeposed() (n int) {
	var deposed []role
	for _, r := range w.roles {
		for _, o := range w.roles {
			if r.name == "Leader" && o.name == "Leader" && o.term > r.term && o.from < r.to {
				deposed = append(deposed, role{node: r.node, from: o.from, to: r.to})
			}
		}
	}
	for _, op := range w.run.History {
		if op.Process >= 0 && op.Type == history.Invoke && slices.ContainsFunc(deposed, func(d role) bool {
			return d.node == op.Node && d.from <= op.Time && op.Time < d.to
		}) {
			n++
		}
	}
	return n
}

// overtaken counts the entries that a leader applied later than one of its followers.
func (w *runEvents) overtaken() (n int) {
	type entry struct {
		group string
		index uint64
	}
	first := make(map[entry]time.Duration)
	for _, t := range w.transitions {
		if e := (entry{w.run.Test.Group(t.Node), t.Index}); t.Event == "apply" && (first[e] == 0 || t.at < first[e]) {
			first[e] = t.at
		}
	}
	return w.count(func(t timed) bool {
		earliest := first[entry{w.run.Test.Group(t.Node), t.Index}]
		return t.Event == "apply" && earliest < t.at && w.isLeader(t.Node, earliest) && w.isLeader(t.Node, t.at)
	})
}

// hit returns the nodes that faults with the effect hit while the condition held.
func (w *runEvents) hit(holds func(node string, at time.Duration) bool, effect history.Effect) (nodes []string) {
	for _, e := range w.run.Evidence {
		if e.Step != history.StepInject || e.Skipped || !e.Has(effect) {
			continue
		}
		for _, node := range e.Nodes {
			if holds(node, e.Time+e.Took) {
				nodes = append(nodes, node)
			}
		}
	}
	return nodes
}

// isLeader reports whether a node claimed to be leader at a time, including its last instant.
func (w *runEvents) isLeader(node string, at time.Duration) bool {
	return slices.ContainsFunc(w.roles, func(r role) bool { return r.node == node && r.name == "Leader" && r.from <= at && at <= r.to })
}

// writesSnapshot reports whether a node was writing a snapshot at a time.
func (w *runEvents) writesSnapshot(node string, at time.Duration) (writes bool) {
	for _, t := range w.transitions {
		if t.Node != node || t.at > at {
			continue
		}
		switch t.Event {
		case "snapshot":
			writes = true
		case "snapshot-end", "start":
			writes = false
		}
	}
	return writes
}

func (w *runEvents) partitioned(at time.Duration) bool {
	return slices.ContainsFunc(w.partitions, func(p window) bool { return p.holds(at) })
}

// unsynced counts the power failures that lost data.
func (w *runEvents) unsynced() int {
	return lists.Count(w.run.Evidence, func(e history.Evidence) bool {
		return e.Kind == "power" && e.Step == history.StepInject && e.Measures["lost_bytes"] > 0
	})
}
