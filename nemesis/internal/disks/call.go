package disks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/nemesis/internal/fault"
	"rift/nemesis/lossyfs"
)

// oneCall is the op of disk-error, and the mode of disk-slow, that hits only the call for which the
// fault has waited.
const oneCall = "call"

// argError says how a call fails: one of failures.
const argError = "error"

// failures describes the ways in which a call can fail.
var failures = map[lossyfs.Failure]string{
	lossyfs.IOError: "with EIO", lossyfs.NoSpace: "with ENOSPC", lossyfs.ShortWrite: "with a short write",
}

// FailureOf returns how a fault fails the call for which it waits.
func FailureOf(p history.PlannedFault) lossyfs.Failure {
	return cmp.Or(lossyfs.Failure(p.Args[argError]), lossyfs.IOError)
}

// OneCall returns the arguments that make Error or Slow hit only the call for which it waits.
func OneCall(kind string) map[string]string {
	if kind == Error.Name {
		return map[string]string{argOp: oneCall}
	}
	return map[string]string{argMode: oneCall}
}

// OnCall reports whether a fault hits only the call for which it waits.
func OnCall(p history.PlannedFault) bool {
	return FailsCall(p) || p.Args[argMode] == oneCall
}

// FailsCall reports whether a fault fails the call for which it waits. That call must not have made
// its change yet.
func FailsCall(p history.PlannedFault) bool { return p.Args[argOp] == oneCall }

// callFault fails or blocks the call for which it has waited. On the target's other nodes, it does
// the same to the next call at that point.
type callFault struct {
	planned history.PlannedFault
	fail    bool
	traps   Traps
}

func newCallFault(p history.PlannedFault, arg string) (fault.Fault, error) {
	fail, args := arg == argOp, []string{arg}
	if fail {
		args = append(args, argError)
	}
	if err := fault.Check(p, fault.NodeTargets, args); err != nil {
		return nil, err
	}
	switch t := p.Trigger; {
	case failures[FailureOf(p)] == "":
		allowed := []string{string(lossyfs.IOError), string(lossyfs.NoSpace), string(lossyfs.ShortWrite)}
		return nil, fault.UnknownError{Field: "disk-error argument error", Given: p.Args[argError], Allowed: allowed}
	case !t.AtCall() || t.Anyway:
		return nil, fmt.Errorf(`%s %s=%s needs a call to wait for, as in "before sync:*.log", without "latest"`, p.Kind, arg, oneCall)
	case fail && t.On == history.OnAfter:
		return nil, fmt.Errorf(`%s %s=%s cannot fail a call that has succeeded: use "before"`, p.Kind, arg, oneCall)
	case t.Call == lossyfs.CallRead && FailureOf(p) != lossyfs.IOError:
		return nil, fmt.Errorf("invalid %s argument %s %q: a read can only fail with %s", p.Kind, argError, p.Args[argError], lossyfs.IOError)
	case FailureOf(p) == lossyfs.ShortWrite && t.Call != lossyfs.CallWrite:
		return nil, fmt.Errorf(`%s %s=%s needs a write to wait for, as in "before write:*.log"`, p.Kind, argError, lossyfs.ShortWrite)
	}
	return &callFault{planned: p, fail: fail}, nil
}

// Inject takes over the blocked call.
func (f *callFault) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	caught, _ := ctx.Value(trapKey{}).(*Trap)
	if caught == nil {
		return history.Evidence{}, errors.New("no call is blocked")
	}
	nodes, err := fault.Pick(ctx, c, f.planned.Target, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if !slices.Contains(nodes, caught.node) {
		return fault.Skip(fmt.Sprintf("%s, which made the call, is not available for target %s", caught.node, f.planned.Target)), nil
	}
	if err := c.Board().Impair(caught.node, f.planned.ID); err != nil {
		return history.Evidence{}, err
	}
	caught.taken.Store(true)
	f.traps = Traps{caught}
	others, _ := impair(c, slices.DeleteFunc(nodes, func(node string) bool { return node == caught.node }), f.planned.ID)
	p := caught.point
	more, err := SetTraps(ctx, c, others, lossyfs.Filter{
		Stages: []string{p.Stage}, Before: !p.After, After: p.After, Call: p.Call, Path: p.Path, Fail: f.fail, Failure: FailureOf(f.planned),
	})
	for _, t := range more {
		t.Follow(ctx, c)
	}
	f.traps = append(f.traps, more...)
	e := history.Evidence{Nodes: f.nodes(), Proven: true, Summary: "blocked that call"}
	if f.fail {
		e.Proven, e.Summary = caught.end(true).Failed, "failed that call "+failures[FailureOf(f.planned)]
	}
	if !e.Proven {
		e.Summary = "the call had ended before it could fail"
	}
	if len(more) > 0 {
		e.Summary += ", and awaits the same on " + fault.Joined(others)
	}
	return e, err
}

func (f *callFault) nodes() (nodes []string) {
	for _, t := range f.traps {
		nodes = append(nodes, t.node)
	}
	slices.Sort(nodes)
	return nodes
}

// Heal lets the calls continue, and restarts the nodes that a failed call has stopped.
func (f *callFault) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if len(f.traps) == 0 {
		return fault.Skip("no call was affected"), nil
	}
	e := history.Evidence{Nodes: f.nodes(), Proven: true, Measures: make(map[string]float64)}
	said := make([]string, len(f.traps))
	for i, t := range f.traps {
		switch o := t.end(false); {
		case o.Failed:
			said[i] = "1 call failed " + failures[FailureOf(f.planned)] + " on " + t.node
			e.Measures["failed"]++
		case o.Caught && !f.fail:
			said[i] = fmt.Sprintf("1 call was blocked for %.1f ms on %s", fault.Milliseconds(o.Held), t.node)
			e.Measures["held_ms"] += fault.Milliseconds(o.Held)
		default:
			said[i] = "no call was affected on " + t.node
		}
	}
	_ = sched.Each(ctx, len(f.traps), func(i int) error {
		t := f.traps[i]
		// Whether the node can start with the data left behind is checked at the end of the run.
		if revived, err := revive(ctx, c, t.node, f.planned, t.end(false).Failed); err != nil {
			said[i] += "; " + err.Error()
		} else if revived != "" {
			said[i] += "; " + revived
		}
		return nil
	})
	f.traps = nil
	e.Summary = strings.Join(said, "; ")
	return e, nil
}
