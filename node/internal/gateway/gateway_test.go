package gateway_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"rift/node"
	"rift/node/certs"
	"rift/node/client"
	"rift/node/rpc"
)

// The requests of the node's own test of its interface get the same answers through a gateway.
func TestAnswersLikeANode(t *testing.T) {
	t.Parallel()
	same := func(c *node.Config) { c.ClusterID = "test" }
	twin, g := startNode(t, "n1", same), startGateway(t, inFrontOf(startNode(t, "n1", same)))
	twin.await("/readyz", `"ready"`)
	g.await("/v1/members", `"http":"127`)
	varying := regexp.MustCompile(`"leader":(null|{[^}]*})|,"(term|age_ms|\w*index|state_bytes)":[\d.]+|127.0.0.1:\d+|[0-9a-f]{16}`)
	for line := range strings.Lines(string(must(os.ReadFile("../../testdata/api.txt")))) {
		request, ok := strings.CutPrefix(strings.TrimSpace(line), "> ")
		if !ok || strings.Contains(request, " /v1/group") {
			continue
		}
		if strings.Contains(request, "/v1/watch?") && strings.Contains(request, "timeout=") {
			request += "&wait=false" // a short poll may end before the gateway's own does
		}
		if got, want := g.do(request), twin.do(request); varying.ReplaceAllString(got, "") != varying.ReplaceAllString(want, "") {
			t.Errorf("%s:\n got %s\nwant %s", request, got, want)
		}
	}
	g.expect("GET /v1/kv/missing", `"leader":null`)
	file := filepath.Join(t.TempDir(), "backup")
	if err := os.WriteFile(file, []byte(g.expect("GET /v1/backup")[4:]), 0o600); err != nil {
		t.Fatal(err)
	}
	if about, err := node.VerifyBackup(file); err != nil || about.Keys == 0 {
		t.Errorf("the backup has %d keys: %v", about.Keys, err)
	}
}

func TestCache(t *testing.T) {
	t.Parallel()
	n := startNode(t, "n1")
	g, broken := startGateway(t, inFrontOf(n)), startGateway(t, inFrontOf(n), bug("cached-read"))
	const stale = "GET /v1/kv/k?consistency=serializable"
	g.expect("PUT /v1/kv/k one")
	g.expect("GET /v1/kv/k", "one")
	broken.expect("GET /v1/kv/k", "one")
	type aged struct {
		Value string
		Age   float64 `json:"age_ms"`
	}
	first := decode[aged](g, stale)
	n.expect("PUT /v1/kv/k two")
	if second := decode[aged](g, stale); second.Value != "one" || second.Age <= first.Age {
		t.Errorf("%v came from the cache as %v", first, second)
	}
	g.expect("GET /v1/kv/k", "two")
	broken.expect("GET /v1/kv/k", "one")
	g.expect("GET /metrics", `rift_gateway_reads_total{outcome="cached"} 1`)

	must(g.grpc().Put(t.Context(), "k", []byte("three")))
	g.expect(stale, "three")
	g.expect("DELETE /v1/kv?prefix=k")
	g.expect(stale, "key_not_found")
}

func TestRights(t *testing.T) {
	t.Parallel()
	groups, _ := shards(t, false)
	for _, upstream := range []option{inFrontOf(startNode(t, "n1")), groups} {
		nobody := startGateway(t, upstream)
		root, ann := nobody.enableAuth()
		root.expect("PUT /v1/kv/z classified")
		root.expect("PUT /v1/kv/a shared")
		for _, read := range []string{"GET /v1/kv/z?consistency=stale", "GET /v1/kv?consistency=stale", "GET /v1/watch?key=z&revision=1"} {
			root.expect(read, "classified")
			ann.expect(read, "permission_denied")
			nobody.expect(read, "unauthenticated")
		}
		read := &rpc.RangeRequest{Key: "z", Serializable: true}
		must(root.grpc().Range(t.Context(), read))
		_, err := ann.grpc().Range(t.Context(), read)
		if e, ok := errors.AsType[*client.Error](err); !ok || e.Code != "permission_denied" || e.Leader != "" {
			t.Errorf("ann reads over gRPC: %#v", err)
		}
		for _, want := range []string{"shared", "permission_denied"} {
			ann.expect("GET /v1/kv/a?consistency=stale", want)
			ann.expect("GET /v1/watch?from=a&to=y&revision=1", want)
			root.expect(`PUT /v1/auth/roles/r {"permissions":[]}`)
		}
	}
}

var errDone = errors.New("done")

// watchOnce starts watches on a key, and returns when all have begun. Wait returns when each has
// had an event.
func watchOnce(s server, key string, clients ...*client.Client) (wait func()) {
	var begun, done sync.WaitGroup
	ctx := testContext(s.t)
	for _, c := range clients {
		begun.Add(1)
		done.Go(func() {
			ready := sync.OnceFunc(begun.Done)
			defer ready()
			if err := c.Watch(ctx, &rpc.WatchRequest{Key: key}, ready, func(*rpc.Event) error { return errDone }); err != errDone {
				s.t.Error(err)
			}
		})
	}
	begun.Wait()
	return done.Wait
}

