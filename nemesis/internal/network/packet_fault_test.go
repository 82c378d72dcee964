//go:build linux

package network

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/netspace"
	"rift/nemesis/packets"
)

// packetFaults are one planned fault of each kind that disturbs packets.
var packetFaults = []struct {
	kind fault.Kind
	args map[string]string
}{
	{Delay, map[string]string{fault.ArgDelay: "30ms", argJitter: "10ms"}},
	{Loss, map[string]string{fault.ArgShare: "0.3"}},
	{Duplicate, map[string]string{fault.ArgShare: "0.3"}},
	{Reorder, map[string]string{fault.ArgShare: "0.3", argHold: "20ms"}},
	{Corrupt, map[string]string{fault.ArgShare: "0.3", argChecksum: stale}},
	{Corrupt, map[string]string{fault.ArgShare: "0.3", argChecksum: mended}},
	{Bandwidth, map[string]string{argRate: "10"}},
}

func checkNoTables(t *testing.T, c *netCluster) {
	t.Helper()
	for _, node := range c.nodes {
		if left, err := packets.Tables(netspace.Path(namespaceOf(node)), ""); err != nil || len(left) > 0 {
			t.Errorf("tables are left on %s: %v, error %v", node, left, err)
		}
	}
}

func TestPacketFaultsBiteAndHeal(t *testing.T) {
	need.Full(t)
	c := newNetCluster(t, 3)
	for id, d := range packetFaults {
		t.Log(d.kind.Name)
		if err := d.kind.Able(c); err != nil {
			t.Fatal(err)
		}
		f := faulttest.MakeFault(t, d.kind, history.PlannedFault{Kind: d.kind.Name, ID: id + 1, Target: fault.All, Args: d.args})
		if e := faulttest.Inject(t, f, c); !e.Proven || e.Measures["measured_links"] != 6 {
			t.Errorf("%s: inject: %+v", d.kind.Name, e)
		}
		for _, node := range c.nodes {
			probe := netspace.Probe{From: "/proc/thread-self/ns/net", To: c.Peer(node)}
			if o := netspace.Try(t.Context(), []netspace.Probe{probe}, connectTime)[0]; !o.Answered {
				t.Errorf("%s: clients do not reach %s: %+v", d.kind.Name, node, o)
			}
		}
		if e := faulttest.Heal(t, f, c); !e.Proven || e.Measures["calm_links"] != 6 || e.Measures["hit_packets"] < 6 {
			t.Errorf("%s: heal: %+v", d.kind.Name, e)
		}
		if e := faulttest.Heal(t, f, c); !e.Skipped {
			t.Errorf("%s: heal again: %+v", d.kind.Name, e)
		}
		checkNoTables(t, c)
	}
}

func TestPacketFaultsOverlap(t *testing.T) {
	c := newNetCluster(t, 3)
	var faults []fault.Fault
	for id, d := range packetFaults[:3] {
		f := faulttest.MakeFault(t, d.kind, history.PlannedFault{Kind: d.kind.Name, ID: id + 1, Target: fault.All, Args: d.args})
		if e := faulttest.Inject(t, f, c); !e.Proven {
			t.Errorf("%s: inject: %+v", d.kind.Name, e)
		}
		faults = append(faults, f)
	}
	cut := faulttest.MakeFault(t, Partition, history.PlannedFault{ID: 90, Target: Links, Args: map[string]string{argLinks: "n1>n2 n2>n1"}})
	faulttest.Inject(t, cut, c)
	pair := history.PlannedFault{Kind: "delay", ID: 91, Target: Links, Args: map[string]string{fault.ArgDelay: "50ms", argJitter: "0s", argLinks: "n1>n2"}}
	if e := faulttest.Inject(t, faulttest.MakeFault(t, Delay, pair), c); !e.Skipped {
		t.Errorf("delay of a link that is cut: %+v", e)
	}
	for i, f := range faults {
		if e := faulttest.Heal(t, f, c); !e.Proven {
			t.Errorf("%s: heal: %+v", packetFaults[i].kind.Name, e)
		}
	}
	if e := faulttest.Heal(t, cut, c); !e.Proven {
		t.Errorf("heal partition: %+v", e)
	}
	checkNoTables(t, c)
}

func TestPacketFaultIsAppliedAgainInANewNamespace(t *testing.T) {
	c := newNetCluster(t, 3)
	f := faulttest.MakeFault(t, Delay, history.PlannedFault{Kind: "delay", ID: 1, Target: Links, Args: map[string]string{fault.ArgDelay: "30ms", argJitter: "0s", argLinks: "n1>n2 n2>n1"}})
	c.down["n2"] = true
	if e := faulttest.Inject(t, f, c); !e.Skipped {
		t.Errorf("with n2 down: %+v", e)
	}
	c.down["n2"] = false
	if e := faulttest.Inject(t, f, c); !e.Proven {
		t.Errorf("inject: %+v", e)
	}
	c.renew("n2")
	e, hit, err := f.(fault.Reapplier).Reapply(t.Context(), c, "n2")
	if err != nil || !hit || !e.Proven || !slices.Equal(e.Nodes, []string{"n2"}) {
		t.Errorf("reapply: %+v, hit %t, error %v", e, hit, err)
	}
	if _, hit, err := f.(fault.Reapplier).Reapply(t.Context(), c, "n3"); hit || err != nil {
		t.Errorf("reapply on a node that was not hit: %t, error %v", hit, err)
	}
	if e := faulttest.Heal(t, f, c); !e.Proven || e.Measures["calm_links"] != 2 {
		t.Errorf("heal: %+v", e)
	}
	checkNoTables(t, c)
}

