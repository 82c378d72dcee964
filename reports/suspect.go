package reports

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"rift/checker"
	"rift/harness/history"
)

// suspect is the node that is to blame for a violation, as far as the run shows one.
type suspect struct {
	Node  string
	Story string // what it did, and in which state it was, in sentences
	Cause string // its state, for groups of violations
	// when it acknowledged what was lost; 0: nothing was lost
	Lost    time.Duration
	Mistake mistake
}

// mistake is what was wrong with the answer of the node to blame.
type mistake int

const (
	otherMistake mistake = iota // the node lost something, or its state is not known
	wrongAnswer
	earlyAnswer // it showed a write that was not committed
)

// Told returns what follows the node's name in a sentence: " gave the wrong answer. ..." or ": n3
// acknowledged ...".
func (s suspect) Told() string {
	if rest, ok := strings.CutPrefix(s.Story, s.Node+" "); ok {
		return " " + rest
	}
	if s.Node == "" || s.Story == "" {
		return s.Story
	}
	return ": " + s.Story
}

// lostOnNode is the kind of anomaly in which one node lacks what others have.
const lostOnNode = "lost-on-node"

// noRestart is the kind of anomaly in which a node does not start again.
const noRestart = "no-restart"

// losses are the kinds of anomaly that only the node that acknowledged something can have caused:
// it is gone, whoever is asked.
var losses = []string{"lost-write", "lost"}

// suspect finds out who is to blame for an anomaly.
func (s *scene) suspect(ops []history.Operation, a checker.Anomaly) suspect {
	var proof []*history.Operation
	for _, index := range slices.Sorted(slices.Values(a.Ops)) {
		if at, ok := placeOf(ops, index); ok {
			proof = append(proof, &ops[at])
		}
	}
	answer := lastOf(proof, func(o *history.Operation) bool { return o.Node == a.Node && o.Type != history.Info })
	if answer == nil || a.Node == "" {
		return suspect{Node: a.Node, Story: s.damage(a.Node), Cause: kindName(a.Kind)}
	}
	if early := unsafeRead(proof, answer); a.Kind == "dirty-read" && early != nil {
		is := s.blame(early, "showed a value that was not safe yet", a.Kind)
		is.Mistake = earlyAnswer
		return is
	}
	ack := lastOf(proof, func(o *history.Operation) bool {
		return o != answer && o.Type == history.OK && o.Completed <= answer.Invoked && !looks(o)
	})
	if a.Kind == lostOnNode {
		return s.lacking(a.Node, ack)
	}
	if early := openRead(proof, answer); a.Kind == "stale-read" && early != nil {
		return s.earlyOrLate(early, answer, a.Kind)
	}
	return s.blameOneOf(ack, answer, a.Kind)
}

// damage says when a fault last changed a node's data, which may show at any later time. It returns
// "" if none did.
func (s *scene) damage(node string) string {
	f := s.hit(node, damages, 0, math.MaxInt64)
	if f == nil {
		return ""
	}
	return fmt.Sprintf("%s had its data damaged (%s, %s to %s).", node, f.Kind, moment(f.Start), moment(f.End))
}

// kindName returns the name of a kind of anomaly, for groups: "Stale read", "G2-item".
func kindName(kind string) string {
	if strings.ToLower(kind) != kind {
		return kind
	}
	return capital(spaced(kind))
}

// lacking describes a node that lacks what others have. Its state when it is asked explains
// nothing, but that in which it was when the others learned it does.
func (s *scene) lacking(node string, ack *history.Operation) suspect {
	is := suspect{Node: node, Story: node + " lacks what other nodes have.", Cause: "Node that lacks what others have"}
	if ack == nil {
		return is
	}
	is.Lost = ack.Completed
	var all []trouble
	if f := s.hit(node, absences, ack.Invoked, ack.Completed); f != nil {
		all = []trouble{{Told: fmt.Sprintf("did not run (%s, %s to %s)", f.Kind, moment(f.Start), moment(f.End))}}
	} else {
		all = s.troubles(node, ack.Invoked, ack.Completed)
	}
	if len(all) > 0 {
		is.Story += fmt.Sprintf(" When %s acknowledged %s, %s", ack.Node, label(ack), strings.Replace(told("", all), "It", "it", 1))
	}
	return is
}

