package node

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"rift/node/internal/nodetest"
	"rift/node/internal/storage"
)

// An upload stalls until another node has accepted a write. It gets an answer only if the leader
// hands over while it still waits for its clients.
func TestShutdownHandsOverBeforeItDrains(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	leader := c.leader()
	n := c.nodes[leader]
	n.drain = 2 * nodetest.Patience // without the handover, the wait for a leader fails first
	conn, err := net.Dial("tcp", n.HTTPAddr())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(nodetest.Patience))
	answers := bufio.NewReader(conn)
	fmt.Fprint(conn, "PUT /v1/kv/slow?timeout=1m HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n")
	if _, err := http.ReadResponse(answers, nil); err != nil {
		t.Fatal(err)
	}

	delete(c.nodes, leader)
	stopped := make(chan error, 1)
	go func() { stopped <- n.Shutdown() }()
	next := c.leader()
	// It must not keep the leadership either if it gets it back.
	c.call(next, "POST", "/v1/leader/transfer?to="+leader, "")
	c.must(c.leader(), "PUT", "/v1/kv/x", "y")

	fmt.Fprint(conn, "v")
	if _, err := http.ReadResponse(answers, nil); err != nil {
		t.Errorf("writes continued only after the upload was cut off: %v", err)
	}
	if err := <-stopped; err != nil {
		t.Error(err)
	}
}

// A rolling restart stops the next node once the last one is ready, and then needs it for a quorum.
func TestANodeIsReadyOnceItHasCaughtUp(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, nil)
	c.must("n3", "POST", "/v1/snapshot", "")
	c.crash("n3")
	c.must("n1", "PUT", "/v1/kv/x", "missed")
	var hangs atomic.Bool
	hangs.Store(true)
	defer hangs.Store(false)
	disk := c.net.disks[c.configs["n3"].DataDir]
	disk.Logs = &hangingStore{disk.Logs, hangs.Load}
	n := c.start("n3")
	nodetest.Await(t, "n3 knows the leader", func() bool { return n.node.Leader().ID != "" })
	if n.node.Ready() == nil {
		t.Error("n3 is ready without the last write")
	}
	hangs.Store(false)
	c.awaitReady("n3")
}

func TestALoadingNodeKeepsNoClientWaiting(t *testing.T) {
	c := newCluster(t, 1, nil)
	c.crash("n1")
	host := c.net.host("n1")
	open := host.OpenStorage
	host.OpenStorage = func(o storage.Options) (*storage.Storage, error) {
		if a := c.call("n1", "GET", "/healthz", ""); errors.Is(a.err, context.DeadlineExceeded) {
			t.Error("the port is open, and nobody answers")
		}
		return open(o)
	}
	n, err := Start(c.configs["n1"], host, nodetest.Logger(t))
	if err != nil {
		t.Fatal(err)
	}
	c.nodes["n1"] = n
	c.awaitReady("n1")
}
