package node

import (
	"net/http"
	"strings"
	"testing"

	"rift/node/internal/config"
)

func TestMembersKnowANodeByItsHostName(t *testing.T) {
	named := diskConfig(t)
	named.HTTPAddr, named.RaftAddr = "localhost:0", "localhost:0"
	onDisk(t, named, func(c *testCluster) {
		if members := string(c.must("n1", http.MethodGet, "/v1/members", "").body); !strings.Contains(members, "localhost:") || strings.Contains(members, "127.0.0.1") {
			t.Errorf("members: %s", members)
		}
	})
	for _, bad := range []string{"kv", "kv:", "kv:http", "kv:70000", "10.0.0.300:1", "a/b:1", ":1"} {
		if config.ValidAddress(bad) == nil {
			t.Errorf("%q counts as an address", bad)
		}
	}
}
