// Package provoke writes the plans that make a store do one kind of work again and again, and hit
// it at a different point each time:
//
//	for _, w := range store.Works() {
//		for _, h := range store.Hits() {
//			plan := provoke.Plan{Store: store, Work: w, Hit: h, Known: known}
//			faults, length := plan.Generate(r, 10*time.Second)
//		}
//	}
//
// It knows no particular store. [Knowledge] has what earlier runs have shown about this one.
package provoke

import (
	"slices"
	"time"

	"rift/harness/history"
	"rift/internal/base/lists"
	"rift/internal/history/faultclass"
	"rift/nemesis"
)

// A Store describes what a plan may do to a cluster.
type Store struct {
	Nodes       int
	Kinds       []nemesis.Kind
	CanAim      func(kind, target string) bool
	Refused     []string // the admin operations that must do nothing
	HasRoles    bool     // its nodes are not all alike
	HasDisk     bool     // faults can wait for file calls
	SeesCode    bool     // faults can wait for rare code
	KeepsQuorum bool
	FailsOver   bool
}

// kind returns the first kind of fault that is a built-in one, or a copy of it.
func (s Store) kind(base string) nemesis.Kind {
	return lists.First(s.Kinds, func(k nemesis.Kind) bool { return k.Base == base })
}

// The built-in kinds of fault whose targets and arguments the plans use.
const (
	kill, power, pause, cut  = "kill", "power", "pause", "partition"
	slowDisk, failingDisk    = "disk-slow", "disk-error"
	holdThread, holdMessages = "hold-thread", "hold-traffic"
	changeMembers            = "membership"
	closeConnections         = "close-connections"
)

// An Activity is a sort of [Work].
type Activity int

// The activities.
const (
	Serving    Activity = iota // the clients' requests, and what the store does by itself
	Admin                      // an operation of the system file
	Restart                    // the recovery of one node, or of all
	Failover                   // the election of a leader
	CatchUp                    // the return of a node that has missed many writes
	Membership                 // a change of members
	Stall                      // a leader's wait for its disk, during which its timers run and another may take over
	Cancel                     // the end of requests whose clients have hung up
)

// A Work is something that a store can be made to do.
type Work struct {
	Name     string
	Activity Activity
	// The kinds of fault that provoke it, of which a run uses one, and their target. An empty
	// target means any one node.
	kinds  []nemesis.Kind
	target string
}

// Requests is the work that every store has.
var Requests = Work{Name: "requests", Activity: Serving}

// NeedsPeers reports whether the work takes a cluster.
func (w Work) NeedsPeers() bool { return w.Activity >= Failover || w.target == nemesis.All }

// Target returns the target of the faults that provoke the work, or "" if that varies.
func (w Work) Target() string { return w.target }

// followsHeal reports whether the work begins only when the fault that provokes it is healed.
func (w Work) followsHeal() bool { return w.Activity == Restart || w.Activity == CatchUp }

// Works returns all that the store can be made to do. The work that one node can show comes first,
// since its runs are the cheapest.
func (s Store) Works() []Work {
	all := []Work{Requests}
	add := func(possible bool, w Work, kinds ...nemesis.Kind) {
		if w.kinds = lists.Filter(kinds, func(k nemesis.Kind) bool { return k.Name != "" }); possible && len(w.kinds) > 0 {
			all = append(all, w)
		}
	}
	for _, k := range s.Kinds {
		add(slices.Contains(k.Effects, history.EffectAdmin) && !slices.Contains(s.Refused, k.Name), Work{Name: "admin " + k.Name, Activity: Admin}, k)
	}
	replicated := s.Nodes > nemesis.SmallCluster
	add(replicated, Work{Name: "catch-up", Activity: CatchUp}, s.kind(cut), s.kind(kill), s.kind(pause))
	add(true, Work{Name: "recovery", Activity: Restart}, s.kind(kill), s.kind(power))
	add(replicated && s.FailsOver, Work{Name: "failover", Activity: Failover}, s.kind(cut), s.kind(pause), s.kind(kill))
	add(s.Nodes > 1 && !s.KeepsQuorum, Work{Name: "recovery of all nodes", Activity: Restart, target: nemesis.All}, s.kind(kill), s.kind(power))
	add(replicated, Work{Name: "member changes", Activity: Membership}, s.kind(changeMembers))
	add(replicated && s.FailsOver, Work{Name: "stalled leader", Activity: Stall}, s.kind(slowDisk))
	if reset := s.kind(closeConnections); reset.Name != "" && s.CanAim(reset.Name, nemesis.Clients) {
		add(s.Nodes > 1, Work{Name: "abandoned requests", Activity: Cancel, target: nemesis.Clients}, reset)
	}
	return all
}

