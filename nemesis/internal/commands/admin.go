package commands

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
)

// Administrator is a Cluster whose system file defines admin operations.
type Administrator interface {
	// Administer runs an operation on a node, and waits until it is done. The error wraps
	// ErrNotSent if the node never got the request. For an operation that must be refused, it
	// wraps ErrRejected if the node refused it in the expected way.
	Administer(ctx context.Context, operation, node string) error
}

// Errors of [Administrator].
var (
	ErrNotSent  = errors.New("not sent")
	ErrRejected = errors.New("refused")
)

// Deposed is a target of admin operations: the leader that a fault has cut off or stopped last,
// whether or not it has been replaced since. That node may refuse the operation, or not respond.
const Deposed = "deposed"

// deposedTime limits the wait for a response from that node.
const deposedTime = time.Second

// A deposer is a Cluster that knows the node that [Deposed] means, or "" if there is none.
type deposer interface{ Deposed() string }

// adminLength is the duration of a generated operation, which only delays the next one.
const adminLength = 200 * time.Millisecond

// adminKind returns an admin operation as a kind for plans and schedules.
func (o Own) adminKind() fault.Kind {
	targets := []string{fault.One, fault.Leader, fault.All}
	if o.Leader {
		targets = []string{fault.Leader}
	}
	proof := "the node reports success, or exits while it has the request"
	if o.Refused {
		proof = "the node responds with the expected error"
	}
	return fault.Kind{
		Name: o.Name, Doc: o.Doc, Targets: targets, Named: []string{Deposed}, Class: faultclass.Admin, Simulated: true,
		Effects: []history.Effect{history.EffectChange, history.EffectAdmin},
		How:     "requests or commands from the system file; other faults may hit the node meanwhile",
		Proof:   proof,
		Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
			p := fault.DrawAimed(r, allowed)
			p.For = history.Duration(adminLength)
			return p
		},
		New: func(p history.PlannedFault) (fault.Fault, error) {
			// A plan that was recorded names the node that was the leader.
			if err := fault.Check(p, []string{fault.One, fault.Leader, fault.All, Deposed}, nil); err != nil {
				return nil, err
			}
			return operation{o, p}, nil
		},
		Able: func(c fault.Cluster) error {
			_, err := administrator(c)
			return err
		},
	}
}

func administrator(c fault.Cluster) (Administrator, error) {
	if a, ok := c.(Administrator); ok {
		return a, nil
	}
	return nil, errors.New("this cluster cannot run admin operations")
}

// operation is one planned admin operation. It claims no node, so that other faults can hit a node
// in the middle of it.
type operation struct {
	Own
	planned history.PlannedFault
}

// A result is what became of an operation on one node.
type result struct {
	outcome outcome
	saw     string
}

type outcome int

const (
	failed      outcome = iota // no fault on the node explains the error
	missed                     // another fault stopped the node before it could respond
	interrupted                // the node exited while it had the request
	done                       // it succeeded, or was refused as it must be
	accepted                   // it must be refused, but succeeded
)

// Inject runs the operation on all target nodes in parallel.
func (o operation) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	a, err := administrator(c)
	if err != nil {
		return history.Evidence{}, err
	}
	target := o.planned.Target
	if target == Deposed {
		d, ok := c.(deposer)
		if !ok || d.Deposed() == "" {
			return fault.Skip("no leader has been cut off"), nil
		}
		target = d.Deposed()
	}
	nodes, err := fault.Pick(ctx, c, target, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(nodes) == 0 {
		return fault.SkipTarget(c, o.planned.Target), nil
	}
	results, elapsed := make([]result, len(nodes)), fault.Stopwatch(ctx)
	_ = sched.Each(ctx, len(nodes), func(i int) error {
		results[i] = o.run(ctx, c, a, nodes[i])
		return nil
	})
	e := history.Evidence{Nodes: nodes, Applied: elapsed()}
	var saw []string
	count := make(map[outcome]int)
	for i, got := range results {
		saw = append(saw, fmt.Sprintf("%s on %s %s", o.Name, nodes[i], got.saw))
		count[got.outcome]++
	}
	e.Summary, e.Proven = strings.Join(saw, "; "), count[interrupted]+count[done]+count[accepted] > 0
	if o.Refused {
		e.Measures = map[string]float64{history.MeasureAccepted: float64(count[accepted])}
	}
	switch {
	case e.Proven:
		return e, nil
	case count[failed] == 0:
		return fault.Skip(e.Summary), nil
	}
	return history.Evidence{Nodes: nodes}, errors.New(e.Summary)
}

// run runs the operation on one node.
func (o operation) run(ctx context.Context, c fault.Cluster, a Administrator, node string) result {
	before, _ := c.Host(node)
	limit := commandTime
	if o.planned.Target == Deposed {
		limit = deposedTime
	}
	asking, cancel := fault.Bound(ctx, limit)
	defer cancel()
	elapsed := fault.Stopwatch(ctx)
	err := a.Administer(asking, o.Name, node)
	after, up := c.Host(node)
	exited, held := !up || after.PID != before.PID, !c.Board().Free(node)
	switch {
	case err == nil && o.Refused:
		return result{accepted, "succeeded, but must be refused"}
	case err == nil:
		return result{done, fmt.Sprintf("succeeded after %.1f ms", fault.Milliseconds(elapsed()))}
	case errors.Is(err, ErrRejected):
		return result{done, "was " + err.Error()}
	case ctx.Err() != nil:
		return result{missed, "was still running when the phase ended"}
	case o.planned.Target == Deposed && errors.Is(err, ErrNotSent):
		return result{missed, "did not reach the node"}
	case o.planned.Target == Deposed:
		return result{done, "failed, as it may on a node that is cut off: " + err.Error()}
	case !exited && !held && asking.Err() != nil:
		return result{failed, fmt.Sprintf("did not finish within %s", commandTime)}
	case !exited && !held:
		return result{failed, "failed: " + err.Error()}
	case errors.Is(err, ErrNotSent) || o.Refused || asking.Err() != nil:
		return result{missed, "got no response, since the node was stopped"}
	}
	return result{interrupted, fmt.Sprintf("was interrupted after %.1f ms, when the node was stopped", fault.Milliseconds(elapsed()))}
}

// Heal does nothing.
func (operation) Heal(context.Context, fault.Cluster) (history.Evidence, error) {
	return fault.Skip("an admin operation needs no healing"), nil
}
