package disks

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/board"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/lossyfs"
)

// downCluster may be asked to kill a node that is down, as real clusters may.
type downCluster struct{ *faulttest.DiskCluster }

func (downCluster) Kill(context.Context, string) error { return nil }

func TestPowerHitsANodeThatIsDown(t *testing.T) {
	c := downCluster{faulttest.NewDiskCluster(t, 1)}
	const killer = 99
	faulttest.Check(t, c.Board().Claim("n1", killer, "being damaged"))
	faulttest.Check(t, c.DiskCluster.Kill(t.Context(), "n1"))
	f := faulttest.MakeFault(t, Power, history.PlannedFault{Target: "n1"})
	if e := faulttest.Inject(t, f, c); !e.Skipped {
		t.Errorf("while another fault needs its files: %+v", e)
	}
	faulttest.Check(t, c.Board().Claim("n1", killer, board.Killed))
	if e := faulttest.Inject(t, f, c); !e.Proven || e.Measures["lost_bytes"] <= 0 || c.Size("n1", faulttest.LooseFile) != 0 {
		t.Errorf("inject: %+v", e)
	}
	healed := faulttest.Heal(t, f, c)
	if _, up := c.Host("n1"); up || !healed.Proven || !c.Disk("n1").Mounted() {
		t.Errorf("the node must stay down, on a mounted disk; up: %t, heal: %+v", up, healed)
	}
}

// simulatedCluster says that its nodes write outside their disks.
type simulatedCluster struct {
	*faulttest.DiskCluster
	off []string
}

func (c *simulatedCluster) PowerOff(node string) { c.off = append(c.off, node) }

func (*simulatedCluster) WrittenElsewhere(string, time.Duration) []string {
	return []string{"/run/store.pid", "/tmp/journal"}
}

func TestPowerAsksASimulatedCluster(t *testing.T) {
	c := &simulatedCluster{DiskCluster: faulttest.NewDiskCluster(t, 1)}
	outages := []outage{{host: fault.Host{Node: "n1"}}}
	faulttest.Check(t, (&power{loss: lossyfs.All}).fail(t.Context(), c, outages))
	if !slices.Equal(c.off, []string{"n1"}) || !slices.Equal(outages[0].elsewhere, []string{"/tmp/journal"}) {
		t.Errorf("powered off %q, which writes to %q", c.off, outages[0].elsewhere)
	}
}

func TestPowerProvesNothingOnADiskThatIsNotUsed(t *testing.T) {
	elsewhere := []string{"/var/lib/store/journal"}
	unsynced := lossyfs.Lost{Names: []string{"a"}}
	for _, c := range []struct {
		outages []outage
		proven  bool
		says    string
	}{
		{[]outage{{}}, false, "has written nothing"},
		{[]outage{{writes: 2, elsewhere: elsewhere, lost: unsynced}}, false, "only 2 times, and writes to files outside it: /var/lib/store/journal"},
		{[]outage{{writes: 2}}, true, "lost nothing"},
		{[]outage{{writes: 500, elsewhere: elsewhere}}, true, "writes to files outside it"},
		{[]outage{{writes: 500}, {}}, true, "has written nothing"},
		{[]outage{{writes: 500}, {elsewhere: elsewhere}}, false, "writes to files outside it"},
	} {
		var e history.Evidence
		for i := range c.outages {
			c.outages[i].gone, e.Nodes = true, append(e.Nodes, "n1")
		}
		new(power).describe(&e, c.outages)
		if e.Proven != c.proven || !strings.Contains(e.Summary, c.says) || (e.Measures["data_writes"] > 0) != c.proven {
			t.Errorf("%+v: %+v", c.outages, e)
		}
	}
}