func TestThousandWatchesCostOne(t *testing.T) {
	t.Parallel()
	n := startNode(t, "n1")
	g := startGateway(t, inFrontOf(n))
	wait := watchOnce(g, "k", slices.Repeat([]*client.Client{g.grpc()}, 1000)...)
	g.expect("GET /metrics", "rift_gateway_watchers 1000\n")
	n.await("/v1/watches", `"watchers":1}`)
	g.expect("GET /metrics", "rift_gateway_upstream_watches 1\n")
	n.expect("PUT /v1/kv/k v")
	wait()
}

func TestShutdownSaysWhereToResume(t *testing.T) {
	t.Parallel()
	g := startGateway(t, inFrontOf(startNode(t, "n1")))
	g.expect("PUT /v1/kv/k v")
	response := must(http.Get("http://" + g.address + "/v1/watch?stream=true&revision=1&progress=1m"))
	defer response.Body.Close()
	g.stop()
	want := regexp.MustCompile(`(?s)^event: changes.*event: error.*shutting_down.*"revision":2}`)
	if got := must(io.ReadAll(response.Body)); !want.Match(got) {
		t.Errorf("the stream has %s", got)
	}
}

func TestFloodIsRefused(t *testing.T) {
	t.Parallel()
	g := startGateway(t, inFrontOf(startNode(t, "n1")), func(c *node.GatewayConfig) { c.ClientRate = 1 })
	g.await("/v1/kv/k?timeout=1ms", "-client-rate")
	g.expect("GET /metrics", `rift_gateway_throttled_total{outcome="refused"} 1`)
	g.token = "another client's"
	g.expect("PUT /v1/kv/k v")
}

func TestFollowsTheLeader(t *testing.T) {
	t.Parallel()
	n1 := startNode(t, "n1")
	join := func(c *node.Config) { c.Join = []string{n1.address} }
	for _, n := range []server{startNode(t, "n2", join), startNode(t, "n3", join)} {
		n.await("/readyz", `"ready"`)
	}
	g := startGateway(t, inFrontOf(n1))
	wait := watchOnce(g, "k", g.grpc())
	n1.stop() // the only member that the gateway was given
	session := must(g.grpc().OpenSession(t.Context(), time.Minute))
	must(session.Put(t.Context(), "k", []byte("v")))
	g.await("/v1/kv/k", `"version":1`)
	wait()
}

// mockNode returns a node that claims to lead while leads says so, and serves keys with a handler.
func mockNode(t *testing.T, leads func() bool, keys http.HandlerFunc) string {
	mux := http.NewServeMux()
	mux.Handle("/v1/kv/", keys)
	mux.HandleFunc("/v1/status", func(w http.ResponseWriter, _ *http.Request) {
		if leads() {
			fmt.Fprint(w, `{"state":"leader"}`)
		}
	})
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}

func TestLostAnswers(t *testing.T) {
	t.Parallel()
	var writes atomic.Int32
	var paused atomic.Bool
	old := mockNode(t, func() bool { return !paused.Load() }, func(_ http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			paused.Store(true)
			<-r.Context().Done()
		} else {
			writes.Add(1)
		}
		panic(http.ErrAbortHandler)
	})
	next := mockNode(t, paused.Load, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "from the next leader") })
	g := startGateway(t, func(c *node.GatewayConfig) { c.Cluster = []string{old, next} })
	if g.expect("DELETE /v1/kv/k", `"definite":false`); writes.Load() != 1 {
		t.Errorf("the write was sent %d times", writes.Load())
	}
	g.expect("GET /v1/kv/k?timeout=1m", "from the next leader")
}

func TestTLS(t *testing.T) {
	t.Parallel()
	files := must(must(certs.NewAuthority("test")).Issue(t.TempDir(), certs.Holder{Name: "n1", Hosts: []string{"127.0.0.1"}, Until: time.Now().Add(time.Hour)}))
	tls, log := node.TLS{Cert: files.Cert, Key: files.Key, PeerCA: files.CA}, filepath.Join(t.TempDir(), "audit")
	n := startNode(t, "n1", func(c *node.Config) { c.TLS, c.AuditLog = tls, log })
	g := startGateway(t, inFrontOf(n), func(c *node.GatewayConfig) { c.TLS = tls })
	c := must(client.New(client.Options{Endpoints: []string{g.address}, TLS: &certs.Files{CA: files.CA}}))
	defer c.Close()
	wait := watchOnce(g, "k", c)
	must(c.Put(testContext(t), "k", nil))
	wait()
	n.stop()
	if text := string(must(os.ReadFile(log))); !strings.Contains(text, `"via":"gateway"`) {
		t.Errorf("the audit log has %s", text)
	}
}
