package gateway_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/harness/built"
	"rift/node"
	"rift/node/client"
	"rift/node/internal/nodetest"
	"rift/node/internal/shard"
)

func TestMain(m *testing.M) {
	switch {
	case os.Getenv(relayVariable) != "":
		relay(os.Getenv(relayVariable))
	case os.Getenv(floodVariable) != "":
		flood(os.Getenv(floodVariable))
	default:
		os.Exit(built.Main(m))
	}
}

const joinToken = "secret"

// A server is a node or a gateway, as one user sees it.
type server struct {
	t       testing.TB
	address string
	token   string
	stop    func()
}

type service interface {
	HTTPAddr() string
	Shutdown() error
}

func serve(t *testing.T, running service) server {
	s := server{t: t, address: running.HTTPAddr(), stop: sync.OnceFunc(func() { _ = running.Shutdown() })}
	t.Cleanup(s.stop)
	return s
}

func startNode(t *testing.T, id string, tune ...func(*node.Config)) server {
	c := nodetest.Config(id)
	c.JoinToken = joinToken
	for _, f := range tune {
		f(&c)
	}
	n := must(node.Start(c, nodetest.Host(), nodetest.Logger(t)))
	if len(c.Join) == 0 {
		nodetest.Found(t, n.Init)
	}
	return serve(t, n)
}

type option = func(*node.GatewayConfig)

// startGateway returns a gateway that is ready. Its cache keeps reads for longer than any test.
func startGateway(t *testing.T, options ...option) server {
	c := node.DefaultGatewayConfig()
	c.HTTPAddr, c.JoinToken, c.CacheAge, c.ClientRate = "127.0.0.1:0", joinToken, time.Hour, 0
	for _, f := range options {
		f(&c)
	}
	s := serve(t, must(node.StartGateway(c, nodetest.Host(), nodetest.Logger(t))))
	if c.TLS.Cert == "" {
		s.await("/readyz", `"ready"`)
	}
	return s
}

func inFrontOf(n server) option {
	return func(c *node.GatewayConfig) { c.Cluster = []string{n.address} }
}
func bug(name string) option { return func(c *node.GatewayConfig) { c.Bugs = []string{name} } }

// shards starts the groups meta, g1 and g2, of one node each. Unless they form a ring, g1 has the
// keys before "m".
func shards(t *testing.T, ring bool) (_ option, meta server) {
	meta = startNode(t, "meta")
	return inFrontOfGroups(ring, meta, startNode(t, "g1"), startNode(t, "g2")), meta
}

// inFrontOfGroups is like shards, for nodes that are running.
func inFrontOfGroups(ring bool, meta, g1, g2 server) option {
	layout := shard.Layout{Hash: ring, Groups: []shard.Group{{Name: "g1", Nodes: []string{g1.address}}, {Name: "g2", Nodes: []string{g2.address}}}}
	if !ring {
		layout.Splits = []string{"m"}
	}
	return func(c *node.GatewayConfig) { c.Shards.Meta, c.Shards.Layout = []string{meta.address}, layout }
}

// must returns a value whose error would make the rest of a test pointless.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), nodetest.Patience)
	t.Cleanup(cancel)
	return ctx
}

// do sends "METHOD TARGET BODY", and returns "STATUS BODY" or the text of an error.
func (s server) do(request string) string {
	parts := append(strings.SplitN(request, " ", 3), "")
	r := must(http.NewRequest(parts[0], "http://"+s.address+parts[1], strings.NewReader(parts[2])))
	if s.token != "" {
		r.Header.Set("Authorization", "Bearer "+s.token)
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	return fmt.Sprintf("%d %s", response.StatusCode, must(io.ReadAll(response.Body)))
}

// expect checks that the answer to a request contains a text, by default the status 200.
func (s server) expect(request string, want ...string) string {
	s.t.Helper()
	got := s.do(request)
	if text := cmp.Or(strings.Join(want, ""), "200 "); !strings.Contains(got, text) {
		s.t.Fatalf("%s: got %s, want %s", request, got, text)
	}
	return got
}

func decode[T any](s server, request string) (answer T) {
	s.t.Helper()
	if err := json.Unmarshal([]byte(s.expect(request)[4:]), &answer); err != nil {
		s.t.Fatal(err)
	}
	return answer
}

// await waits until the answer to a GET contains a text.
func (s server) await(target, want string) {
	s.t.Helper()
	for ctx := testContext(s.t); !strings.Contains(s.do("GET "+target), want); time.Sleep(5 * time.Millisecond) {
		if ctx.Err() != nil {
			s.t.Fatalf("GET %s: got %s, want %s", target, s.do("GET "+target), want)
		}
	}
}

func (s server) metric(name string) float64 {
	_, rest, _ := strings.Cut(s.do("GET /metrics"), "\n"+name+" ")
	value, _, _ := strings.Cut(rest, "\n")
	return must(strconv.ParseFloat(value, 64))
}

// reshard sends "ACTION BODY", and waits for the end of the move.
func (s server) reshard(change string) {
	s.t.Helper()
	s.expect("POST /v1/shards/" + change)
	s.await("/v1/shards", `"moves":[]`)
}

func (s server) grpc() *client.Client {
	c := must(client.New(client.Options{Endpoints: []string{s.address}, Token: s.token, Timeout: nodetest.Patience}))
	s.t.Cleanup(func() { c.Close() })
	return c
}

// enableAuth turns authentication on. The user ann may read the keys from "a" to "y".
func (s server) enableAuth() (root, ann server) {
	s.expect(`PUT /v1/auth/roles/r {"permissions":[{"from":"a","to":"y","access":"read"}]}`)
	s.expect(`PUT /v1/auth/users/ann {"password":"pw","roles":["r"]}`)
	s.expect(`PUT /v1/auth/users/root {"password":"pw","roles":["root"]}`)
	s.expect("POST /v1/auth/enable")
	root, ann = s, s
	root.token = decode[struct{ Token string }](s, `POST /v1/auth/token {"user":"root","password":"pw"}`).Token
	ann.token = decode[struct{ Token string }](s, `POST /v1/auth/token {"user":"ann","password":"pw"}`).Token
	return root, ann
}
