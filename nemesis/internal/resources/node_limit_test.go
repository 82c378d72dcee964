//go:build linux

package resources

import (
	"testing"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis/cgroup"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

func TestAgentRaisesLimitsWithoutHarness(t *testing.T) {
	c := faulttest.NewGroupCluster(t, 1)
	need.Machine(t, CPU.Able(c))
	agent := faulttest.ThroughAgent(t, c)
	limit := func() cgroup.CPULimit {
		l, err := c.Group("n1").CPULimit()
		faulttest.Check(t, err)
		return l
	}
	before := limit()
	p := history.PlannedFault{Target: fault.All, Args: map[string]string{fault.ArgShare: "0.02"}}
	faulttest.Inject(t, faulttest.MakeFault(t, CPU, p), agent)
	during := limit()
	agent.Abandon()
	if after := limit(); during == before || after != before {
		t.Errorf("limit before: %v, during the fault: %v, after: %v", before, during, after)
	}
}
