package node

import (
	"testing"

	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
)

// A write on a leader without a quorum is logged and not committed: nobody can say what becomes of
// it.
func TestAWriteWithoutAQuorumIsUnknown(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	leader := c.leader()
	c.isolate(leader)
	e := c.call(leader, "PUT", "/v1/kv/x?forward=false", "y").failure()
	switch {
	case e.Code == kv.CodeLeadershipLost && !e.Definite: // as it should be
	case e.Definite && (e.Code == kv.CodeNoLeader || e.Code == kv.CodeNotLeader):
		// it had already stepped down
	default:
		t.Errorf("%+v", e)
	}
	if e := c.call(leader, "PUT", "/v1/kv/x?timeout=100ms", "y").failure(); !e.Definite {
		t.Errorf("a write without a leader: %+v", e)
	}
	if e := c.call(leader, "GET", "/v1/kv/x?timeout=100ms", "").failure(); !e.Definite {
		t.Errorf("a read without a leader: %+v", e)
	}
	if c.statusOf(leader).ID != leader {
		t.Error("a node without a leader does not show its status")
	}
	if e := c.call(leader, "GET", "/readyz", "").failure(); e.Code != kv.CodeNoLeader {
		t.Errorf("readyz: %+v", e)
	}
}

// A leader whose disk hangs cannot lead. It must not keep the others from electing one that can,
// and it must be of use again when its disk is (hashicorp/raft issues 503, 612, 614).
func TestALeaderWhoseDiskHangsStepsDown(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	leader := c.leader()
	c.net.hang(leader, true)
	defer c.net.hang(leader, false)
	a := c.call(leader, "PUT", "/v1/kv/x?forward=false", "lost or not")
	if e := a.failure(); a.status == 200 || e.Definite && e.Code != kv.CodeNotLeader && e.Code != kv.CodeNoLeader {
		t.Errorf("the write on the hanging disk: %+v", e)
	}
	next := c.leader(c.others(leader)...)
	c.must(next, "PUT", "/v1/kv/x", "new")
	c.net.hang(leader, false)
	if got := c.must(leader, "GET", "/v1/kv/x", "").value(); got != "new" {
		t.Errorf("the node whose disk hung reads %q", got)
	}
	nodetest.Await(t, "all nodes have the same log", func() bool {
		return c.statusOf(leader).LastLogIndex == c.statusOf(c.leader()).LastLogIndex
	})
}
