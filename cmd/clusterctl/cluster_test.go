package main

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"rift/harness/built"
)

// maxWait is the max time for everything that these tests wait for. It only takes that long if
// something is broken.
const maxWait = 30 * time.Second

// TestCluster runs clusters of real nodes.
func TestCluster(t *testing.T) {
	bin := built.Dir(t)
	for name, test := range map[string]struct {
		nodes int
		run   func(*testing.T, testCluster)
	}{
		"tutorial":        {5, testTutorial},
		"members":         {3, testMembers},
		"failed start":    {2, testFailedStart},
		"every operation": {3, testEveryOperation},
		"supervise":       {3, testSupervise},
		"TLS":             {2, testTLS},
		"mutual TLS":      {2, testClientCertificate},
		"join token":      {2, testMissingJoinToken},
		"removed node":    {3, testRemovedNode},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test.run(t, newTestCluster(t, test.nodes, bin))
		})
	}
}

// testTutorial follows the tutorial in the original store's paper, with five real nodes.
func testTutorial(t *testing.T, c testCluster) {
	c.start(t).want(t, exitDone, "node1: ready at http://", "node5: ready at http://")
	for _, r := range c.replicas {
		pid, err := readPID(r.pidFile())
		if err != nil {
			t.Fatal(err)
		}
		if session, err := unix.Getsid(pid); err != nil || session != pid {
			t.Errorf("%s: process %d is in session %d, want its own (%v)", r.alias, pid, session, err)
		}
	}
	c.await(t, exitDone, "leader", "status")
	c.await(t, exitDone, `"healthy": true`, "status", "--json")
	c.call(t, "start").want(t, exitFailed, "node1: already running as process", "node5: already running as process")
	c.call(t, "start", "node2").want(t, exitFailed, "node2: already running as process")

	// Write on one node, read on every node.
	post(t, c.replicas[2], map[string]string{"user1": "batman", "user2": "robin"})
	for _, r := range c.replicas {
		wantValue(t, r, "user1", "batman")
		c.await(t, exitDone, "robin\n", "get", "user2", "--node", r.alias)
	}
	roundTrip(t, http.MethodDelete, c.replicas[3], "/key/user1", nil)
	for _, r := range c.replicas {
		wantValue(t, r, "user1", "")
	}
	c.await(t, exitFailed, `there is no key "user1"`, "get", "user1")

	// Kill the leader. Another one is elected, and the store continues to work.
	killed := c.node(c.leader(t))
	kill(t, killed)
	if leader := c.leader(t); leader == killed.alias {
		t.Fatalf("the leader is %s, which was killed", leader)
	}
	c.call(t, "status").want(t, exitFailed, "down", killed.alias+": ", "connection refused")
	alive := slices.DeleteFunc(slices.Clone(c.replicas), func(r replica) bool { return r == killed })
	post(t, alive[0], map[string]string{"user1": "joker"})
	c.await(t, exitDone, "revision ", "put", "user3", "alfred")
	for _, r := range alive {
		wantValue(t, r, "user1", "joker")
	}

	// The killed node comes back, and gets all data.
	c.start(t).want(t, exitDone, alive[0].alias+": already running as process", killed.alias+": ready at http://")
	wantValue(t, killed, "user1", "joker")
	c.await(t, exitDone, "leader", "status")
	c.await(t, exitDone, "revision ", "delete", "user3")
	c.await(t, exitDone, "there was no such key", "delete", "user3")
	c.await(t, exitDone, "revision ", "put", "old/1", "x")
	c.await(t, exitDone, "deleted ", "delete", "old/", "--prefix")
	c.call(t, "delete", "old/1").want(t, exitDone, "there was no such key")

	stopped := c.call(t, "stop")
	stopped.want(t, exitDone)
	if n := strings.Count(stopped.out, ": stopped (process "); n != 5 {
		t.Errorf("%d nodes were stopped, want 5", n)
	}
	c.checkStopped(t)
	c.call(t, "status").want(t, exitFailed, "no node is the leader")
	c.call(t, "stop").want(t, exitDone, "node1: was not running")
}

