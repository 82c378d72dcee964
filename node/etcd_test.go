package node

import (
	"context"
	"errors"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"

	"rift/node/internal/nodetest"
)

func (c *testCluster) etcdConn(id string) *grpc.ClientConn {
	conn, err := grpc.NewClient(c.configs[id].HTTPAddr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { conn.Close() })
	return conn
}

// Clients of etcd expect that a member's revision never goes back.
func TestARestartedNodeShowsEtcdClientsNoOldState(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, nil)
	c.must("n1", "PUT", "/v1/kv/a", "1")
	c.crash("n1")
	c.crash("n2")
	c.start("n1")
	const read = `{"key":"YQ==","serializable":true}`
	if a := c.call("n1", "POST", "/v3/kv/range", read); !strings.Contains(a.body, "no leader") {
		t.Errorf("without a quorum: %+v", a)
	}
	c.start("n2")
	if a := c.must("n1", "POST", "/v3/kv/range", read); !strings.Contains(a.body, `"MQ=="`) {
		t.Errorf("with a quorum: %+v", a)
	}
}

func TestAnEtcdWatchThatRequiresALeaderEndsWithoutOne(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2, nil)
	ctx, cancel := context.WithTimeout(metadata.AppendToOutgoingContext(t.Context(), "hasleader", "true"), nodetest.Patience)
	defer cancel()
	watches := pb.NewWatchClient(c.etcdConn("n1"))
	var stream pb.Watch_WatchClient
	nodetest.Await(t, "a watch", func() bool {
		var err error
		if stream, err = watches.Watch(ctx); err == nil {
			stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("a")}}})
			_, err = stream.Recv()
		}
		return err == nil
	})
	c.crash("n2")
	if _, err := stream.Recv(); !errors.Is(err, rpctypes.ErrGRPCNoLeader) {
		t.Errorf("the watch ended with %v", err)
	}
}
