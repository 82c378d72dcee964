package reports

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"rift/harness/history"
)

// lately is how long after a fault or an election a node's answers may still suffer from it.
const lately = 2 * time.Second

// scene is what is known of the nodes during a run: their faults, and their own accounts.
type scene struct {
	faults   []fault
	cuts     []cut
	views    map[string][]history.View // of each node, in order of time
	nodes    []string
	known    bool                 // whether the run has recorded its faults
	fresh    map[string]freshness // by node; nil unless the run has broken registers
	passedOn map[int]bool         // acknowledged writes that another node showed, by index
}

func newScene(run *history.Run, list []fault) *scene {
	s := &scene{cuts: cuts(run), views: make(map[string][]history.View), known: run.Test.System != ""}
	for _, f := range list {
		if f.State == faultProven || f.State == faultUnclear {
			s.faults = append(s.faults, f)
		}
	}
	for _, v := range served(run.Views) {
		s.views[v.Node] = append(s.views[v.Node], v)
	}
	for node, list := range s.views {
		slices.SortStableFunc(list, func(a, b history.View) int { return cmp.Compare(a.Time, b.Time) })
		s.nodes = append(s.nodes, node)
	}
	slices.Sort(s.nodes)
	return s
}

// around returns a node's last view up to a time, and its first one after it. Either may be empty.
func (s *scene) around(node string, at time.Duration) (before, after history.View) {
	list := s.views[node]
	next := sort.Search(len(list), func(i int) bool { return list[i].Time > at })
	if next > 0 {
		before = list[next-1]
	}
	if next < len(list) {
		after = list[next]
	}
	return before, after
}

// leads reports whether a node said before and after a time that it leads, in the same term.
func (s *scene) leads(node string, at time.Duration) (term uint64, ok bool) {
	before, after := s.around(node, at)
	return before.Term, before.State == "leader" && after.State == "leader" && before.Term == after.Term
}

// role says what a node was by its own account: "led in term 3", "followed n2". It is empty if
// that is not known, or the node was about to follow another leader.
func (s *scene) role(node string, at time.Duration) string {
	before, after := s.around(node, at)
	if before.State == "" && !slices.ContainsFunc(s.faults, func(f fault) bool { return f.Start <= after.Time }) {
		before = after // not asked yet, and no fault came in between
	}
	switch {
	case before.State == "leader" && changes(before, after):
		return "was last seen leading"
	case before.State == "" || changes(before, after):
		return ""
	case before.State == "leader" && before.Term > 0:
		return fmt.Sprintf("led in term %d", before.Term)
	case before.State == "leader":
		return "led"
	case before.State == "follower" && before.Leader != "":
		return "followed " + before.Leader
	case before.State == "follower" || before.State == "candidate":
		return "knew no leader"
	}
	return ""
}

// changes reports whether a node has another role or leader in the second view.
func changes(before, after history.View) bool {
	return votes(after) && (before.State != after.State || before.Leader != after.Leader)
}

// votes reports whether a node took part in its cluster.
func votes(v history.View) bool {
	return v.State == "leader" || v.State == "follower" || v.State == "candidate"
}

// trouble is something that may explain a node's wrong answer.
type trouble struct {
	Name string // for groups: "Cut-off node"
	Told string // goes on after the node's name: "was cut off from n2 and n3"
}

// look finds a trouble of a node between two times, or nil.
type look func(node string, from, to time.Duration) *trouble

// troubles returns all that was wrong with a node while it answered. What explains most comes
// first.
func (s *scene) troubles(node string, from, to time.Duration) []trouble {
	var list []trouble
	for _, find := range []look{s.paused, s.cutOff, s.replaced, s.restarted, s.elected} {
		if t := find(node, from, to); t != nil {
			list = append(list, *t)
		}
	}
	return append(list, s.others(node, from, to)...)
}

// Kinds of fault, by what they do to a node's processes.
var (
	pauses   = []string{"pause", "freeze"}
	kills    = []string{"kill", "crash-loop", "kill-snapshot", "power", "wipe", "leader-kill"}
	restarts = append([]string{"restart", "upgrade"}, kills...)     // the node starts again
	absences = append([]string{"kill", "power", "wipe"}, pauses...) // no node that was hit runs meanwhile
)

// damages are the kinds of fault that change what a node has stored.
var damages = []string{"bit-flip", "truncate"}

// hit returns the last fault of some kinds that was on a node between two times.
func (s *scene) hit(node string, kinds []string, from, to time.Duration) *fault {
	for i := range slices.Backward(s.faults) {
		if f := &s.faults[i]; slices.Contains(kinds, f.Kind) && slices.Contains(f.Nodes, node) && f.Start <= to && f.End >= from {
			return f
		}
	}
	return nil
}

