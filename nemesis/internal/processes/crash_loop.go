package processes

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rift/harness/history"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/lifecycle"
)

// argUp is how long a node runs each time.
const argUp = "up"

// CrashLoop kills nodes again and again.
var CrashLoop = fault.Kind{
	Name:      "crash-loop",
	Doc:       "Kills nodes repeatedly, each time soon after they start, like a crashing program under a supervisor.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.Crashes,
	Simulated: true,
	Harmless:  true,
	Exclusive: true,
	Effects:   []history.Effect{history.EffectExit, history.EffectKill},
	How:       "SIGKILL, restart with the existing data, run for a set time, repeat",
	Needs:     "",
	Proof:     "each exit is observed through the process's pidfd; the fault takes effect once every node has crashed twice; a process is running after the heal",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		up := fault.Between(r, upTimes.Min, 2*time.Second)
		p.For += history.Duration(2 * up) // at least two crashes
		p.Args = map[string]string{argUp: up.String()}
		return p
	},
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, []string{argUp}); err != nil {
			return nil, err
		}
		up, err := upTimes.Parse(p, argUp)
		if err != nil {
			return nil, err
		}
		return &crashLoop{planned: p, up: up}, nil
	},
}

// upTimes is the range of argUp. With less time, the program would often not have started yet.
var upTimes = fault.Span{Min: 200 * time.Millisecond, Max: 10 * time.Second}

// crashTime is the time limit for two crashes, excluding the time that the node runs between them.
const crashTime = 20 * time.Second

type crashLoop struct {
	planned history.PlannedFault
	up      time.Duration
	nodes   []string // claimed and not yet released
	loop    *background

	mu      sync.Mutex
	crashes map[string]int
}

// Inject takes the nodes, and returns when each has crashed twice.
func (f *crashLoop) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	hosts, err := fault.TakeHosts(ctx, c, f.planned, "crashing", r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(hosts) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	f.crashes = make(map[string]int)
	for _, h := range hosts {
		f.nodes = append(f.nodes, h.Node)
	}
	e := history.Evidence{Nodes: slices.Clone(f.nodes)}
	start := sched.Now(ctx)
	first := make([]time.Duration, len(hosts))
	if err := sched.Each(ctx, len(hosts), func(i int) (err error) {
		first[i], err = lifecycle.Kill(ctx, c, hosts[i])
		return err
	}); err != nil {
		return e, err
	}
	e.Applied = sched.Since(ctx, start)
	// The wait ends when every node has crashed twice, or when the loop has failed.
	waiting, stopWaiting := sched.WithTimeout(ctx, f.up+crashTime)
	defer stopWaiting()
	var left atomic.Int64
	left.Store(int64(len(hosts)))
	twice := make(chan struct{})
	f.loop = inBackground(ctx, func(ctx context.Context, stop <-chan struct{}) error {
		defer stopWaiting()
		return sched.Each(ctx, len(hosts), func(i int) error {
			return f.crash(ctx, c, hosts[i].Node, stop, func() {
				if left.Add(-1) == 0 {
					close(twice)
				}
			})
		})
	})
	e.Proven = sched.Wait(waiting, twice)
	took := fault.Milliseconds(slices.Max(first))
	e.Measures = map[string]float64{"ended_ms": took}
	e.Summary = fmt.Sprintf("killed %s (exited within %.1f ms), and again %s after the restart", fault.Named(f.planned.Target, e.Nodes), took, f.up)
	if !e.Proven {
		e.Summary = fmt.Sprintf("killed %s, but not every node was restarted and killed again within %s", fault.Named(f.planned.Target, e.Nodes), f.up+crashTime)
	}
	return e, nil
}

// crash starts a node that has crashed, lets it run for a while and kills it, until stop is closed.
// It calls twice at the second crash.
func (f *crashLoop) crash(ctx context.Context, c fault.Cluster, node string, stop <-chan struct{}, twice func()) error {
	for crashes := 1; ; crashes++ {
		f.mu.Lock()
		f.crashes[node] = crashes
		f.mu.Unlock()
		if crashes == 2 {
			twice()
		}
		if sched.Closed(stop) {
			return nil
		}
		if _, err := lifecycle.Start(ctx, c, node); err != nil {
			return err
		}
		if sched.WaitFor(ctx, stop, f.up) {
			return nil
		}
		if h, up := c.Host(node); up { // else it has crashed by itself
			if _, err := lifecycle.Kill(ctx, c, h); err != nil {
				return err
			}
		}
	}
}

// Heal ends the loop and leaves the nodes running.
func (f *crashLoop) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if len(f.nodes) == 0 {
		return fault.Skip("nothing was killed"), nil
	}
	e := history.Evidence{Nodes: slices.Clone(f.nodes)}
	var trouble error
	if f.loop != nil {
		if trouble = f.loop.end(ctx); errors.Is(trouble, errStillGoing) {
			return e, trouble
		}
		f.loop = nil
	}
	start := sched.Now(ctx)
	if err := sched.Each(ctx, len(f.nodes), func(i int) error {
		_, err := lifecycle.Start(ctx, c, f.nodes[i])
		return err
	}); err != nil {
		return e, errors.Join(trouble, err)
	}
	e.Applied, e.Proven = sched.Since(ctx, start), true
	e.Measures = make(map[string]float64)
	e.Summary = fmt.Sprintf("left %s running", fault.Joined(f.nodes))
	for _, node := range f.nodes {
		c.Board().Release(node, f.planned.ID)
		e.Measures[node+"_crashes"] = float64(f.crashes[node])
		e.Summary += fmt.Sprintf("; %s crashed %d times", node, f.crashes[node])
	}
	if trouble != nil {
		e.Summary += fmt.Sprintf("; the loop stopped early: %v", trouble)
	}
	f.nodes = nil
	return e, nil
}