// blameOneOf decides between the node that answered and the one that had acknowledged what the
// answer misses. The latter is to blame if it could not pass on what it acknowledged, and the
// former could know everything. ack may be nil.
func (s *scene) blameOneOf(ack, answer *history.Operation, kind string) suspect {
	lost := slices.Contains(losses, kind)
	if ack != nil && ack.Node != "" && (lost || !s.lagged(answer) && !s.passedOn[ack.Index]) {
		if is, ok := s.loser(ack, answer.Invoked, lost); ok {
			return is
		}
	}
	if s.known && s.onlyWitness(answer, kind) {
		return s.witness(answer, kind)
	}
	if !lost {
		return s.blame(answer, "gave the wrong answer", kind)
	}
	nobody := suspect{Cause: kindName(kind)}
	if ack != nil && ack.Node != "" {
		nobody.Story = fmt.Sprintf("%s acknowledged %s at %s. Nothing shows which node lost it.", ack.Node, label(ack), moment(ack.Completed))
		nobody.Lost = ack.Completed
	}
	if s.known {
		nobody.Cause = "Lost, cause unknown"
	}
	return nobody
}

// lagged reports whether the node that answered was kept from knowing what the others knew.
func (s *scene) lagged(answer *history.Operation) bool {
	return slices.ContainsFunc([]look{s.paused, s.withoutQuorum, s.replaced}, func(l look) bool { return l(answer.Node, answer.Invoked, answer.Completed) != nil })
}

// blame describes the state of the node that gave an answer. Without any record of faults, the
// cause is the kind of the anomaly.
func (s *scene) blame(o *history.Operation, did, kind string) suspect {
	is := suspect{Node: o.Node, Story: fmt.Sprintf("%s %s.", o.Node, did), Cause: kindName(kind)}
	if !s.known {
		return is
	}
	is.Mistake = wrongAnswer
	role := s.role(o.Node, o.Completed)
	all := s.troubles(o.Node, o.Invoked, o.Completed)
	if len(all) > 0 {
		is.Cause = all[0].Name
	} else {
		is.Cause = peace(role)
		if before, after := s.around(o.Node, o.Completed); votes(before) && changes(before, after) {
			is.Cause, role = "Node during an election", cmp.Or(role, "was about to change its leader")
		}
		all = []trouble{{Told: "was under no injected fault"}}
		if peers, _ := s.peersCut(o.Node, o.Invoked, o.Completed); len(peers) > 0 {
			all[0].Told += fmt.Sprintf(" but cut links to %s", strings.Join(peers, ", "))
		}
	}
	is.Story += " " + told(role, all)
	return is
}

// wrote describes the state of a node when it wrote a line of its log.
func (s *scene) wrote(l *logLine, kind string) string {
	at, did := time.Duration(l.At), "wrote it"
	if kind == noRestart {
		did = "first failed to start"
	}
	text := fmt.Sprintf("%s %s at %s.", l.Node, did, moment(at))
	if role, all := s.role(l.Node, at), s.troubles(l.Node, at, at); role != "" || len(all) > 0 {
		text += " " + told(role, all)
	}
	return text
}

// withoutFault ends the name of a state in which nothing was wrong with a node.
const withoutFault = " without a fault"

// peace names the state of a node without any trouble, for groups.
func peace(role string) string {
	switch {
	case strings.HasPrefix(role, "led"):
		return "Leader" + withoutFault
	case strings.HasPrefix(role, "followed"):
		return "Follower" + withoutFault
	}
	return "Node" + withoutFault
}

// told puts a node's role and its troubles into a sentence.
func told(role string, all []trouble) string {
	words := make([]string, 0, len(all)+1)
	if role != "" {
		words = append(words, role)
	}
	for _, t := range all {
		words = append(words, t.Told)
	}
	last := len(words) - 1
	if last == 0 {
		return "It " + words[0] + "."
	}
	return "It " + strings.Join(words[:last], ", ") + ", and " + words[last] + "."
}

