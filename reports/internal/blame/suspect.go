package blame

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
	"rift/internal/base/cli/plural"
	"rift/internal/prose"
)

// A Suspect is the node that probably caused a violation.
type Suspect struct {
	// Node is empty if the run does not point to one node.
	Node string
	// Story says what happened and what state the nodes were in, in full sentences.
	Story string
	// Acknowledged is when a lost write was acknowledged, or 0 if nothing was lost.
	Acknowledged time.Duration

	state   string // names the group of violations
	mistake mistake
	healthy bool // the node was under no fault, and no election was going on
}

// A mistake is what was wrong with the suspect's response.
type mistake int

const (
	otherMistake  mistake = iota // the node lost something, or its state is unknown
	wrongResponse                // it should have known better
	earlyResponse                // it returned a write that was not committed
)

// AfterName returns what a report prints after the suspect's name. If the story starts with the
// name, it is not repeated.
func (s Suspect) AfterName() string {
	if rest, ok := strings.CutPrefix(s.Story, s.Node+" "); ok {
		return " " + rest
	}
	if s.Node == "" || s.Story == "" {
		return s.Story
	}
	return ": " + s.Story
}

// Kinds of anomaly that need special treatment.
const (
	// LostOnNode means that one node lacks data that others have.
	LostOnNode = "lost-on-node"
	// NoRestart means that a node did not start again.
	NoRestart = "no-restart"
	// NoRecovery means that a node or the whole system did not serve again.
	NoRecovery = "no-recovery"
	// slowRecovery means that the system served again too late.
	slowRecovery = "slow-recovery"
	// unclassified is a violation of linearizability that has no more specific name. It accompanies
	// other kinds, and does not suggest a separate cause.
	unclassified = "nonlinearizable"
)

var (
	// lossKinds are the anomalies in which data is gone from every node, so the node that noticed
	// is not the cause.
	lossKinds = []string{"lost-write", "lost"}
	// storedKinds are the anomalies in which the stored data may be wrong, so every node would have
	// given the same response.
	storedKinds = []string{"duplicate-elements", "dirty-update", "G1a", "future-read", "too-high", "expired-early"}
)

// IsOutage reports whether a kind of anomaly means that a node or the system did not serve.
func IsOutage(kind string) bool {
	return kind == NoRestart || kind == NoRecovery || kind == slowRecovery
}

// suspect finds the node that probably caused an anomaly.
func (c *cluster) suspect(ops []history.Operation, a checker.Anomaly) Suspect {
	var proof []*history.Operation
	for _, at := range Positions(ops, slices.Sorted(slices.Values(a.Ops))) {
		proof = append(proof, &ops[at])
	}
	if a.Observed > 0 { // its node has only responded to a check
		return Suspect{Story: c.damage(a.Node), state: prose.Kind(a.Kind)}
	}
	response := lastOf(proof, func(o *history.Operation) bool { return o.Node == a.Node && o.Type != history.Info })
	if response == nil || a.Node == "" {
		return Suspect{Node: a.Node, Story: c.damage(a.Node), state: prose.Kind(a.Kind)}
	}
	if early := c.uncommittedRead(proof, response); a.Kind == "dirty-read" && early != nil {
		s := c.accuse(early, "returned an uncommitted value", a.Kind)
		s.mistake = earlyResponse
		return s
	}
	ack := lastOf(proof, func(o *history.Operation) bool {
		return o != response && o.Type == history.OK && o.Completed <= response.Invoked && !c.test.IsRead(o.F)
	})
	if a.Kind == LostOnNode {
		return c.lacking(a.Node, ack)
	}
	if early := c.concurrentRead(proof, response); a.Kind == "stale-read" && early != nil {
		return c.earlyOrLate(early, response, a.Kind)
	}
	return c.writerOrReader(ack, response, a.Kind)
}

// damage describes the last fault that corrupted a node's data, which may show at any later time.
// It returns "" if there was none.
func (c *cluster) damage(node string) string {
	f := c.lastFault(node, history.EffectDamage, 0, math.MaxInt64)
	if f == nil {
		return ""
	}
	return fmt.Sprintf("%s had its data corrupted (%s).", node, kindAndTime(f))
}

// lacking describes a node that lacks data that others have. What matters is its state at the time
// of the write, not of the read.
func (c *cluster) lacking(node string, ack *history.Operation) Suspect {
	s := Suspect{Node: node, Story: node + " is missing data that other nodes have.", state: "Node with missing data"}
	if ack == nil {
		return s
	}
	s.Acknowledged = ack.Completed
	var all []condition
	if f := c.lastFault(node, history.EffectDown, ack.Invoked, ack.Completed); f != nil {
		all = []condition{{predicate: fmt.Sprintf("was down (%s)", kindAndTime(f))}}
	} else {
		all = c.conditions(node, ack.Invoked, ack.Completed)
	}
	if len(all) > 0 {
		s.Story += fmt.Sprintf(" When %s acknowledged %s, %s.", ack.Node, prose.Label(ack), describe(node, role{}, all))
	}
	return s
}

