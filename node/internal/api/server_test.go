package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"rift/node/internal/api/httpcodec"
	"rift/node/internal/api/service"
	"rift/node/internal/cluster"
	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/load"
	"rift/node/internal/nodetest"
	"rift/node/internal/peers"
)

// startServer starts a node that is alone in its cluster, and its server. It ends with the test, or
// with stop.
func startServer(t *testing.T) (srv *Server, stop func()) {
	t.Helper()
	config, host := nodetest.Config("n1"), nodetest.Host()
	config.ElectionTimeout = time.Minute // reads give up after it, and one node never needs it
	listener, err := host.Listen(config.RaftAddr)
	if err != nil {
		t.Fatal(err)
	}
	web, err := host.Listen(config.HTTPAddr)
	if err != nil {
		t.Fatal(err)
	}
	config.RaftAddr, config.HTTPAddr = listener.Addr().String(), web.Addr().String()
	under, logger := load.NewLoad(config.MaxRequests), nodetest.Logger(t)
	n, err := cluster.New(&config, host, listener, under, logger)
	if err != nil {
		t.Fatal(err)
	}
	srv = New(n.Context(), service.New(&config, n, service.Parts{Load: under, Logger: logger, Expires: func() uint64 { return 0 }, Failed: n.Fail}))
	n.Run(srv.AnswerNode)
	srv.Serve(web)
	stop = sync.OnceFunc(func() { _ = n.Stop(srv.Stop) })
	t.Cleanup(stop)
	nodetest.Found(t, n.Init)
	nodetest.Await(t, "it leads", n.Leading)
	return srv, stop
}

// A request that makes its handler panic must not end the node, also when a follower sent it on.
func TestOneRequestCannotEndTheNode(t *testing.T) {
	srv, _ := startServer(t)
	srv.http.Handler = srv.timed("", func(http.ResponseWriter, *http.Request) error { panic("on purpose") })
	answered := httptest.NewRecorder()
	srv.http.Handler.ServeHTTP(answered, httptest.NewRequestWithContext(t.Context(), "PUT", "http://localhost/v1/kv/x", nil))
	x := peers.Exchange{Method: "PUT", Target: "/v1/kv/x", Header: http.Header{}}
	passedOn, err := srv.AnswerNode(x.AppendTo(nil))
	if err != nil {
		t.Fatal(err)
	}
	for _, answer := range [][]byte{answered.Body.Bytes(), passedOn[bytes.IndexByte(passedOn, '{'):]} {
		var body peers.ErrorBody
		if err := json.Unmarshal(answer, &body); err != nil || body.Error.Code != kv.CodeInternal || body.Error.Definite {
			t.Errorf("the answer is %s", answer)
		}
	}
}

// What a follower says of a forwarded write depends on how far the request got.
func TestForwardingTellsHowFarItGot(t *testing.T) {
	breaks, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer breaks.Close()
	go func() {
		for conn, err := breaks.Accept(); err == nil; conn, err = breaks.Accept() {
			_, _ = conn.Read(make([]byte, 1))
			conn.Close()
		}
	}()
	over := make(chan struct{})
	hangs, retreats, starts := nodetest.Wire(t), nodetest.Wire(t), nodetest.Wire(t)
	hangs.Answer(func([]byte) ([]byte, error) { <-over; return nil, nil })
	defer close(over)
	retreats.Answer((&Server{http: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		httpcodec.WriteJSON(w, http.StatusMisdirectedRequest, peers.ErrorBody{Error: kv.Definite(kv.CodeNotLeader, "not me")})
	})}, ctx: t.Context()}).AnswerNode)
	srv, _ := startServer(t)
	wire := nodetest.Wire(t)
	srv.ask = func(to string, question []byte, patience time.Duration) ([]byte, bool, error) {
		return wire.AskOnce(raft.ServerAddress(to), question, patience)
	}
	for _, test := range []struct {
		address  raft.ServerAddress
		code     kv.Code
		definite bool
	}{
		{"127.0.0.1:1", kv.CodeNoLeader, true},
		{raft.ServerAddress(breaks.Addr().String()), kv.CodeLeadershipLost, false},
		{hangs.LocalAddr(), kv.CodeTimeout, false},
		{retreats.LocalAddr(), kv.CodeNotLeader, true},
		{starts.LocalAddr(), kv.CodeNoLeader, true},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		r := httptest.NewRequestWithContext(ctx, "PUT", "http://localhost/v1/kv/x", nil)
		err := srv.forwardOnce(httptest.NewRecorder(), r, []byte("y"), cluster.LeaderInfo{Peer: kv.Peer{ID: "n2"}, Raft: string(test.address)})
		if e := kv.ErrorOf(err); e.Code != test.code || e.Definite != test.definite {
			t.Errorf("%s: %+v, want %s, definite %v", test.address, e, test.code, test.definite)
		}
		cancel()
	}
}

