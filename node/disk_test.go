package node

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
)

// TestAFullClusterGoesOn fills a cluster up to its quota, and makes room again.
func TestAFullClusterGoesOn(t *testing.T) {
	c := newCluster(t, 2, func(c *Config) {
		c.QuotaBytes = 50_000
		// Each response is checked, so the leader must keep its lease while the machine stalls.
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = 3*time.Second, 3*time.Second, 3*time.Second
	})
	value := strings.Repeat("x", 5000)
	session := c.call("n1", "POST", "/v1/sessions", "").body[len(`{"session":"`):][:16]
	once := []string{headerSession, session, headerSequence, "1"}
	if a := c.call("n2", "PUT", "/v1/kv/once", "done", once...); a.status != 200 {
		t.Fatal(a)
	}
	var full answer
	nodetest.Await(t, "the quota is reached", func() bool { full = c.call("n2", "PUT", "/v1/kv/x", value); return full.status != 200 })
	if e := full.failure(); full.status != 507 || e.Code != kv.CodeNoSpace || !e.Definite || !strings.Contains(e.Message, "the quota is 50000") {
		t.Errorf("%d %s", full.status, full.body)
	}
	for request, want := range map[string]int{
		"GET /v1/kv/x": 200, "DELETE /v1/kv/none": 200, "POST /v1/leases?ttl=5s": 507, "POST /v1/sessions": 507, "POST /key/y": 507,
		`POST /v1/txn {"then":[{"op":"add","key":"n","value":"1"}]}`: 507,
		`POST /v1/txn {"then":[{"op":"delete","key":"n"}]}`:          200,
	} {
		parts := append(strings.SplitN(request, " ", 3), "")
		if a := c.call("n2", parts[0], parts[1], parts[2]); a.status != want {
			t.Errorf("%s: %d %s, want %d", request, a.status, a.body, want)
		}
	}
	if a := c.call("n1", "PUT", "/v1/kv/once", "done", once...); a.status != 200 {
		t.Errorf("what was done before is asked for again: %d %s", a.status, a.body)
	}
	for _, id := range c.ids {
		nodetest.Await(t, "the alarm on "+id, func() bool {
			s := c.statusOf(id)
			return fmt.Sprint(s.Alarms) == "[quota]" && s.StateBytes >= s.QuotaBytes
		})
	}
	c.must("n1", "DELETE", "/v1/kv/x", "")
	c.must("n1", "POST", fmt.Sprintf("/v1/compact?revision=%d", c.statusOf("n1").Revision), "")
	if a := c.call("n2", "PUT", "/v1/kv/x", value); a.status != 200 {
		t.Errorf("there is room again: %d %s", a.status, a.body)
	}
	if s := c.statusOf("n1"); len(s.Alarms) > 0 {
		t.Errorf("%+v", s)
	}
}

// newClusterWithDisks starts nodes whose free space the test sets.
func newClusterWithDisks(t *testing.T, free []atomic.Uint64) *testCluster {
	w := newTestNetwork(t, loopback{})
	c := &testCluster{t: t, net: w, configs: map[string]Config{}, nodes: map[string]*Node{}}
	for i := range free {
		free[i].Store(1 << 40)
		config := nodetest.Config(fmt.Sprint("n", i+1))
		if i > 0 {
			config.Join = []string{c.configs["n1"].HTTPAddr}
		}
		host := w.host(config.ID)
		host.FreeSpace = func(string) (uint64, error) { return free[i].Load(), nil }
		n, err := Start(config, host, nodetest.Logger(t))
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			nodetest.Found(t, n.Init)
		}
		c.configs[config.ID], c.nodes[config.ID], c.ids = *n.config, n, append(c.ids, config.ID)
		t.Cleanup(func() { c.crash(config.ID) })
		c.awaitReady(config.ID)
	}
	return c
}

func TestOnlyAMajorityOfFullDisksStopsWrites(t *testing.T) {
	t.Parallel()
	free := make([]atomic.Uint64, 3)
	c := newClusterWithDisks(t, free)
	awaitAlarms := func(want string) {
		t.Helper()
		nodetest.Await(t, "the alarms "+want, func() bool { return fmt.Sprint(c.statusOf("n3").Alarms) == want })
	}
	free[0].Store(100 << 20)
	awaitAlarms("[disk:n1]")
	if a := c.call("n3", "PUT", "/v1/kv/x", "y"); a.status == 507 {
		t.Fatalf("one disk of three stops writes: %s", a.body)
	}
	c.must(c.leader("n2", "n3"), "PUT", "/v1/kv/x", "y")

	// The alarm outlasts the node, and counts when the next disk fills up.
	c.crash("n1")
	free[1].Store(100 << 20)
	awaitAlarms("[disk:n1 disk:n2]")
	nodetest.Await(t, "a refusal", func() bool { return c.call("n3", "PUT", "/v1/kv/x", "y").status == 507 })
	free[1].Store(1 << 40)
	c.must("n3", "PUT", "/v1/kv/x", "y")
	c.start("n1")
	awaitAlarms("[]")
}

// TestADiskThatFillsUp fills the disk of a follower that the quorum needs.
func TestADiskThatFillsUp(t *testing.T) {
	free := make([]atomic.Uint64, 2)
	c := newClusterWithDisks(t, free)
	c.must("n1", "PUT", "/v1/kv/x", "y")
	free[1].Store(100 << 20)
	nodetest.Await(t, "the alarm", func() bool {
		a := c.call("n1", "PUT", "/v1/kv/x", "y")
		return a.status == 507 && strings.Contains(a.body, "the disk is nearly full on n2")
	})
	nodetest.Await(t, "the alarm on the follower", func() bool {
		s := c.statusOf("n2")
		return s.DiskShort && s.DiskFree == 100<<20 && fmt.Sprint(s.Alarms) == "[disk:n2]"
	})
	c.must("n1", "DELETE", "/v1/kv/x", "")
	free[1].Store(1 << 40)
	c.must("n1", "PUT", "/v1/kv/x", "y")
}
