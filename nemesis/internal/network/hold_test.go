//go:build linux

package network

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"rift/harness/history"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
	"rift/nemesis/internal/reach"
)

// electing is a cluster whose leader a test changes.
type electing struct {
	*netCluster
	elected atomic.Bool
}

func (c *electing) Leader(context.Context) (string, error) {
	if c.elected.Load() {
		return "n3", nil
	}
	return "n2", nil
}

func TestTrafficIsHeldAcrossAChangeOfLeader(t *testing.T) {
	c := &electing{netCluster: newNetCluster(t, 3)}
	f := faulttest.MakeFault(t, Hold, history.PlannedFault{Target: fault.Leader, Args: map[string]string{argDirection: Outgoing, argLate: "1ms"}})
	released := make(chan history.Evidence, 1)
	f.(fault.Reporter).Report(func(_ string, _ time.Duration, e history.Evidence, _ error) { released <- e })
	if e := faulttest.Inject(t, f, c); !e.Proven || !slices.Equal(e.Links, []link{{"n2", "n1"}, {"n2", "n3"}}) {
		t.Fatalf("inject: %+v", e)
	}
	if cut, err := reach.CutLinks(c); err != nil || len(cut) != 2 {
		t.Errorf("other faults see the cut links %v, error %v", cut, err)
	}
	// UDP, which nothing retransmits: a datagram that arrives is the one that was held.
	old, follower := c.udp("n2"), c.udp("n1")
	_, err := old.WriteToUDPAddrPort([]byte("stale"), c.Peer("n1"))
	faulttest.Check(t, err)
	b := make([]byte, 16)
	faulttest.Check(t, follower.SetReadDeadline(time.Now().Add(50*time.Millisecond)))
	if n, err := follower.Read(b); err == nil {
		t.Errorf("%q arrived before the election", b[:n])
	}
	c.elected.Store(true)
	faulttest.Check(t, follower.SetReadDeadline(time.Now().Add(time.Minute)))
	if n, err := follower.Read(b); err != nil || string(b[:n]) != "stale" {
		t.Errorf("after the election %q arrived, error %v", b[:n], err)
	}
	if e := <-released; e.Measures["released_packets"] < 3 || !strings.Contains(e.Summary, "from n2 to n3") {
		t.Errorf("release: %+v", e)
	}
	if e := faulttest.Heal(t, f, c); !e.Proven || e.Measures["calm_links"] != 2 || c.Board().Withheld() != nil {
		t.Errorf("heal: %+v", e)
	}
}
