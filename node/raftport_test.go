package node

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"rift/node/internal/nodetest"
	"rift/node/internal/peers"
)

// A greeting is a connection to a Raft port, on which the test has sent the given text.
type greeting struct {
	*bufio.Reader
	refused bool // by the node's welcome
}

// greet connects to an address, sends a text, and reads the node's welcome.
func greet(t *testing.T, address, text string) greeting {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(nodetest.Patience))
	fmt.Fprint(conn, text)
	g := greeting{Reader: bufio.NewReader(conn)}
	_, _ = g.ReadString('\n') // the protocol's name
	welcome, err := g.ReadString('\n')
	if err != nil {
		t.Fatalf("read the welcome: %v", err)
	}
	g.refused = strings.Contains(welcome, `"refused"`)
	return g
}

// wantClosed waits until the node has closed the connection.
func (g greeting) wantClosed(t *testing.T, what string) {
	t.Helper()
	if rest, err := io.ReadAll(g); len(rest) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("%s: the node kept the connection: %q, %v", what, rest, err)
	}
}

// oldHello returns the handshake of a release that proves nothing.
func oldHello(purpose, id string) string {
	return fmt.Sprintf("rift1\n{\"purpose\":%q,\"id\":%q}\n", purpose, id)
}

// wantGuarded checks that a node's Raft port refuses connections without a valid proof.
func wantGuarded(t *testing.T, n *Node, member string) {
	t.Helper()
	for _, id := range []string{"stranger", member} {
		if !greet(t, n.config.RaftAddr, oldHello("raft", id)).refused {
			t.Fatalf("%s accepts %s without a proof", n.config.ID, id)
		}
		hello := strings.Replace(oldHello("raft", id), "}", `,"proves":true}`, 1)
		greet(t, n.config.RaftAddr, hello+"rift1\n{\"by_token\":\"0\",\"by_process\":\"0\"}\n").wantClosed(t, "a wrong proof")
	}
}

func TestAuthenticationClosesTheRaftPortWithoutAJoinToken(t *testing.T) {
	c := newCluster(t, 3, nil)
	early := greet(t, c.configs["n3"].RaftAddr, oldHello("raft", "n1"))
	if early.refused {
		t.Fatal("the port is closed before authentication is on")
	}
	c.guard()
	early.wantClosed(t, "a connection from before authentication")
	wantGuarded(t, c.nodes["n3"], "n1")

	// A restarted node that cannot reach the leader has not applied its log.
	c.crash("n3")
	c.isolate("n3")
	wantGuarded(t, c.start("n3"), "n1")

	c.net.heal()
	for _, id := range c.ids {
		c.crash(id)
		c.start(id)
		c.awaitReady(c.ids...)
	}
	c.wipe("n1")
	if !greet(t, c.start("n1").config.RaftAddr, oldHello("admit", "n2")).refused {
		t.Error("anybody can admit a node that has lost its data")
	}
}

func TestNodesCanChangeTheirJoinTokenOneByOne(t *testing.T) {
	c := newCluster(t, 3, func(c *Config) { c.JoinToken = "the first" })
	for _, id := range c.ids {
		c.crash(id)
		config := c.configs[id]
		config.JoinToken = "the second"
		c.configs[id] = config
		c.start(id)
		c.awaitReady(c.ids...)
	}
	wantGuarded(t, c.nodes["n1"], "n2")
}

// A recordedConn keeps a copy of everything that is written to it.
type recordedConn struct {
	net.Conn
	sent *sharedBuffer
}

func (c recordedConn) Write(b []byte) (int, error) {
	c.sent.Write(b)
	return c.Conn.Write(b)
}

