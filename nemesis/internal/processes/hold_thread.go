package processes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

// argCall says at which of a node's next system calls its thread is held. The default is 1.
const argCall = "call"

// maxCall limits argCall.
const maxCall = 100_000

// HoldThread stops one thread of a node.
var HoldThread = fault.Kind{
	Name: "hold-thread",
	Doc: "Stops the thread that makes the nth next system call of a node (call=n), while the node's other threads run on, " +
		"as if the scheduler starved it. In a Go program it stops one goroutine. With the trigger `on function`, it stops the thread " +
		"that has entered that function.",
	Targets:   []string{fault.One, fault.Leader},
	Class:     faultclass.Crashes,
	Simulated: true,
	Harmless:  true,
	Effects:   []history.Effect{history.EffectSlow},
	How:       "the simulation does not serve the call until the heal",
	Needs:     "`rift sim` with unmodified programs",
	Proof:     "the simulation names the thread and its call",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.For = history.Duration(fault.LogUniform(r, 100*time.Millisecond, 5*time.Second))
		p.Args = map[string]string{argCall: fmt.Sprint(1 + r.IntN(50))}
		return p
	},
	New: newThreadHold,
	Fits: func(s fault.Setting) error {
		if s.Test.Engine != history.Native {
			return errors.New("it needs `rift sim` with a system file, or with --engine native")
		}
		return nil
	},
}

// A ThreadHolder is a cluster that can hold a single thread.
type ThreadHolder interface {
	// HoldThread holds the thread that makes the nth next system call of a node.
	HoldThread(node string, nth int) HeldThread
}

// A HeldThread is a thread that is held, or the wait for one.
type HeldThread interface {
	// Thread describes the thread and its call. It is empty until one has made the call.
	Thread() string
	// Release lets the thread continue, or ends the wait.
	Release()
}

type threadHold struct {
	planned history.PlannedFault
	nth     int
	node    string
	held    HeldThread // nil before the injection
}

func newThreadHold(p history.PlannedFault) (fault.Fault, error) {
	if err := fault.Check(p, []string{fault.One, fault.Leader}, []string{argCall}); err != nil {
		return nil, err
	}
	nth, err := strconv.Atoi(cmp.Or(p.Args[argCall], "1"))
	if err != nil || nth < 1 || nth > maxCall {
		return nil, fmt.Errorf("invalid %s argument %s %q: must be an integer from 1 to %d", p.Kind, argCall, p.Args[argCall], maxCall)
	}
	return &threadHold{planned: p, nth: nth}, nil
}

// Inject waits until a thread is held, for at most half of the fault's duration.
func (f *threadHold) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	holder, ok := c.(ThreadHolder)
	if !ok {
		return history.Evidence{}, errors.New("this cluster cannot hold threads")
	}
	nodes, err := fault.Pick(ctx, c, f.planned.Target, r)
	if len(nodes) == 0 {
		return fault.SkipTarget(c, f.planned.Target), err
	}
	if err := c.Board().Impair(nodes[0], f.planned.ID); err != nil {
		return history.Evidence{}, err
	}
	f.node, f.held = nodes[0], holder.HoldThread(nodes[0], f.nth)
	fault.InForce(ctx)
	ctx, cancel := context.WithTimeout(ctx, time.Duration(f.planned.For/2))
	defer cancel()
	for f.held.Thread() == "" && fault.Wait(ctx, 10*time.Millisecond) {
	}
	e := f.evidence("held")
	e.Proven = !e.Unmet
	return e, nil
}

func (f *threadHold) evidence(did string) history.Evidence {
	thread := f.held.Thread()
	e := history.Evidence{Nodes: []string{f.node}, Proven: true, Summary: fmt.Sprintf("%s %s, on %s", did, thread, f.node)}
	if thread == "" {
		e.Unmet, e.Summary = true, fmt.Sprintf("%s has not made call %d", f.node, f.nth)
	}
	return e
}

// Heal lets the thread continue.
func (f *threadHold) Heal(context.Context, fault.Cluster) (history.Evidence, error) {
	if f.held == nil {
		return fault.Skip("no thread was held"), nil
	}
	defer f.held.Release()
	return f.evidence("released"), nil
}
