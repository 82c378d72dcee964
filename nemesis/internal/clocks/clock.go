// Package clocks implements the clock skew fault. It changes the clocks of each process separately,
// so the machine's clock stays correct. Start with Kind; skew.go lists the kinds of skew.
package clocks

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"rift/harness/history"
	"rift/internal/base/remote"
	"rift/internal/base/sched"
	"rift/internal/history/faultclass"
	"rift/nemesis/internal/fault"
	"rift/nemesis/procevents"
	"rift/nemesis/vdso"
)

// Kind is the clock fault.
var Kind = fault.Kind{
	Name: "clock",
	Doc: "Skews the clocks of nodes, but not the machine's: the wall clock jumps (bump), drifts, " +
		"jumps back and forth (strobe) or follows a schedule, or the monotonic clock slows down (slow).",
	Targets:   fault.NodeTargets,
	Class:     faultclass.Clocks,
	Simulated: true,
	How: "the clock functions in each process's own vDSO are redirected to a shim that adds a skew; " +
		"a program that starts during the fault is skewed as soon as the kernel reports its exec",
	Needs: "Linux on amd64 or arm64, ptrace and write access to /proc/PID/mem; if the kernel does not report execs, Rift scans for new programs every 20 ms",
	Proof: "the clocks are read through each process's own vDSO and compared with the host's; the clocks of several nodes must also differ from each other",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = drawSkew(r, time.Duration(p.For)).args()
		return p
	},
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, skewArgs); err != nil {
			return nil, err
		}
		s, err := parseSkew(p.Args)
		if err != nil {
			return nil, err
		}
		return &clock{planned: p, skew: s, listen: procevents.Listen}, nil
	},
	Able: ableToSkew,
}

// ableToSkew returns an error unless this program may write to the memory of the nodes' processes,
// as a debugger does, and supports this machine's vDSO.
var ableToSkew = fault.NewHostCheck("clock.able", func(h fault.Host) error {
	mem, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", h.PID), os.O_RDWR, 0)
	switch {
	case err == nil:
		mem.Close()
	case !errors.Is(err, os.ErrNotExist): // otherwise the process has just exited
		return fmt.Errorf("write to the memory of %s (needs CAP_SYS_PTRACE): %w", h.Node, err)
	}
	return vdso.Able()
})

// clockProof is the max time for measuring a skew or its end, and for a process that has just been
// started to make its execs.
const clockProof = 3 * time.Second

// clock is one clock fault. It takes no nodes on the board, since a node whose clock is wrong can
// still be killed or paused by other faults.
//
// From Inject to Heal, it applies the segments of the schedule in the background, and has a skewer
// on each machine with a skewed node.
type clock struct {
	planned history.PlannedFault
	skew    skew
	listen  func() (*procevents.Listener, error)
	report  fault.Teller // nil: no reports

	timetable
	running    context.Context    // of the background work
	stop       context.CancelFunc // ends it
	background sync.WaitGroup

	mu      sync.Mutex
	skewers map[*remote.Machine]remote.Ref[*skewer]
}

// Report sets the function to call for each step that the fault takes by itself.
func (f *clock) Report(report fault.Teller) { f.report = report }

// Inject skews the clocks of the nodes, of each by a different amount. If a schedule leaves the
// clocks right at first, Inject waits for the first segment that does not.
func (f *clock) Inject(ctx context.Context, c fault.Cluster, r *rand.Rand) (history.Evidence, error) {
	nodes, err := fault.Pick(ctx, c, f.planned.Target, r)
	if err != nil {
		return history.Evidence{}, err
	}
	if len(nodes) == 0 {
		return fault.SkipTarget(c, f.planned.Target), nil
	}
	if f.courses, err = f.skew.coursesOf(nodes, r); err != nil {
		return history.Evidence{}, err
	}
	if f.began, err = vdso.Now(); err != nil {
		return history.Evidence{}, err
	}
	f.running, f.stop = context.WithCancel(context.WithoutCancel(ctx))
	f.skewers = make(map[*remote.Machine]remote.Ref[*skewer])
	if err := sched.Each(ctx, len(nodes), func(i int) error { return f.add(ctx, c, nodes[i]) }); err != nil {
		return history.Evidence{Nodes: nodes}, err
	}
	first := f.courses[nodes[0]].firstSkewed()
	if err := f.begin(ctx, first); err != nil {
		return history.Evidence{Nodes: nodes}, err
	}
	f.background.Go(func() { f.followSchedule(f.running, c, first+1) })
	e, err := fault.Measure(ctx, nodes, "skewed "+fault.Named(f.planned.Target, nodes), func(ctx context.Context, node string) (fault.Proof, error) {
		return f.apply(ctx, c, node)
	})
	if err = errors.Join(err, f.eachSkewer(markApplied.Do)); err == nil && e.Proven {
		err = f.proveDifferent(ctx, c, &e)
	}
	return e, err
}

