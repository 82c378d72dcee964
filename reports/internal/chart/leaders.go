// Package chart reduces a run to the series that reports plot: throughput and latency, node
// metrics, clocks, and who led. The size of each is bounded, however long the run was.
package chart

import (
	"cmp"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/prose"
	"rift/reports/internal/fault"
)

// lane is what one node reported about itself over time.
type lane struct {
	Node  string `json:"node"`
	Spans []span `json:"spans"`
}

// span is a time during which a node's state, term and leader stayed the same. Times are
// nanoseconds since the run's start.
type span struct {
	From  int64  `json:"from"`
	To    int64  `json:"to"`
	State string `json:"state"`
	Term  uint64 `json:"term"`
	Leads string `json:"leads"` // the leader according to the node
}

// lanes joins the views of each node into spans. A span lasts until the node's next view, the
// last one until the last view of any node.
func lanes(views []history.View) []lane {
	byNode := make(map[string][]history.View)
	var end int64
	for _, v := range views {
		byNode[v.Node] = append(byNode[v.Node], v)
		end = max(end, int64(v.Time))
	}
	all := []lane{}
	for _, node := range slices.SortedFunc(maps.Keys(byNode), compareNames) {
		list := byNode[node]
		sort.SliceStable(list, func(i, j int) bool { return list[i].Time < list[j].Time })
		all = append(all, lane{node, spans(list, end)})
	}
	return all
}

func spans(views []history.View, end int64) []span {
	var list []span
	for _, v := range views {
		at := int64(v.Time)
		if n := len(list); n > 0 {
			last := &list[n-1]
			last.To = at
			if last.State == v.State && (last.Term == v.Term && last.Leads == v.Leader || v.State == history.Unreachable) {
				continue
			}
		}
		list = append(list, span{at, at, v.State, v.Term, v.Leader})
	}
	list[len(list)-1].To = end
	return list
}

// Leadership is a period in which a node claimed to be the leader.
type Leadership struct {
	Node string
	span
}

// Start formats the start of the period.
func (r Leadership) Start() string { return prose.Seconds(time.Duration(r.From)) }

// End formats the end of the period.
func (r Leadership) End() string { return prose.Seconds(time.Duration(r.To)) }

// leaderships returns the periods in which nodes claimed to be the leader, in time order.
func leaderships(all []lane) []Leadership {
	var list []Leadership
	for _, s := range all {
		for _, sp := range s.Spans {
			if sp.State == "leader" {
				list = append(list, Leadership{s.Node, sp})
			}
		}
	}
	sort.SliceStable(list, func(i, j int) bool { return list[i].From < list[j].From })
	return list
}

// Leaderships returns the periods in which client-facing nodes claimed to be the leader.
func Leaderships(run *history.Run) []Leadership { return leaderships(lanes(clientFacing(run.Views))) }

// compareNames orders the names of nodes, with n2 before n10.
func compareNames(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) }

// Roles is the run as the nodes saw it: who led, who was a member, and which nodes could reach each
// other.
type Roles struct {
	Nodes []lane `json:"nodes"`
	// the members of the cluster according to its leaders; empty if they never changed
	Members []Period    `json:"members"`
	Cuts    []fault.Cut `json:"cuts"`
	Rivals  []Period    `json:"rivals"` // times in which several nodes claimed to lead
}

// NewRoles returns the roles of a run's nodes.
func NewRoles(run *history.Run) Roles {
	views := clientFacing(run.Views)
	b := Roles{Nodes: lanes(run.Views), Members: members(views), Cuts: fault.Cuts(run)}
	b.Rivals = splitBrain(lanes(views))
	return b
}

// members returns the configurations of the cluster in order, as leaders reported them. It returns
// an empty list if there was only one.
func members(views []history.View) []Period {
	list := []Period{}
	var term uint64
	var end int64
	for _, v := range views {
		end = max(end, int64(v.Time))
		if v.State != "leader" || len(v.Voters) == 0 || v.Term < term {
			continue
		}
		term = v.Term
		name := strings.Join(slices.SortedFunc(slices.Values(v.Voters), compareNames), " ")
		if n := len(list); n > 0 {
			if list[n-1].Name == name {
				continue
			}
			list[n-1].To = int64(v.Time)
		}
		list = append(list, Period{Name: name, From: int64(v.Time)})
	}
	if len(list) < 2 {
		return []Period{}
	}
	list[len(list)-1].To = end
	return list
}

// splitBrain returns the periods in which two nodes claimed to be the leader, named after the
// nodes.
func splitBrain(all []lane) []Period {
	list := []Period{}
	reigns := leaderships(all)
	for i, a := range reigns {
		for _, b := range reigns[i+1:] {
			if from, to := max(a.From, b.From), min(a.To, b.To); a.Node != b.Node && from < to {
				list = append(list, Period{Name: a.Node + " and " + b.Node, From: from, To: to})
			}
		}
	}
	return list
}

// Period is a named part of the run.
type Period struct {
	Name string `json:"name"`
	From int64  `json:"from"`
	To   int64  `json:"to"`
}

// clientFacing returns the views of the nodes that clients talk to. Which node leads the others
// does not matter to clients.
func clientFacing(views []history.View) []history.View {
	return slices.DeleteFunc(slices.Clone(views), func(v history.View) bool { return v.Internal })
}
