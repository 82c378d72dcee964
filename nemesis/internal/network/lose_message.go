package network

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
)

// messageLoss resets the connection of the request or response for which it has waited, before that
// arrives.
type messageLoss struct {
	trap *Trap // nil before the injection
}

func newMessageLoss(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.Check(p, []string{fault.One}, []string{argMode}); err != nil {
		return nil, err
	}
	if !p.Trigger.AtRequest() || p.Trigger.Anyway {
		return nil, fmt.Errorf(`%s %s=%s needs a request or a response to wait for, as in "on response:COMMIT", without "latest"`, p.Kind, argMode, oneMessage)
	}
	return new(messageLoss), nil
}

// Inject resets the connection.
func (f *messageLoss) Inject(ctx context.Context, c fault.Cluster, _ *rand.Rand) (history.Evidence, error) {
	t, _ := ctx.Value(trapKey{}).(*Trap)
	if t == nil {
		return history.Evidence{}, errors.New("no message is held")
	}
	if t.Keep(); t.catcher.Waiting() == 0 {
		return fault.Skip("the message was no longer waiting"), nil
	}
	ends, err := t.Lose(ctx, c)
	if ends == 0 && err == nil {
		return fault.Skip("the connection was already closed"), nil
	}
	f.trap = t
	return history.Evidence{
		Nodes: []string{t.node}, Proven: ends > 0, Measures: map[string]float64{"reset_sockets": float64(ends)},
		Summary: fmt.Sprintf("%s was lost, and its connection reset", t.request),
	}, err
}

// Heal has nothing to undo. It reports whether a node has sent the request again.
func (f *messageLoss) Heal(context.Context, fault.Cluster) (history.Evidence, error) {
	if f.trap == nil {
		return fault.Skip("no message was lost"), nil
	}
	r := f.trap.request
	return history.Evidence{Nodes: []string{f.trap.node}, Proven: true, Summary: fmt.Sprintf("%s was lost%s", r, r.repeated())}, nil
}