// Reapply skews the clocks of a node that was restarted, and measures them. Often the node has been
// skewed already, because the kernel reported its exec. Skewing it twice does no harm: the skew is
// computed from the beginning of the course, not from now.
func (f *clock) Reapply(ctx context.Context, c fault.Cluster, node string) (history.Evidence, bool, error) {
	if _, skewed := f.courses[node]; !skewed {
		return history.Evidence{}, false, nil
	}
	if err := f.add(ctx, c, node); err != nil {
		return history.Evidence{Nodes: []string{node}}, true, err
	}
	e, err := fault.Measure(ctx, []string{node}, "skewed "+node+" again", func(ctx context.Context, node string) (fault.Proof, error) {
		return f.apply(ctx, c, node)
	})
	err = errors.Join(err, f.eachSkewer(markApplied.Do)) // the node may be on a new machine
	if delay := f.execDelay(ctx, c, node); delay > 0 {
		ms := fault.Milliseconds(delay)
		e.Measures[node+"_exec_to_skewed_ms"] = ms
		e.Summary += fmt.Sprintf("; its clocks were skewed %.1f ms after the exec", ms)
	}
	return e, true, err
}

// Heal sets the wall clocks of the nodes right, and lets their monotonic clocks run at the right
// rate again. It changes the processes that run now. Those that started after the injection are
// right already, unless a skewed process forked them.
func (f *clock) Heal(ctx context.Context, c fault.Cluster) (history.Evidence, error) {
	if f.stop != nil {
		f.stop()
		f.background.Wait()
		_ = f.eachSkewer(remote.Ref[*skewer].Close) // what counts is the measurement below
	}
	if len(f.courses) == 0 {
		return fault.Skip("no clock was skewed"), nil
	}
	nodes := f.nodes()
	return fault.Measure(ctx, nodes, "healed "+fault.Named("", nodes), func(ctx context.Context, node string) (fault.Proof, error) {
		return f.healNode(ctx, c, node)
	})
}

// apply skews all processes of a node, and measures the clocks of each.
func (f *clock) apply(ctx context.Context, c fault.Cluster, node string) (fault.Proof, error) {
	h, up := c.Host(node)
	if !up {
		return fault.Proof{Ended: true, Saw: "it went down"}, nil
	}
	k, err := f.skewerOn(ctx, c, h.Machine)
	if err != nil {
		return fault.Proof{}, err
	}
	return applySkew.Call(ctx, k, applyRequest{h, f.current.Load()})
}

// healNode heals all processes of a node. A node that is down has no clocks to heal.
func (f *clock) healNode(ctx context.Context, c fault.Cluster, node string) (fault.Proof, error) {
	h, up := c.Host(node)
	if !up {
		return fault.Proof{Proven: true, Saw: "it is down"}, nil
	}
	healed, err := healClocks.Call(ctx, h.Machine, healRequest{h.PID, f.courses[node].skewsMonotonic()})
	healed.Proven = healed.Proven || healed.Ended
	return healed, err
}

// segmentLead is how long before its beginning a segment is given to the processes, so that the
// clocks of all of them change at the same instant.
const segmentLead = 20 * time.Millisecond

// followSchedule applies the segments from the given one on, each at its time. It reports what it
// measured of a segment before the next one begins.
func (f *clock) followSchedule(ctx context.Context, c fault.Cluster, from int) {
	for i := from; i < f.segments(); i++ {
		if f.begin(ctx, i) != nil {
			return
		}
		nodes := f.nodes()
		began := time.Now()
		measuring, cancel := f.untilNext(ctx, i)
		did := fmt.Sprintf("changed the clocks of %s as scheduled", fault.Joined(nodes))
		e, err := fault.Measure(measuring, nodes, did, func(ctx context.Context, node string) (fault.Proof, error) {
			return f.apply(ctx, c, node)
		})
		cancel()
		if ctx.Err() != nil {
			return // the fault is being healed
		}
		f.reportStep(history.StepChange, time.Since(began), e, err)
	}
}

// reportStep reports a step that the fault has taken by itself.
func (f *clock) reportStep(step string, took time.Duration, e history.Evidence, err error) {
	if f.report != nil {
		f.report(step, took, e, err)
	}
}
