package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"rift/node/internal/nodetest"
)

func TestARemovedNodeEnds(t *testing.T) {
	for name, test := range map[string]struct{ leads, down, snapshot, noJoin bool }{
		"a follower":           {},
		"the leader":           {leads: true},
		"down":                 {down: true},
		"down with a snapshot": {down: true, snapshot: true},
		"down without -join":   {down: true, noJoin: true},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, nil, func(c *testCluster) {
				t := c.t
				wantEnd := func(n *Node) {
					t.Helper()
					if reason := failed(t, n); !strings.Contains(reason, "was removed from its cluster") {
						t.Errorf("it ended with %q", reason)
					}
				}
				if test.leads {
					c.must("n1", "POST", "/v1/leader/transfer?to=n3", "")
				}
				if test.snapshot {
					c.must("n3", "POST", "/v1/snapshot", "")
				}
				if test.down {
					c.crash("n3")
				}
				nodetest.Await(t, "n3 is removed", func() bool {
					c.call("n1", "DELETE", "/v1/members/n3", "")
					voters, _ := c.told("n1", "?consistency=linearizable")
					return !slices.Contains(voters, "n3")
				})
				if !test.down {
					wantEnd(c.nodes["n3"])
					c.crash("n3")
				}
				if config := c.configs["n3"]; test.noJoin {
					config.Join = nil
					c.configs["n3"] = config
				}
				n := c.start("n3")
				nodetest.Await(t, "n3 ends", func() bool {
					if n.node.Ready() == nil {
						t.Fatal("a removed node is ready")
					}
					return len(n.Failed()) > 0
				})
				wantEnd(n)

				// An older version would ask to join.
				join := fmt.Sprintf(`{"id":"n3","raft":%q,"voter":true}`, n.config.RaftAddr)
				nodetest.Await(t, "a refusal", func() bool { return c.call("n1", "POST", "/v1/members", join).status == 404 })

				c.wipe("n3", "n1")
				c.start("n3")
				c.awaitReady("n3")
			})
		})
	}
}

// A member does not join again when it is restarted, so it needs no join token.
func TestARestartNeedsNoJoinToken(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, func(c *Config) { c.JoinToken = "a secret of the cluster" })
	c.crash("n3")
	config := c.configs["n3"]
	config.JoinToken = ""
	c.configs["n3"] = config
	n := c.start("n3")
	c.awaitReady("n3")
	if len(n.Failed()) > 0 {
		t.Error(<-n.Failed())
	}
}
