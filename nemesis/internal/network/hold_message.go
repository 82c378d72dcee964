package network

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// messageHold holds back the message for which it has waited, while the node runs on.
type messageHold struct {
	planned history.PlannedFault
	trap    *Trap // nil before the injection, and after the heal
	since   time.Time
}

func newMessageHold(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.Check(p, []string{fault.One, fault.Leader}, []string{argMode}); err != nil {
		return nil, err
	}
	if t := p.Trigger; t == nil || !t.AtMessage() && !t.AtRequest() && t.On != history.OnRareMessage || t.Anyway {
		return nil, fmt.Errorf(`%s %s=%s needs a message to wait for, as in "on send to n2", without "latest"`, p.Kind, argMode, oneMessage)
	}
	return &messageHold{planned: p}, nil
}

// Inject takes over the message.
func (f *messageHold) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	t, _ := ctx.Value(trapKey{}).(*Trap)
	if t == nil {
		return history.Evidence{}, errors.New("no message is held")
	}
	// A request may be held for any node that runs, even one that other faults must leave alone.
	nodes, err := fault.PickAmong(ctx, c, f.planned.Target, r, func(node string) bool { return t.request != nil || fault.CanHit(ctx, c, node) })
	if err != nil {
		return history.Evidence{}, err
	}
	if !slices.Contains(nodes, t.node) {
		return fault.Skip(fmt.Sprintf("%s, which has the message, is not available for target %s", t.node, f.planned.Target)), nil
	}
	if err := c.Board().Impair(t.node, f.planned.ID); err != nil {
		return history.Evidence{}, err
	}
	t.taken.Store(true)
	f.trap, f.since = t, time.Now()
	e := history.Evidence{Nodes: []string{t.node}, Proven: f.trap.catcher.Waiting() > 0}
	e.Summary = fmt.Sprintf("held that message, and what follows from %s to %s", t.message.From, t.message.To)
	if t.request != nil {
		e.Summary = fmt.Sprintf("%s was delayed", t.request)
	}
	if !e.Proven {
		e.Summary = "the message was no longer waiting"
	}
	return e, nil
}

// Heal lets the message pass.
func (f *messageHold) Heal(context.Context, fault.Cluster) (history.Evidence, error) {
	if f.trap == nil {
		return fault.Skip("no message was held"), nil
	}
	waited, held := f.trap.catcher.Waiting(), fault.Milliseconds(time.Since(f.since))
	summary := fmt.Sprintf("released the connection after %.1f ms; packets that were still waiting: %d", held, waited)
	if r := f.trap.request; r != nil {
		summary = fmt.Sprintf("%s was delayed by %.0f ms%s", r, held, r.repeated())
	}
	f.trap.end()
	return history.Evidence{
		Nodes: []string{f.trap.node}, Proven: f.trap.catcher.Waiting() == 0, Summary: summary,
		Measures: map[string]float64{"held_ms": held, "released_packets": float64(waited)},
	}, nil
}