func TestRequestsAreCountedByRouteAndOutcome(t *testing.T) {
	srv, _ := startServer(t)
	srv.Metrics.Observe("GET /v1/kv/{key...}", "timeout", time.Second)
	answer := httptest.NewRecorder()
	srv.http.Handler.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), "GET", "http://localhost/metrics", nil))
	if want := `rift_request_seconds_bucket{outcome="timeout",route="GET /v1/kv/{key...}",le="1.6384"} 1`; !strings.Contains(answer.Body.String(), "\n"+want) {
		t.Errorf("%s is missing in\n%s", want, answer.Body)
	}
}

func TestAStalledBodyTimesOut(t *testing.T) {
	srv, _ := startServer(t)
	for request, want := range map[string]string{
		"PUT /v1/kv/x":        "only 3 bytes of the body arrived",
		"POST /v1/txn":        "only 3 bytes of the body arrived",
		"POST /v1/auth/token": "only 3 bytes of the body arrived",
		"GET /healthz":        "200 OK",
		"PUT /nowhere":        "404 Not Found",
	} {
		conn, err := net.Dial("tcp", srv.Config.HTTPAddr)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		conn.SetDeadline(time.Now().Add(nodetest.Patience))
		fmt.Fprintf(conn, "%s?timeout=20ms HTTP/1.1\r\nHost: localhost\r\nContent-Length: 100\r\n\r\nabc", request)
		if answer, err := io.ReadAll(conn); err != nil || !strings.Contains(string(answer), want) {
			t.Fatalf("%s: got %q, %v; want %q and a closed connection", request, answer, err, want)
		}
	}
}

// oneConn is a listener with a single connection.
type oneConn struct {
	net.Listener // which it closes
	conn         chan net.Conn
}

// Accept returns the connection, and then an error.
func (l oneConn) Accept() (net.Conn, error) {
	if conn, ok := <-l.conn; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

// TestRequestsEndWithTheirNode stops a node while a read waits for its state machine. The client
// has sent more behind that, after which net/http does not notice that the connection closes.
func TestRequestsEndWithTheirNode(t *testing.T) {
	srv, stop := startServer(t)
	client, server := net.Pipe() // a write blocks until it is read
	defer client.Close()
	unused, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := oneConn{unused, make(chan net.Conn, 1)}
	l.conn <- server
	close(l.conn)
	if err := srv.http.Serve(l); !errors.Is(err, net.ErrClosed) { // it keeps serving the connection
		t.Fatal(err)
	}

	var behind bytes.Buffer
	if err := srv.Node.Machine.State().WriteSnapshot(&behind); err != nil {
		t.Fatal(err)
	}
	if _, err := srv.Node.Commit(t.Context(), command.Command{Op: command.OpPut, Key: "x"}); err != nil {
		t.Fatal(err)
	}
	if err := srv.Node.Machine.Restore(io.NopCloser(&behind)); err != nil { // and nothing more comes
		t.Fatal(err)
	}
	others := srv.Node.Machine.Waiting() // the node may still be catching up after its start
	if _, err := io.WriteString(client, "GET /v1/kv/x?timeout=1m HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	nodetest.Await(t, "the read waits", func() bool { return srv.Node.Machine.Waiting() > others })
	if _, err := io.WriteString(client, "G"); err != nil {
		t.Fatal(err)
	}
	stop()
	nodetest.Await(t, "the read has ended", func() bool { return srv.Load.Requests.Load() == 0 })
}