func (s *scene) paused(node string, from, to time.Duration) *trouble {
	f := s.hit(node, pauses, from-lately, to)
	if f == nil {
		return nil
	}
	text := fmt.Sprintf("stood still from %s to %s", moment(f.Start), moment(f.End))
	last, next := s.around(node, f.Start)
	if votes(next) && next.Time < (f.Start+f.End)/2 {
		last = next // it still answered while it was being stopped
	}
	if last.State == "leader" && s.role(node, to) == "" {
		text += " (it had led until then)"
	}
	return &trouble{"Node just woken from a pause", text}
}

func (s *scene) restarted(node string, from, to time.Duration) *trouble {
	f := s.hit(node, restarts, from-lately, to)
	if f == nil || f.Start > from {
		return nil
	}
	return &trouble{"Node just restarted", fmt.Sprintf("was restarted lately (%s, %s to %s)", f.Kind, moment(f.Start), moment(f.End))}
}

// peersCut returns from which peers a node was cut off at some time, and since when.
func (s *scene) peersCut(node string, from, to time.Duration) (peers []string, since time.Duration) {
	since = to
	for _, c := range s.cuts {
		if c.Node != node || time.Duration(c.From) > to || time.Duration(c.To) < from {
			continue
		}
		since = min(since, time.Duration(c.From))
		for _, p := range c.Peers {
			if !slices.Contains(peers, p) && (len(s.nodes) == 0 || slices.Contains(s.nodes, p)) {
				peers = append(peers, p)
			}
		}
	}
	return peers, since
}

// cutOff reports whether a node could not reach a majority, or its leader.
func (s *scene) cutOff(node string, from, to time.Duration) *trouble {
	if t := s.withoutQuorum(node, from, to); t != nil {
		return t
	}
	peers, since := s.peersCut(node, from, to)
	if before, _ := s.around(node, from); slices.Contains(peers, before.Leader) {
		return &trouble{"Node cut off from its leader", fmt.Sprintf("was cut off from %s since %s", strings.Join(peers, ", "), moment(since))}
	}
	return nil
}

// withoutQuorum reports whether a node could not reach a majority, since links were cut or other
// nodes were down.
func (s *scene) withoutQuorum(node string, from, to time.Duration) *trouble {
	if len(s.nodes) == 0 {
		return nil
	}
	peers, since := s.peersCut(node, from, to)
	if len(s.nodes)-len(peers) <= len(s.nodes)/2 {
		return &trouble{"Cut-off node", fmt.Sprintf("was cut off from %s since %s", strings.Join(peers, ", "), moment(since))}
	}
	var down []string
	for _, other := range s.nodes {
		f := s.hit(other, absences, from, to)
		if other != node && f != nil && f.Start <= from && f.End >= to && !slices.Contains(peers, other) {
			down = append(down, other)
		}
	}
	if len(s.nodes)-len(peers)-len(down) <= len(s.nodes)/2 {
		return &trouble{"Node without a quorum", fmt.Sprintf("was without a quorum, since %s did not run", strings.Join(down, ", "))}
	}
	return nil
}

// replaced reports whether a node still led by its own account while another one led in a later
// term.
func (s *scene) replaced(node string, _, to time.Duration) *trouble {
	term, ok := s.leads(node, to)
	if !ok {
		return nil
	}
	for _, other := range s.nodes {
		if v, _ := s.around(other, to); v.State == "leader" && v.Term > term {
			return &trouble{"Leader that had been replaced", fmt.Sprintf("had been replaced by %s, leader in term %d", other, v.Term)}
		}
	}
	return nil
}

// elected reports whether a node had just become the leader, after another one.
func (s *scene) elected(node string, from, to time.Duration) *trouble {
	if _, ok := s.leads(node, to); !ok {
		return nil
	}
	list := s.views[node]
	i := sort.Search(len(list), func(i int) bool { return list[i].Time > to }) - 1
	for i > 0 && list[i-1].State == "leader" {
		i--
	}
	if i == 0 || list[i].Time < from-lately || !slices.ContainsFunc(s.nodes, func(n string) bool {
		v, _ := s.around(n, list[i-1].Time)
		return v.Leader != "" && v.Leader != node
	}) {
		return nil
	}
	return &trouble{"New leader", fmt.Sprintf("had just been elected, by %s", moment(list[i].Time))}
}

// maxEffect is the max length of what a story says about the effect of a fault.
const maxEffect = 80

// others returns the other faults on a node.
func (s *scene) others(node string, from, to time.Duration) (list []trouble) {
	for _, f := range s.faults {
		if slices.Contains(pauses, f.Kind) || slices.Contains(restarts, f.Kind) || f.Kind == "partition" || f.Kind == "transfer" {
			continue
		}
		if slices.Contains(f.Nodes, node) && f.Start <= to && f.End >= from {
			text := fmt.Sprintf("was under the %s fault since %s", f.Kind, moment(f.Start))
			if f.Effect != "" {
				text += " (" + clip(f.Effect, maxEffect) + ")"
			}
			list = append(list, trouble{"Node with the fault " + f.Kind, text})
		}
	}
	return list
}

// moment formats a time of the run, to the millisecond.
func moment(at time.Duration) string { return fmt.Sprintf("%.3f s", at.Seconds()) }
