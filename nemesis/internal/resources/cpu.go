package resources

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"time"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/cgroup"
	"rift/nemesis/internal/fault"
)

// CPU throttles nodes to a share of one CPU.
var CPU = fault.Kind{
	Name:      "cpu",
	Doc:       "Throttles nodes to a small share of one CPU, like a noisy neighbor or a tight quota.",
	Targets:   fault.NodeTargets,
	Class:     faultclass.Crashes,
	Simulated: true,
	Effects:   []history.Effect{history.EffectSlow},
	How:       "a CPU bandwidth quota on the node's cgroup",
	Needs:     "writable cgroups with the cpu controller",
	Proof:     "a busy probe process in the cgroup is throttled in period after period, and no longer after the heal",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{fault.ArgShare: fmt.Sprint(math.Round(math.Pow(cpuShares.Max/cpuShares.Min, r.Float64())*cpuShares.Min*100) / 100)}
		return p
	},
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, []string{fault.ArgShare}); err != nil {
			return nil, err
		}
		share, err := cpuShares.Parse(p, fault.ArgShare)
		if err != nil {
			return nil, err
		}
		did := fmt.Sprintf("set a limit of %v CPU on", share)
		return newLimitFault(p, did, limitSpec{CPUShare: share}), nil
	},
	Able: fault.NewGroupCheck("cpu.able", cgroup.CPU, cgroup.Accounting),
}

// cpuShares is the range of the share of one CPU. The minimum is the kernel's smallest quota, 1 ms,
// per cpuPeriod.
var cpuShares = fault.Shares{Min: 0.02, Max: 0.5}

const (
	// cpuPeriod is short, so that a node is stopped often rather than for long, and a proof takes
	// little time.
	cpuPeriod = 50 * time.Millisecond
	// cpuStops is how many periods the kernel must have stopped the group in: one may be left over
	// from before.
	cpuStops = 3
	// cpuFree is how much of a CPU's time the group must have used after the heal without being
	// stopped: more than any share lets it use in one period.
	cpuFree = 30 * time.Millisecond
)

// cpuLimit is the limit on one node.
type cpuLimit struct {
	share float64
	group *cgroup.Group // nil before it was lowered
	old   cgroup.CPULimit
}

func (l *cpuLimit) lower(ctx context.Context, h fault.Host) (fault.Proof, error) {
	start := time.Now()
	g, err := fault.GroupOf(h)
	if err != nil {
		return fault.Proof{}, err
	}
	if l.group == nil {
		if l.old, err = g.CPULimit(); err != nil {
			return fault.Proof{}, err
		}
	}
	l.group = &g
	quota := time.Duration(l.share * float64(cpuPeriod))
	if err := g.SetCPULimit(cgroup.CPULimit{Quota: quota, Period: cpuPeriod}); err != nil {
		return fault.Proof{}, err
	}
	applied := time.Since(start)
	u, err := reachLimit(ctx, g)
	if err != nil {
		return fault.Proof{}, err
	}
	return fault.Proof{
		Proven: u.stops >= cpuStops, Applied: applied,
		Saw:      fmt.Sprintf("throttled in %d periods, and used %.1f%% of a CPU over %.0f ms", u.stops, 100*u.share(), fault.Milliseconds(u.took)),
		Measures: map[string]float64{"stops": float64(u.stops), "cpu_percent": math.Round(1000*u.share()) / 10},
	}, nil
}

func (l *cpuLimit) raise(ctx context.Context, _ *fault.Host) (fault.Proof, error) {
	if l.group == nil || !l.group.Exists() {
		return fault.Proof{Proven: true, Saw: "no limit to remove"}, nil
	}
	start := time.Now()
	if err := l.group.SetCPULimit(l.old); err != nil {
		return proveGone(*l.group, err)
	}
	applied := time.Since(start)
	now, err := l.group.CPULimit()
	if err != nil {
		return proveGone(*l.group, err)
	}
	if l.old.Quota >= 0 { // it may be stopped by the limit that it always had
		return fault.Proof{Proven: now == l.old, Applied: applied, Saw: "its original limit is restored: " + now.String()}, nil
	}
	u, err := useCPU(ctx, *l.group, func(u cpuUse) bool { return u.used >= cpuFree })
	if err != nil {
		return proveGone(*l.group, err)
	}
	return fault.Proof{
		// on a busy machine the probe may get less time than that, but then nothing has stopped it
		Proven: now == l.old && u.stops == 0, Applied: applied,
		Saw:      fmt.Sprintf("used %.1f ms of CPU in %.1f ms, and was throttled in %d periods", fault.Milliseconds(u.used), fault.Milliseconds(u.took), u.stops),
		Measures: map[string]float64{"stops": float64(u.stops), "cpu_percent": math.Round(1000*u.share()) / 10},
	}, nil
}

// proveGone handles an error during a heal. If the cgroup is gone, so is the limit; otherwise it
// returns the error.
func proveGone(g cgroup.Group, err error) (fault.Proof, error) {
	if g.Exists() {
		return fault.Proof{}, err
	}
	return fault.Proof{Proven: true, Saw: "its cgroup is gone"}, nil
}

// cpuUse is how a control group fared while a probe used all the CPU time in it that it could get.
type cpuUse struct {
	stops      int64 // periods in which the kernel stopped it
	used, took time.Duration
}

// share is how much of one CPU the group used.
func (u cpuUse) share() float64 { return float64(u.used) / float64(max(u.took, 1)) }

var (
	// preferred has an element for each group that has the max priority. Each may use half a CPU at
	// most, so half of the machine is left for others, and for Rift, which must end the probes.
	preferred = make(chan struct{}, runtime.NumCPU())
	prefer    = cgroup.Group.Prefer // replaced in tests
)

// reachLimit runs a probe in a limited group until the kernel has stopped it often enough. The
// group has the max priority meanwhile, since it might never reach its limit on a busy machine.
func reachLimit(ctx context.Context, g cgroup.Group) (cpuUse, error) {
	select {
	case preferred <- struct{}{}:
		defer func() { <-preferred }()
	case <-ctx.Done():
		return cpuUse{}, nil // nothing was seen
	}
	undo, err := prefer(g)
	if err != nil {
		return cpuUse{}, err
	}
	u, err := useCPU(ctx, g, func(u cpuUse) bool { return u.stops >= cpuStops })
	if failed := undo(); failed != nil && g.Exists() {
		err = errors.Join(err, failed)
	}
	return u, err
}

// useCPU has a probe use all the CPU time that it can get inside a group, until enough was seen, at
// most for fault.ProofTime.
func useCPU(ctx context.Context, g cgroup.Group, enough func(cpuUse) bool) (u cpuUse, err error) {
	ctx, cancel := context.WithTimeout(ctx, fault.ProofTime)
	defer cancel()
	stops, err := g.Throttled()
	if err != nil {
		return u, err
	}
	used, err := g.CPUTime()
	if err != nil {
		return u, err
	}
	start := time.Now()
	p := groupProbe{group: g, in: []cgroup.Controller{cgroup.CPU, cgroup.Accounting}}
	_, ran := p.run(ctx, func() bool {
		now, readStops := g.Throttled()
		nowUsed, readUsed := g.CPUTime()
		if readStops != nil || readUsed != nil {
			err = fmt.Errorf("watch cgroup %s: %w", g.Path, errors.Join(readStops, readUsed))
			return true
		}
		u = cpuUse{now - stops, nowUsed - used, time.Since(start)}
		return enough(u)
	})
	err = errors.Join(err, ran)
	return u, err
}
