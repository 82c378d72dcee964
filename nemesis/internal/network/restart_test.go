//go:build linux

package network

import (
	"sync"
	"testing"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/netspace"
)

// lossOfAll returns a fault that loses packets on all links.
func lossOfAll(t *testing.T) *packetFault {
	p := history.PlannedFault{Kind: Loss.Name, ID: 1, Target: fault.All, Args: map[string]string{fault.ArgShare: "0.3"}}
	return faulttest.MakeFault(t, Loss, p).(*packetFault)
}

// duringProof calls do once, when a fault's filters are in and its links are not yet measured.
func duringProof(f *packetFault, do func()) {
	do, shows := sync.OnceFunc(do), f.shows
	f.shows = func(t netspace.Trace) bool {
		do()
		return shows(t)
	}
}

func TestSkippedPacketFaultStaysOutAfterARestart(t *testing.T) {
	c, f := newNetCluster(t, 2), lossOfAll(t)
	c.down["n2"] = true
	if e := faulttest.Inject(t, f, c); !e.Skipped {
		t.Fatalf("with n2 down: %+v", e)
	}
	c.down["n2"] = false
	if e, hit, err := f.Reapply(t.Context(), c, "n2"); hit || err != nil {
		t.Errorf("reapply: %+v, hit %t, error %v", e, hit, err)
	}
	faulttest.Heal(t, f, c)
	checkNoTables(t, c)
}

func TestPacketFaultFollowsARestartDuringItsProof(t *testing.T) {
	c, f := newNetCluster(t, 2), lossOfAll(t)
	duringProof(f, func() { c.renew("n2") })
	if e := faulttest.Inject(t, f, c); !e.Proven || e.Measures["disturbed_links"] != 2 {
		t.Errorf("inject: %+v", e)
	}
	faulttest.Heal(t, f, c)
	checkNoTables(t, c)
}

func TestPacketFaultCountsHitsAcrossRestarts(t *testing.T) {
	c, f := newNetCluster(t, 2), lossOfAll(t)
	hits := faulttest.Inject(t, f, c).Measures["hit_packets"]
	c.renew("n1")
	c.renew("n2")
	faulttest.Check(t, f.placeAll(c))
	if e := faulttest.Heal(t, f, c); hits == 0 || e.Measures["hit_packets"] < hits {
		t.Errorf("%v hits before the restarts, and then: %+v", hits, e)
	}
}

// The checker takes a proven Reapply for the proof of a fault whose Inject had none.
func TestReapplyWithoutALinkToMeasureIsSkipped(t *testing.T) {
	withoutBridges(t)
	c := newNetCluster(t, 2)
	for _, f := range []fault.Fault{lossOfAll(t), faulttest.MakeFault(t, Partition, history.PlannedFault{ID: 2, Target: "n2"})} {
		c.down["n1"] = false
		if e := faulttest.Inject(t, f, c); !e.Proven {
			t.Fatalf("inject: %+v", e)
		}
		c.down["n1"] = true
		if e, hit, err := f.(fault.Reapplier).Reapply(t.Context(), c, "n2"); !hit || err != nil || e.Proven || !e.Skipped {
			t.Errorf("%T: %+v, hit %t, error %v", f, e, hit, err)
		}
		c.down["n1"] = false
		faulttest.Heal(t, f, c)
	}
}