// Allows reports whether the store has some work and a hit, which may be those of a larger one.
func (s Store) Allows(w Work, h Hit) bool {
	same := func(own Work) bool { return own.Name == w.Name && len(own.kinds) == len(w.kinds) }
	return s.Nodes > 0 && slices.ContainsFunc(s.Works(), same) && (w.target == "" || s.CanAim(w.kinds[0].Name, w.target)) &&
		(h.Name == "" || slices.ContainsFunc(s.Hits(), func(own Hit) bool { return own.Name == h.Name }))
}

// Forms returns the ways to provoke a work that differ so much that each needs a run.
func (s Store) Forms(w Work) (forms []Work) {
	if w.Activity != Membership {
		return []Work{w}
	}
	for _, target := range s.targetsOf(w.kinds[0]) {
		w.target = target
		forms = append(forms, w)
	}
	return forms
}

func (s Store) targetsOf(k nemesis.Kind) []string {
	return lists.Filter(k.Targets, func(target string) bool { return s.CanAim(k.Name, target) })
}

// A Hit is a way to disturb some work. The zero value leaves it alone.
type Hit struct {
	Name   string
	kind   nemesis.Kind
	at     event
	args   map[string]string
	length span
}

// An event is a sort of point at which a fault can hit.
type event int

const (
	anyEvent     event = iota // a file call, rare code or a message
	beforeChange              // a file call that has yet to change the disk
	beforeRead
	inCode
	atMessage
)

// Crashes reports whether the hit ends a process, or may make it exit.
func (h Hit) Crashes() bool {
	return slices.Contains(h.kind.Effects, history.EffectKill) || h.FailsDisk()
}

// LosesUnsynced reports whether the hit discards the writes that were not synced.
func (h Hit) LosesUnsynced() bool { return h.kind.Class == faultclass.Power }

// FailsDisk reports whether the hit makes a file call fail.
func (h Hit) FailsDisk() bool { return h.kind.Class == faultclass.DiskErrors }

// NeedsPeers reports whether the hit is pointless without a cluster.
func (h Hit) NeedsPeers() bool {
	return h.at == atMessage || slices.Contains(h.kind.Effects, history.EffectPause)
}

// The lengths of faults. The cluster hardly notices a brief one, and a long one outlasts timeouts.
var (
	brief = span{20 * time.Millisecond, 300 * time.Millisecond}
	long  = span{500 * time.Millisecond, 5 * time.Second}
)

// Hits returns the ways to disturb the store's work, the most revealing first.
func (s Store) Hits() []Hit {
	return lists.Filter([]Hit{
		{"kills", s.kind(kill), anyEvent, nil, brief},
		{"stalls", s.kind(slowDisk), beforeChange, map[string]string{"mode": "call"}, long},
		{"failed writes", s.kind(failingDisk), beforeChange, map[string]string{"op": "call"}, brief},
		{"power failures", s.kind(power), anyEvent, nil, brief},
		{"held threads", s.kind(holdThread), inCode, map[string]string{}, long},
		{"pauses", s.kind(pause), anyEvent, nil, long},
		{"failed reads", s.kind(failingDisk), beforeRead, map[string]string{"op": "call"}, brief},
		{"late messages", s.kind(holdMessages), atMessage, map[string]string{"mode": "message"}, long},
	}, func(h Hit) bool {
		return h.kind.Name != "" && (s.Nodes > 1 || !h.NeedsPeers()) && (s.SeesCode || h.at != inCode)
	})
}