// writerOrReader decides between the node that acknowledged a write and the node whose response
// missed it. The writer is the suspect if it could not replicate the write and the reader was not
// lagging. ack may be nil.
func (c *cluster) writerOrReader(ack, response *history.Operation, kind string) Suspect {
	lost := slices.Contains(lossKinds, kind)
	if ack != nil && ack.Node != "" && (lost || !c.lagged(response) && !c.replicated[ack.Index]) {
		if s, ok := c.lostBy(ack, response.Invoked, lost); ok {
			return s
		}
	}
	if c.recorded && c.onlyWitness(response, kind) {
		return c.witness(response, kind)
	}
	if !lost {
		return c.accuse(response, wrongResult, kind)
	}
	s := Suspect{state: prose.Kind(kind)}
	if ack != nil && ack.Node != "" {
		s.Story, s.Acknowledged = acknowledgement(ack)+".", ack.Completed
		if !c.alone {
			s.Story += " The run does not show which node lost it."
		}
	}
	if c.recorded && !c.alone {
		s.state = "Lost, cause unknown"
	}
	return s
}

const wrongResult = "returned the wrong result"

func acknowledgement(ack *history.Operation) string {
	return fmt.Sprintf("%s acknowledged %s at %s", ack.Node, prose.Label(ack), prose.Moment(ack.Completed))
}

// lagged reports whether something kept the responding node from learning what the others knew.
func (c *cluster) lagged(response *history.Operation) bool {
	return slices.ContainsFunc([]probe{c.paused, c.withoutQuorum, c.deposed}, func(find probe) bool {
		return find(response.Node, response.Invoked, response.Completed) != nil
	})
}

// accuse names the node that handled an operation as the suspect, and describes its state. If the
// run's faults are unknown, the kind of anomaly stands in for the state.
func (c *cluster) accuse(o *history.Operation, did, kind string) Suspect {
	s := Suspect{Node: o.Node, Story: fmt.Sprintf("%s %s.", o.Node, did), state: prose.Kind(kind)}
	if !c.recorded {
		return s
	}
	s.mistake = wrongResponse
	r := c.role(o.Node, o.Completed)
	all := c.conditions(o.Node, o.Invoked, o.Completed)
	if len(all) > 0 {
		s.state = all[0].state
		s.Story += " " + describe("It", r, all) + "."
		return s
	}
	s.state, s.healthy = r.healthyState(), true
	if before, after := c.around(o.Node, o.Completed); participates(before) && changes(before, after) {
		s.state, s.healthy = "Node during an election", false
		if r.kind == unknownRole {
			all = append(all, condition{predicate: "was about to change leaders"})
		}
	}
	healthy := "was not under any fault"
	if peers, _ := c.peersCut(o.Node, o.Invoked, o.Completed); len(peers) > 0 {
		healthy = "could reach every node except " + prose.List(peers)
	}
	s.Story += " " + describe("It", r, append(all, condition{predicate: healthy})) + "."
	return s
}

// onlyWitness reports whether nothing points to the node that gave a response.
func (c *cluster) onlyWitness(response *history.Operation, kind string) bool {
	if kind == unclassified {
		return c.stale[response.Node] == 0 && !c.lagged(response)
	}
	return slices.Contains(storedKinds, kind)
}

// witness describes the node that exposed an anomaly, and its leader, without accusing either.
func (c *cluster) witness(response *history.Operation, kind string) Suspect {
	story := c.accuse(response, "exposed the violation, but may not have caused it", kind).Story
	if r := c.role(response.Node, response.Completed); r.kind == follower {
		if all := c.conditions(r.leader, response.Invoked, response.Completed); len(all) > 0 {
			story += " " + describe("The leader, "+r.leader+",", role{}, all) + "."
		}
	}
	return Suspect{Story: story, state: prose.Kind(kind)}
}

// minReads is how many up-to-date reads it takes to conclude that a node does not lag.
const minReads = 50

// earlyOrLate decides between two reads concurrent with one write, where the first saw the write
// and the second did not. Each would be legal without the other, so the rest of the run decides: a
// node that lags also misses acknowledged writes.
func (c *cluster) earlyOrLate(first, second *history.Operation, kind string) Suspect {
	reads, stale := c.reads[second.Node], c.stale[second.Node]
	before, after := c.around(first.Node, first.Completed)
	switch {
	case stale > 0:
		s := c.accuse(second, wrongResult, kind)
		s.Story += fmt.Sprintf(" It missed acknowledged writes in %s of its %s.", plural.Thousands(stale), plural.Count(reads, "read"))
		return s
	case first.Node == second.Node:
		return c.accuse(second, fmt.Sprintf("returned %s, and then an older value", first.Output), kind)
	case reads >= minReads && !c.lagged(second) && (before.State == "leader" || after.State == "leader"):
		s := c.accuse(first, fmt.Sprintf("probably returned %s before the write was committed", first.Output), kind)
		s.Story += fmt.Sprintf(" %s never missed an acknowledged write in %s.", second.Node, plural.Count(reads, "read"))
		s.mistake = earlyResponse
		return s
	}
	return Suspect{
		Story: fmt.Sprintf("Either %s returned %s too early, before the write was acknowledged, or %s missed the write.",
			first.Node, first.Output, second.Node),
		state: "Write visible before it was acknowledged",
	}
}

