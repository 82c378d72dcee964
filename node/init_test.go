package node

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"rift/node/internal/kv"
	"rift/node/internal/nodetest"
)

// wantWaiting checks that a node serves nothing, and names the next step.
func (c *testCluster) wantWaiting(id, step string) {
	c.t.Helper()
	for _, request := range []string{"GET /readyz", "GET /v1/kv/city", "GET /v1/kv/city?consistency=stale", "PUT /v1/kv/city"} {
		method, target, _ := strings.Cut(request, " ")
		if a := c.call(id, method, target, ""); a.failure().Code != kv.CodeNoLeader {
			c.t.Errorf("%s at %s: status %d, code %q; want no_leader", request, id, a.status, a.failure().Code)
		}
	}
	if err := c.nodes[id].node.Ready(); err == nil || !strings.Contains(err.Error(), step) {
		c.t.Errorf("%s does not name the next step: %v", id, err)
	}
}

func TestAFirstNodeThatLostItsDataFoundsNoSecondCluster(t *testing.T) {
	c := newCluster(t, 3, func(c *Config) { c.ClusterID = "fixed" })
	c.must("n1", "PUT", "/v1/kv/city", "Paris")
	c.wipe("n1")
	c.isolate("n1")
	c.start("n1")
	c.wantWaiting("n1", "node init "+c.nodes["n1"].HTTPAddr())

	c.net.heal()
	c.wipe("n1", "n1", "n2", "n3")
	c.start("n1")
	c.awaitReady("n1")
	if got := c.must("n1", "GET", "/v1/kv/city", "").value(); got != "Paris" {
		t.Errorf("after rejoining, n1 reads %q", got)
	}
}

func TestARepeatedInitFoundsNoSecondCluster(t *testing.T) {
	c := newCluster(t, 3, nil)
	want := Founding{Cluster: c.statusOf("n1").Cluster}
	if got, err := c.nodes["n2"].Init(t.Context()); got != want || err != nil {
		t.Errorf("on a member: %+v, %v; want %+v", got, err, want)
	}

	// Only n3 still has the data, and it is down.
	c.crash("n3")
	for _, id := range []string{"n1", "n2"} {
		c.wipe(id, "n1", "n2", "n3")
	}
	c.start("n1")
	c.start("n2")
	if got, err := c.nodes["n1"].Init(t.Context()); err == nil || kv.ErrorOf(err).Code != kv.CodeUnreachable {
		t.Errorf("while n3 is down: %+v, %v", got, err)
	}
	c.start("n3")
	if got, err := Init(t.Context(), c.configs["n1"], nodetest.Host()); got != want || err != nil {
		t.Errorf("once n3 is up: %+v, %v; want %+v", got, err, want)
	}
	c.wantWaiting("n1", "-join")
}

func TestInitOnEveryNodeFoundsOneCluster(t *testing.T) {
	c := newCluster(t, 3, nil)
	for _, id := range c.ids {
		c.wipe(id, c.ids...)
	}
	results := make(chan Founding)
	for _, id := range c.ids {
		c.start(id)
		config := c.configs[id]
		go func() {
			result, err := Init(t.Context(), config, nodetest.Host())
			if err != nil {
				t.Error(err)
			}
			results <- result
		}()
	}
	founded := 0
	for range c.ids {
		if (<-results).Founded {
			founded++
		}
	}
	if founded != 1 {
		t.Fatalf("%d clusters were founded", founded)
	}
	c.awaitReady(c.ids...)
}

func TestInitNeedsTheJoinToken(t *testing.T) {
	config := nodetest.Config("n1")
	config.JoinToken = "the secret"
	n, err := Start(config, nodetest.Host(), nodetest.Logger(t))
	if err != nil {
		t.Fatal(err)
	}
	defer n.stop()
	ctx, cancel := context.WithTimeout(t.Context(), nodetest.Patience)
	defer cancel()
	for _, token := range []string{"", "a guess"} {
		_, err := Init(ctx, Config{HTTPAddr: n.HTTPAddr(), JoinToken: token}, nodetest.Host())
		if e, ok := errors.AsType[*Error](err); !ok || e.Code != CodeUnauthenticated {
			t.Errorf("with the token %q: %v", token, err)
		}
	}
	if got, err := Init(ctx, *n.config, nodetest.Host()); !got.Founded || err != nil {
		t.Errorf("with the right token: %+v, %v", got, err)
	}
}

// The node was the leader, so it is called only after an election, while Init is in progress.
func TestANodeThatItsClusterCallsFoundsNoSecondOne(t *testing.T) {
	c := newCluster(t, 3, nil)
	c.wipe("n1")
	config := c.configs["n1"]
	config.ElectionTimeout = time.Hour // the node listens until it is called
	c.configs["n1"] = config
	c.start("n1")
	got, err := Init(t.Context(), config, nodetest.Host())
	if err == nil || kv.ErrorOf(err).Code != kv.CodeOperationRefused || !strings.Contains(err.Error(), "-join") {
		t.Errorf("%+v, %v", got, err)
	}
}
