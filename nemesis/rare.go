package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"rift/harness/history"
	"rift/nemesis/internal/network"
	"rift/nemesis/internal/processes"
	"rift/nemesis/packets"
)

// A RareTrapper is a cluster that notices when a node runs rare code: code that it has not kept
// running from the start of the main phase to the first trap. A [Runner] sets one before its first
// fault.
type RareTrapper interface {
	// TrapRare sets a trap, which the caller must release.
	TrapRare(RareFilter) RareTrap
}

// A RareFilter selects the event that a [RareTrap] waits for.
type RareFilter struct {
	Nodes []string
	Name  string // of the code, as in a plan; if it is empty, Seed picks the code
	Seed  int64
	Races bool   // without a Name, it picks only code at which other threads can overtake
	Again bool   // without a Name, it waits for the code that the last such trap has picked
	On    string // as in a trigger
	Nth   int    // of the messages or syncs that follow the code; 0 means the first
}

// A RareEvent is what a [RareTrap] has caught.
type RareEvent struct {
	Node        string
	Name, Place string // of the code, for a plan and in words
	Peer        string // empty unless it is a message
	Message     packets.Message
}

// A RareTrap blocks a thread in rare code or after the next sync, or holds the next message.
type RareTrap interface {
	// Await returns the event once it has occurred.
	Await(context.Context) (RareEvent, error)
	// Holds reports whether a message is being held.
	Holds() bool
	// Release is like that of a [FunctionTrap], and also lets a message pass.
	Release() bool
}

// WaitsForRareCode reports whether a plan needs a [RareTrapper].
func WaitsForRareCode(plan []history.PlannedFault) bool {
	return slices.ContainsFunc(plan, func(f history.PlannedFault) bool { return f.Trigger.AtRare() })
}

// endRoutine makes all code rare that has not run so far, if the plan waits for such code.
func (r *Runner) endRoutine(p history.PlannedFault) {
	if c, ok := r.Cluster.(RareTrapper); ok && !Admin(p.Kind) && r.inRoutine.Swap(false) {
		c.TrapRare(RareFilter{}).Release()
	}
}

// awaitRare waits until one of some nodes runs rare code, or sends or syncs after it.
func (t *triggered) awaitRare(ctx context.Context, nodes []string) (*occasion, error) {
	c, ok := t.Cluster.(RareTrapper)
	if !ok {
		return nil, errors.New("this cluster cannot watch the nodes' code")
	}
	trigger := t.planned.Trigger
	f := RareFilter{Nodes: nodes, Name: trigger.Match, Seed: t.random.Int64(), On: trigger.On, Nth: trigger.Nth}
	if f.Races = BaseOf(t.planned.Kind) == processes.HoldThread.Name; f.Name == history.SameCode {
		f.Name, f.Again = "", true
	}
	trap := c.TrapRare(f)
	t.armed()
	e, err := trap.Await(ctx)
	if err != nil { // the wait has ended
		trap.Release()
		return nil, nil
	}
	o := &occasion{Event: history.Event{Node: e.Node, Peer: e.Peer, Time: t.Record.Now(), Code: e.Name}}
	switch f.On {
	case history.OnRareMessage:
		o.Text = fmt.Sprintf("when %s sent a message to %s after running %s", e.Node, e.Peer, e.Place)
		o.message = network.Caught(e.Node, rareMessage{trap, e.Message}, e.Message)
	case history.OnRareSync:
		o.Text, o.function = fmt.Sprintf("when %s had synced a file after running %s", e.Node, e.Place), trap
	default:
		o.Text, o.function = fmt.Sprintf("when %s reached %s", e.Node, e.Place), trap
	}
	return o, nil
}

// rareMessage is a [MessageTrap] that has caught its message.
type rareMessage struct {
	trap    RareTrap
	message packets.Message
}

func (m rareMessage) Await(context.Context) (packets.Message, error) { return m.message, nil }
func (m rareMessage) Release()                                       { m.trap.Release() }
func (m rareMessage) Close()                                         { m.trap.Release() }

func (m rareMessage) Waiting() int {
	if m.trap.Holds() {
		return 1
	}
	return 0
}
