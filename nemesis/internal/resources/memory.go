package resources

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/history"
	"rift/internal/history/faultclass"
	"rift/nemesis/cgroup"
	"rift/nemesis/internal/fault"
)

// argHeadroom is how much more memory a node may take than it holds now, in MiB.
const argHeadroom = "headroom"

// Memory limits the memory of nodes.
var Memory = fault.Kind{
	Name: "memory",
	Doc: "Limits nodes to little more memory than they already use, with none left for the page cache. They slow down, and without swap " +
		"the kernel kills one that needs more.",
	Targets: fault.NodeTargets,
	Class:   faultclass.Crashes,
	Effects: []history.Effect{history.EffectStarve},
	How:     "a memory limit on the node's cgroup; the heal restarts nodes that were OOM-killed",
	Needs:   "writable cgroups with the memory controller",
	Proof:   "a probe process in the cgroup allocates more than the headroom and hits the limit; after the heal it hits none",
	Draw: func(r *rand.Rand, allowed []string) history.PlannedFault {
		p := fault.DrawAimed(r, allowed)
		p.Args = map[string]string{argHeadroom: fmt.Sprint(1 << (1 + r.IntN(6)))}
		return p
	},
	New: func(p history.PlannedFault) (fault.Fault, error) {
		if err := fault.Check(p, fault.NodeTargets, []string{argHeadroom}); err != nil {
			return nil, err
		}
		mebibytes, err := headrooms.Parse(p, argHeadroom)
		if err != nil {
			return nil, err
		}
		did := fmt.Sprintf("left %v MiB of spare memory on", mebibytes)
		return newLimitFault(p, did, limitSpec{Headroom: int64(mebibytes * mebibyte)}), nil
	},
	Able: fault.NewGroupCheck("memory.able", cgroup.Memory),
}

const mebibyte = 1 << 20

// headrooms are the headrooms allowed, in MiB. The probe takes as much at the heal, and the whole
// machine would feel more.
var headrooms = fault.Shares{Min: 1, Max: 256}

// memoryExcess is how much more than the limit the probe asks for.
const memoryExcess = 8 * mebibyte

// memoryLimit is the limit on one node.
type memoryLimit struct {
	headroom int64
	group    *cgroup.Group // nil before it was lowered
	old      int64
	limit    int64 // it stays the same after a restart, when the node holds little
}

func (l *memoryLimit) lower(ctx context.Context, h fault.Host) (fault.Proof, error) {
	start := time.Now()
	g, err := fault.GroupOf(h)
	if err != nil {
		return fault.Proof{}, err
	}
	if l.group == nil {
		if l.old, err = g.MemoryLimit(); err != nil {
			return fault.Proof{}, err
		}
		held, err := g.MemoryHeld()
		if err != nil {
			return fault.Proof{}, err
		}
		if l.limit = held + l.headroom; l.old != cgroup.Unlimited {
			l.limit = min(l.limit, l.old)
		}
	}
	l.group = &g
	fault.Seen(ctx, func() bool { // the node may be taking memory at this moment
		err = g.SetMemoryLimit(l.limit)
		return !errors.Is(err, unix.EBUSY)
	})
	if err != nil {
		return fault.Proof{}, err
	}
	applied := time.Since(start)
	var u memoryUse
	fault.Seen(ctx, func() bool { // a machine that is short of memory may reclaim the probe's early
		u, err = useMemory(ctx, g, l.limit+memoryExcess)
		return err != nil || u.hits > 0
	})
	if err != nil {
		return fault.Proof{}, err
	}
	return fault.Proof{
		Proven: u.hits > 0, Unmet: u.hits == 0, Applied: applied,
		Saw:      fmt.Sprintf("limited to %s, and hit the limit %d times: %s", inMiB(l.limit), u.hits, u.probe),
		Measures: map[string]float64{"limit_mib": float64(l.limit) / mebibyte, "hits": float64(u.hits), "killed": float64(u.kills)},
	}, nil
}

func (l *memoryLimit) raise(ctx context.Context, _ *fault.Host) (fault.Proof, error) {
	if l.group == nil || !l.group.Exists() {
		return fault.Proof{Proven: true, Saw: "no limit to remove"}, nil
	}
	start := time.Now()
	if err := l.group.SetMemoryLimit(l.old); err != nil {
		return proveGone(*l.group, err)
	}
	applied := time.Since(start)
	now, err := l.group.MemoryLimit()
	if err != nil {
		return proveGone(*l.group, err)
	}
	if l.old != cgroup.Unlimited { // it may hit the limit that it always had
		return fault.Proof{Proven: now == l.old, Applied: applied, Saw: "its original limit is restored: " + inMiB(now)}, nil
	}
	u, err := useMemory(ctx, *l.group, l.limit+memoryExcess)
	if err != nil {
		return proveGone(*l.group, err)
	}
	// on a busy machine the probe may not get all in time, but then it has met no limit either
	return fault.Proof{
		Proven: now == l.old && u.kills == 0 && u.hits == 0, Applied: applied,
		Saw:      fmt.Sprintf("hit a limit %d times: %s", u.hits, u.probe),
		Measures: map[string]float64{"hits": float64(u.hits), "killed": float64(u.kills)},
	}, nil
}

// memoryUse is how a control group fared while a probe took memory in it.
type memoryUse struct {
	hits  int64  // how often the group hit its limit
	kills int64  // OOM kills in the group
	probe string // what became of the probe, in words
}

// useMemory has a probe take memory inside a group, and give it back. If a process has to be killed
// for that, it is the probe.
func useMemory(ctx context.Context, g cgroup.Group, bytes int64) (u memoryUse, err error) {
	hits, err := g.MemoryHits()
	if err != nil {
		return u, err
	}
	kills, err := g.MemoryKills()
	if err != nil {
		return u, err
	}
	unshield, err := g.Shield()
	if err != nil {
		return u, err
	}
	p := groupProbe{g, []cgroup.Controller{cgroup.Memory}, bytes}
	status, err := p.run(ctx, func() bool { return false })
	if err := errors.Join(err, unshield()); err != nil {
		return u, err
	}
	nowHits, err := g.MemoryHits()
	if err != nil {
		return u, err
	}
	nowKills, err := g.MemoryKills()
	u.hits, u.kills = nowHits-hits, nowKills-kills
	switch {
	case status == 0:
		u.probe = fmt.Sprintf("a probe allocated %s", inMiB(bytes))
	case u.kills > 0:
		u.probe = fmt.Sprintf("a probe that allocated %s was killed", inMiB(bytes))
	default:
		u.probe = fmt.Sprintf("a probe timed out allocating %s", inMiB(bytes))
	}
	return u, err
}

func inMiB(bytes int64) string { return fmt.Sprintf("%.1f MiB", float64(bytes)/mebibyte) }