// checkStopped fails the test if a node runs or has a PID file.
func (c testCluster) checkStopped(t *testing.T) {
	t.Helper()
	for _, p := range processesOf(t, c.config) {
		t.Errorf("process %d still runs", p.pid)
		p.close()
	}
	for _, r := range c.replicas {
		if _, err := os.Stat(r.pidFile()); !os.IsNotExist(err) {
			t.Errorf("%s still exists (%v)", r.pidFile(), err)
		}
	}
}

// removeData removes the data of nodes.
func removeData(t *testing.T, nodes ...replica) {
	t.Helper()
	for _, r := range nodes {
		if err := os.RemoveAll(r.data()); err != nil {
			t.Fatal(err)
		}
	}
}

// kill kills a node with SIGKILL.
func kill(t *testing.T, r replica) {
	t.Helper()
	p, err := findProcess(r)
	if err != nil || p == nil {
		t.Fatalf("%s does not run: %v", r.alias, err)
	}
	defer p.close()
	if err := p.signal(unix.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := p.wait(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// testMembers restarts a cluster with its data, removes a node and adds it again, and replaces a
// node that has lost its data.
func testMembers(t *testing.T, c testCluster) {
	c.call(t, "start", "node2").want(t, exitFailed, "there is no cluster to join yet: also start node1")
	c.start(t).want(t, exitDone)
	c.await(t, exitDone, "revision ", "put", "k", "v")
	c.call(t, "stop").want(t, exitDone)
	c.start(t).want(t, exitDone)
	c.await(t, exitDone, "v\n", "get", "k")
	c.await(t, exitDone, `"value": "v"`, "get", "k", "--stale", "--json", "--node", "node3")

	c.await(t, exitDone, "node1  voter", "members")
	c.await(t, exitUsage, `unknown member "nod3" (did you mean "node3"?): must be one of node1, node2, node3`, "members", "remove", "nod3")
	c.call(t, "stop", "node3").want(t, exitDone, "node3: stopped")
	c.await(t, exitDone, "node2", "members", "remove", "node3")
	if got := c.call(t, "members", "--json").out; strings.Contains(got, "node3") {
		t.Error("node3 is still a member")
	}
	removeData(t, c.node("node3"))
	c.start(t, "node3").want(t, exitDone, "node3: ready")

	// The leader of the configuration loses its data: it must not found a second cluster.
	c.call(t, "stop", "node1").want(t, exitDone)
	removeData(t, c.node("node1"))
	c.start(t, "node1").want(t, exitDone, "node1: ready")
	c.await(t, exitDone, "v\n", "get", "k", "--node", "node1")
	c.await(t, exitDone, "leader", "status")
	c.call(t, "stop").want(t, exitDone)
	c.checkStopped(t)
}

// testFailedStart checks that errors have the name of the field, or a line of the log.
func testFailedStart(t *testing.T, c testCluster) {
	listener, err := net.Listen("tcp", c.replicas[1].rpc)
	if err != nil {
		t.Fatal(err)
	}
	c.call(t, "start").want(t, exitFailed, "node2: rpc_address: listen tcp", "address already in use")
	c.checkStopped(t)
	listener.Close()

	c.start(t).want(t, exitDone)
	c.call(t, "stop").want(t, exitDone)
	file := filepath.Join(c.replicas[1].data(), "wal", "00000001.wal")
	write(t, file, strings.Repeat("damage", 4096))
	log := read(t, c.replicas[1].logFile())
	failed := c.start(t, "node2")
	failed.want(t, exitFailed, "node2: the node exited (exit status 1)", fmt.Sprintf("node.log:%d: node: ", strings.Count(log, "\n")+1), "00000001.wal")
	c.checkStopped(t)

	// One of two nodes is not a majority. It runs, but never becomes ready.
	c.start(t, "node1", "--timeout", "1s").want(t, exitFailed,
		"node1: not ready in time, but process ", "is still running: ")
	c.await(t, exitFailed, "definitely did not happen", "put", "k", "v", "--timeout", "100ms")
	c.call(t, "stop").want(t, exitDone, "node1: stopped", "node2: was not running")
	c.checkStopped(t)
}