// lostBy looks for the reason why an acknowledged write was missed, in the node that acknowledged
// it and then in that node's leader. Events after the miss do not count. If the write is gone for
// good, any other fault on the node counts too.
func (c *cluster) lostBy(ack *history.Operation, missed time.Duration, gone bool) (Suspect, bool) {
	reasons := func(node string) []condition {
		all := c.unreplicated(node, ack, missed)
		if gone {
			all = append(all, c.otherFaults(node, ack.Invoked, ack.Completed)...)
		}
		return all
	}
	if all := reasons(ack.Node); len(all) > 0 {
		story := fmt.Sprintf("%s. %s.", acknowledgement(ack), describe("It", c.role(ack.Node, ack.Completed), all))
		return Suspect{Node: ack.Node, Story: story, Acknowledged: ack.Completed, state: all[0].state}, true
	}
	view, _ := c.around(ack.Node, ack.Completed)
	lead := view.Leader
	if lead == "" || lead == ack.Node || c.apart(ack.Node, lead, ack.Invoked) && c.apart(ack.Node, lead, ack.Completed) {
		return Suspect{}, false
	}
	all := reasons(lead)
	if len(all) == 0 {
		return Suspect{}, false
	}
	story := fmt.Sprintf("%s while following %s. %s.", acknowledgement(ack), lead, describe(lead, role{}, all))
	return Suspect{Node: lead, Story: story, Acknowledged: ack.Completed, state: all[0].state}, true
}

// apart reports whether a node could not reach a peer at some time.
func (c *cluster) apart(node, peer string, at time.Duration) bool {
	cut, _ := c.peersCut(node, at, at)
	return slices.Contains(cut, peer) || c.lastFault(peer, history.EffectDown, at, at) != nil
}

// LossWindow is how long after an acknowledgement a crash or a partition may still lose the write.
const LossWindow = time.Second

// unreplicated returns what may have kept a node from replicating an acknowledged write.
func (c *cluster) unreplicated(node string, ack *history.Operation, missed time.Duration) (list []condition) {
	by := min(missed, ack.Completed+LossWindow)
	for _, found := range []*condition{
		c.withoutQuorum(node, ack.Completed, ack.Completed), c.deposed(node, ack.Invoked, ack.Completed),
		c.killedAfter(node, ack.Completed, by), c.cutAfter(node, ack.Completed, by),
	} {
		if found != nil {
			list = append(list, *found)
		}
	}
	return list
}

func (c *cluster) killedAfter(node string, ack, by time.Duration) *condition {
	for _, f := range c.faults {
		if f.Start >= ack && f.Start <= by && slices.Contains(f.Nodes, node) && f.Has(history.EffectKill) {
			text := fmt.Sprintf("was killed %s later (%s)", prose.Seconds(f.Start-ack), f.Kind)
			return &condition{"Node killed right after acknowledging", text}
		}
	}
	return nil
}

func (c *cluster) cutAfter(node string, ack, by time.Duration) *condition {
	for _, cut := range c.cuts {
		if at := time.Duration(cut.From); cut.Node == node && at > ack && at <= by && c.withoutQuorum(node, at, at) != nil {
			return &condition{partitionedState, fmt.Sprintf("was cut off %s later", prose.Seconds(at-ack))}
		}
	}
	return nil
}

// uncommittedRead returns the read that saw a value whose write was never acknowledged, or nil.
func (c *cluster) uncommittedRead(proof []*history.Operation, response *history.Operation) *history.Operation {
	return lastOf(proof, func(r *history.Operation) bool {
		return r != response && c.test.IsRead(r.F) && r.Type == history.OK &&
			slices.ContainsFunc(proof, func(w *history.Operation) bool { return w.Type != history.OK && writes(w, r.Output) })
	})
}

// concurrentRead returns the read that saw a value whose write was still in flight when the wrong
// read began, or nil.
func (c *cluster) concurrentRead(proof []*history.Operation, response *history.Operation) *history.Operation {
	return lastOf(proof, func(r *history.Operation) bool {
		return r != response && c.test.IsRead(r.F) && r.Type == history.OK && r.Completed <= response.Invoked &&
			slices.ContainsFunc(proof, func(w *history.Operation) bool { return w.Completed > response.Invoked && writes(w, r.Output) })
	})
}

// writes reports whether a register operation writes the value.
func writes(o *history.Operation, value json.RawMessage) bool {
	_, wrote := valuesOf(o)
	return wrote != "" && wrote == string(value)
}

// lastOf returns the last operation that matches, or nil.
func lastOf(list []*history.Operation, match func(*history.Operation) bool) *history.Operation {
	for _, o := range slices.Backward(list) {
		if match(o) {
			return o
		}
	}
	return nil
}
