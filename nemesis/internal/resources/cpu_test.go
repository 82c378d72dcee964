//go:build linux

package resources

import (
	"sync/atomic"
	"testing"

	"rift/harness/history"
	"rift/nemesis/cgroup"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// Probes with the max priority must not take all CPUs, or Rift cannot run to end them.
func TestCPUProbesLeaveTimeForRift(t *testing.T) {
	const nodes = 3
	c := faulttest.NewGroupCluster(t, nodes)
	oldPreferred, oldPrefer := preferred, prefer
	t.Cleanup(func() { preferred, prefer = oldPreferred, oldPrefer })
	preferred = make(chan struct{}, 1) // as with one CPU
	var now, total atomic.Int32
	prefer = func(g cgroup.Group) (func() error, error) {
		total.Add(1)
		if n := now.Add(1); n > 1 {
			t.Errorf("%d groups have the max priority", n)
		}
		if limit, err := g.CPULimit(); err != nil || limit.Quota < 0 {
			t.Errorf("%s has the max priority, and the limit %v (error %v)", g.Path, limit, err)
		}
		undo, err := g.Prefer()
		return func() error {
			defer now.Add(-1)
			return undo()
		}, err
	}
	f := faulttest.MakeFault(t, CPU, history.PlannedFault{Target: fault.All, Args: map[string]string{fault.ArgShare: "0.5"}})
	if e := faulttest.Inject(t, f, c); !e.Proven {
		t.Errorf("inject: %+v", e)
	}
	if e := faulttest.Heal(t, f, c); !e.Proven {
		t.Errorf("heal: %+v", e)
	}
	if n := total.Load(); n != nodes {
		t.Errorf("the priority was raised %d times, want %d", n, nodes)
	}
}
