package gateway_test

import (
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"rift/node"
	"rift/node/rpc"
)

// replace stops a group's only node, and founds a blank cluster at its address.
func replace(t *testing.T, old server) server {
	old.stop()
	return startNode(t, "blank", func(c *node.Config) { c.HTTPAddr = old.address })
}

func TestGatewayDoesNotStartWithABlankGroup(t *testing.T) {
	t.Parallel()
	meta, g1, g2 := startNode(t, "meta"), startNode(t, "g1"), startNode(t, "g2")
	startGateway(t, inFrontOfGroups(false, meta, g1, g2)).stop()
	blank := startNode(t, "blank")
	wantMismatch(t, inFrontOfGroups(false, meta, g1, blank), "group g2: this cluster is not a group")
	wantMismatch(t, inFrontOfGroups(false, blank, g1, g2), "the metadata group has no shard map")
	wantMismatch(t, inFrontOfGroups(false, blank, startNode(t, "g1"), g2), "the metadata group has no shard map")
}

func TestRunningGatewayDoesNotServeFromABlankGroup(t *testing.T) {
	t.Parallel()
	meta, g1, g2 := startNode(t, "meta"), startNode(t, "g1"), startNode(t, "g2")
	g := startGateway(t, inFrontOfGroups(false, meta, g1, g2))
	g.expect("PUT /v1/kv/z zest")
	blank := replace(t, g2)
	g.expect("GET /v1/kv/z?timeout=300ms", `"no_leader"`)
	g.expect("PUT /v1/kv/z?timeout=300ms zucchini", `"no_leader"`)
	conn := must(grpc.NewClient(g.address, grpc.WithTransportCredentials(insecure.NewCredentials())))
	defer conn.Close()
	if _, err := rpc.NewKVClient(conn).Put(testContext(t), &rpc.PutRequest{Key: "z"}); err == nil {
		t.Error("a write over gRPC has succeeded")
	}
	blank.expect("GET /v1/kv/z", "key_not_found")
	g.expect("PUT /v1/kv/a apple")

	replace(t, meta)
	g.expect(`PUT /v1/auth/users/root?timeout=300ms {"password":"pw","roles":["root"]}`, `"no_leader"`)
}