func TestPacketFaultIsNotProvenWhereItDoesNotBite(t *testing.T) {
	need.Full(t)
	c := newNetCluster(t, 2)
	d := packetFaults[0]
	f := faulttest.MakeFault(t, d.kind, history.PlannedFault{Kind: d.kind.Name, ID: 1, Target: Pair, Args: d.args})
	f.(*packetFault).filter = filterSpec{Kind: losing, Share: 0}
	if e := faulttest.Inject(t, f, c); e.Proven || e.Skipped {
		t.Errorf("inject: %+v", e)
	}
	if e := faulttest.Heal(t, f, c); !e.Proven {
		t.Errorf("heal: %+v", e)
	}
	checkNoTables(t, c)
}

// TestPacketFaultsAreSeenOnlyWhereTheyAre holds what is taken for proof against a link that nothing
// disturbs.
func TestPacketFaultsAreSeenOnlyWhereTheyAre(t *testing.T) {
	c := newNetCluster(t, 2)
	for _, d := range packetFaults {
		f := faulttest.MakeFault(t, d.kind, history.PlannedFault{Kind: d.kind.Name, Target: Pair, Args: d.args}).(*packetFault)
		if f.shows(netspace.Trace{}) {
			t.Errorf("%s: a link of which nothing is known is judged", d.kind.Name)
		}
		// A busy machine may be as slow as the fault for a moment, but not each time.
		if !fault.Seen(t.Context(), func() bool {
			traces := slices.Collect(maps.Values(f.traces(t.Context(), c, []link{{"n1", "n2"}, {"n2", "n1"}})))
			return len(traces) == 2 && !slices.ContainsFunc(traces, f.shows)
		}) {
			t.Errorf("%s is seen each time where it is not", d.kind.Name)
		}
	}
}

func TestPacketFaultsRefuseBadPlans(t *testing.T) {
	for _, d := range packetFaults {
		name := d.kind.Name
		p := history.PlannedFault{Kind: name, Target: "middle", Args: d.args}
		if _, err := d.kind.New(p); err == nil || !strings.HasPrefix(err.Error(), "invalid "+name+` target "middle": must be one of one, `) {
			t.Errorf("%s: %v", name, err)
		}
		for arg := range d.args {
			for _, bad := range []string{"", "x", "-1", "-5ms", "NaN", "1e9", "99h"} {
				p := history.PlannedFault{Kind: name, Target: fault.One, Args: map[string]string{}}
				for k, v := range d.args {
					p.Args[k] = v
				}
				p.Args[arg] = bad
				if _, err := d.kind.New(p); err == nil || !strings.HasPrefix(err.Error(), "invalid "+name+" argument "+arg+" ") {
					t.Errorf("%s %s=%q: %v", name, arg, bad, err)
				}
			}
		}
	}
}

func TestPacketFaultsDrawWhatTheyTake(t *testing.T) {
	r := faulttest.Random()
	for _, d := range packetFaults {
		for range 500 {
			p := d.kind.Draw(r, LinkTargets)
			p.Kind = d.kind.Name
			if _, err := d.kind.New(p); err != nil {
				t.Fatalf("drew %+v: %v", p, err)
			}
		}
	}
}

func TestTargetLinks(t *testing.T) {
	order := []string{"n3", "n1", "n2", "n5", "n4"}
	for target, want := range map[string]int{fault.One: 8, fault.Leader: 8, Pair: 2, fault.Minority: 12, fault.All: 20} {
		if a := targetLinks(target, order, faulttest.Random()); len(a.links) != want || len(a.nodes) == 0 {
			t.Errorf("%s: %d links %v of %v, want %d", target, len(a.links), a.links, a.nodes, want)
		}
	}
	for range 100 {
		if a := targetLinks(Links, order[:2], faulttest.Random()); len(a.links) == 0 || a.text == "" {
			t.Errorf("links: %+v", a)
		}
	}
}

// hidden is a cluster whose namespaces cannot be looked into.
type hidden struct{ *netCluster }

func (c hidden) Host(node string) (fault.Host, bool) {
	h, up := c.netCluster.Host(node)
	h.NetNS = "/proc/self/ns/pid"
	return h, up
}

func TestPacketFaultIsHealedAgainUntilItIsProven(t *testing.T) {
	c := newNetCluster(t, 2)
	d := packetFaults[0]
	f := faulttest.MakeFault(t, d.kind, history.PlannedFault{Kind: d.kind.Name, ID: 1, Target: Pair, Args: d.args})
	faulttest.Inject(t, f, c)
	if e, err := f.Heal(t.Context(), hidden{c}); err == nil || e.Proven || e.Skipped {
		t.Errorf("heal that could not be looked at: %+v, error %v", e, err)
	}
	if e := faulttest.Heal(t, f, c); !e.Proven || e.Measures["calm_links"] != 2 || e.Measures["hit_packets"] == 0 {
		t.Errorf("heal again: %+v", e)
	}
}

func TestPercent(t *testing.T) {
	for share, want := range map[float64]string{0.14: "14 %", 0.29: "29 %", 0.025: "2.5 %"} {
		if got := percent(share); got != want {
			t.Errorf("percent(%v) = %q, want %q", share, got, want)
		}
	}
}