func TestRecordedProofsCannotBeReplayed(t *testing.T) {
	const token = "a secret of the members"
	config := nodetest.Config("n1")
	config.InMemory, config.JoinToken = true, token
	n1 := startNode(t, config)
	nodetest.Await(t, "n1 leads", n1.node.Leading)

	var mu sync.Mutex
	var recordings []*sharedBuffer
	host := nodetest.Host()
	host.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := nodetest.Host().Dial(ctx, address)
		if err != nil {
			return nil, err
		}
		mu.Lock()
		defer mu.Unlock()
		recordings = append(recordings, new(sharedBuffer))
		return recordedConn{conn, recordings[len(recordings)-1]}, nil
	}
	config.ID, config.Join, config.Learner = "n2", []string{n1.HTTPAddr()}, true
	n2, err := Start(config, host, nodetest.Logger(t))
	if err != nil {
		t.Fatal(err)
	}
	defer n2.stop()
	nodetest.Await(t, "n2 is ready", func() bool { return n2.node.Ready() == nil })

	handshakes, joins := 0, 0
	mu.Lock()
	defer mu.Unlock()
	for _, recording := range recordings {
		sent := recording.String()
		if strings.Contains(sent, token) {
			t.Fatalf("n2 sent the join token: %q", sent)
		}
		if lines := strings.SplitAfterN(sent, "\n", 5); strings.Contains(sent, `"by_token"`) {
			handshakes++
			greet(t, n1.config.RaftAddr, strings.Join(lines[:4], "")).wantClosed(t, "a replayed handshake")
		}
		if at := strings.Index(sent, "POST /v1/members"); at >= 0 {
			joins++
			r, err := http.ReadRequest(bufio.NewReader(strings.NewReader(sent[at:])))
			if err != nil {
				t.Fatal(err)
			}
			r.RequestURI, r.URL.Scheme, r.URL.Host, r.Close = "", "http", n1.HTTPAddr(), true
			response, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			body, _ := io.ReadAll(response.Body)
			if response.Body.Close(); !bytes.Contains(body, []byte("has been used")) {
				t.Errorf("a replayed join: %s: %s", response.Status, body)
			}
		}
	}
	if handshakes == 0 || joins == 0 {
		t.Errorf("recorded %d handshakes and %d joins", handshakes, joins)
	}
}

// The test plays a leader of a release without proofs, which is then upgraded.
func TestAnOlderLeaderIsAcceptedUntilItIsUpgraded(t *testing.T) {
	raftPort, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	defer raftPort.Close()
	var upgraded atomic.Bool
	serving.Go(func() {
		for conn, err := raftPort.Accept(); err == nil; conn, err = raftPort.Accept() {
			welcome := map[bool]string{false: `{"id":"old"}`, true: `{"id":"old","challenge":"c"}`}[upgraded.Load()]
			fmt.Fprintf(conn, "rift1\n%s\n", welcome)
			_, _ = io.Copy(io.Discard, conn)
			conn.Close()
		}
	})
	var shown atomic.Value
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v1/status":
			_ = json.NewEncoder(w).Encode(map[string]any{"leader": map[string]string{"id": "old", "raft": raftPort.Addr().String()}})
		case "/v1/members":
			shown.Store(r.Header.Get(peers.HeaderJoinToken))
		default:
			http.Error(w, `{"error":{"code":"not_found","definite":true}}`, http.StatusNotFound)
		}
	}))
	defer web.Close()

	config := nodetest.Config("n2")
	config.InMemory, config.JoinToken, config.Join = true, "secret", []string{web.Listener.Addr().String()}
	n := startNode(t, config)
	nodetest.Await(t, "the old leader gets the token", func() bool { return shown.Load() == "secret" })
	if !greet(t, n.config.RaftAddr, oldHello("admit", "stranger")).refused {
		t.Error("a stranger has admitted the node")
	}
	greet(t, n.config.RaftAddr, oldHello("admit", "old")).wantClosed(t, "an admission")
	open := greet(t, n.config.RaftAddr, oldHello("raft", "old"))
	if open.refused {
		t.Fatal("the old leader is refused")
	}
	upgraded.Store(true)
	open.wantClosed(t, "after the upgrade")
	wantGuarded(t, n, "old")
}