// loser looks for the reason why something is lost that was acknowledged: in the node that did it,
// or in the leader that this node followed. Whatever happened after somebody missed it is no
// reason. If it is gone for good, any other fault of the node is one.
func (s *scene) loser(ack *history.Operation, missed time.Duration, gone bool) (suspect, bool) {
	acknowledged := fmt.Sprintf("%s acknowledged %s at %s", ack.Node, label(ack), moment(ack.Completed))
	unsafe := func(node string) []trouble {
		all := s.unsafe(node, ack, missed)
		if gone {
			all = append(all, s.others(node, ack.Invoked, ack.Completed)...)
		}
		return all
	}
	if all := unsafe(ack.Node); len(all) > 0 {
		story := fmt.Sprintf("%s. %s", acknowledged, told(s.role(ack.Node, ack.Completed), all))
		return suspect{Node: ack.Node, Story: story, Cause: all[0].Name, Lost: ack.Completed}, true
	}
	view, _ := s.around(ack.Node, ack.Completed)
	leader := view.Leader
	if leader == "" || leader == ack.Node || s.apart(ack.Node, leader, ack.Invoked) && s.apart(ack.Node, leader, ack.Completed) {
		return suspect{}, false
	}
	all := unsafe(leader)
	if len(all) == 0 {
		return suspect{}, false
	}
	story := fmt.Sprintf("%s, and followed %s. %s", acknowledged, leader, strings.Replace(told("", all), "It", leader, 1))
	return suspect{Node: leader, Story: story, Cause: all[0].Name, Lost: ack.Completed}, true
}

// apart reports whether a node could not reach a peer at some time.
func (s *scene) apart(node, peer string, at time.Duration) bool {
	cut, _ := s.peersCut(node, at, at)
	return slices.Contains(cut, peer) || s.hit(peer, absences, at, at) != nil
}

// unsafe returns what may have kept a node from passing on what it acknowledged.
func (s *scene) unsafe(node string, ack *history.Operation, missed time.Duration) (list []trouble) {
	by := min(missed, ack.Completed+soon)
	for _, t := range []*trouble{
		s.withoutQuorum(node, ack.Completed, ack.Completed), s.replaced(node, ack.Invoked, ack.Completed),
		s.endedAfter(node, ack.Completed, by), s.cutAfter(node, ack.Completed, by),
	} {
		if t != nil {
			list = append(list, *t)
		}
	}
	return list
}

// soon is how long after an acknowledgement a node's end may have undone it.
const soon = time.Second

func (s *scene) endedAfter(node string, ack, by time.Duration) *trouble {
	for _, f := range s.faults {
		if slices.Contains(kills, f.Kind) && slices.Contains(f.Nodes, node) && f.Start >= ack && f.Start <= by {
			return &trouble{"Node killed right after its answer", fmt.Sprintf("ended %s later (%s)", seconds(f.Start-ack), f.Kind)}
		}
	}
	return nil
}

func (s *scene) cutAfter(node string, ack, by time.Duration) *trouble {
	for _, c := range s.cuts {
		if at := time.Duration(c.From); c.Node == node && at > ack && at <= by && s.withoutQuorum(node, at, at) != nil {
			return &trouble{"Cut-off node", fmt.Sprintf("was cut off %s later", seconds(at-ack))}
		}
	}
	return nil
}

// looks reports whether an operation only reads.
func looks(o *history.Operation) bool {
	return slices.Contains([]string{"read", "get", "list", "dequeue"}, o.F)
}

// unsafeRead returns the read that showed a value of which no write was acknowledged.
func unsafeRead(proof []*history.Operation, answer *history.Operation) *history.Operation {
	return lastOf(proof, func(r *history.Operation) bool {
		return r != answer && looks(r) && r.Type == history.OK && slices.ContainsFunc(proof, func(w *history.Operation) bool {
			return w.Type != history.OK && writes(w, r.Output)
		})
	})
}

// openRead returns the read that showed a value whose write was acknowledged only after the wrong
// answer had been asked for.
func openRead(proof []*history.Operation, answer *history.Operation) *history.Operation {
	return lastOf(proof, func(r *history.Operation) bool {
		return r != answer && looks(r) && r.Type == history.OK && r.Completed <= answer.Invoked && slices.ContainsFunc(proof, func(w *history.Operation) bool {
			return w.Completed > answer.Invoked && writes(w, r.Output)
		})
	})
}

// writes reports whether an operation on a register writes a value.
func writes(o *history.Operation, value json.RawMessage) bool {
	_, is := valuesOf(o)
	return is != "" && is == string(value)
}

// lastOf returns the last of the operations that fits, or nil.
func lastOf(list []*history.Operation, fits func(*history.Operation) bool) *history.Operation {
	for _, o := range slices.Backward(list) {
		if fits(o) {
			return o
		}
	}
	return nil
}
