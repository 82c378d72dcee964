package etcdapi_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"rift/node"
	"rift/node/internal/nodetest"
)

// start starts a node, which joins the given ones, and returns it with a client.
func start(t *testing.T, id string, tune func(*node.Config), join ...string) (*node.Node, *clientv3.Client) {
	t.Helper()
	c := nodetest.Config(id)
	c.Join = join
	if tune != nil {
		tune(&c)
	}
	n, err := node.Start(c, nodetest.Host(), nodetest.Logger(t))
	if err != nil {
		t.Fatal(err)
	}
	if len(join) == 0 {
		nodetest.Found(t, n.Init)
	}
	t.Cleanup(func() { n.Shutdown() })
	awaitOK(t, "http://"+n.HTTPAddr()+"/readyz")
	return n, connect(t, clientv3.Config{Endpoints: []string{n.HTTPAddr()}})
}

func awaitOK(t *testing.T, url string) {
	t.Helper()
	nodetest.Await(t, url, func() bool {
		r, err := http.Get(url)
		return err == nil && r.Body.Close() == nil && r.StatusCode == http.StatusOK
	})
}

// steady sets timeouts that a busy machine does not exceed.
func steady(c *node.Config) {
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaseTimeout = 2*time.Second, 2*time.Second, 2*time.Second
	c.CommitTimeout = 5 * time.Millisecond
}

// pair starts a leader and a learner, and returns a client of each. The learner forwards writes,
// and the leader never changes.
func pair(t *testing.T) (leader, learner *clientv3.Client) {
	t.Helper()
	n, leader := start(t, "n1", steady)
	_, learner = start(t, "n2", func(c *node.Config) { steady(c); c.Learner = true }, n.HTTPAddr())
	return leader, learner
}

func connect(t *testing.T, c clientv3.Config) *clientv3.Client {
	t.Helper()
	c.Logger = zap.NewNop()
	client := must(clientv3.New(c))(t)
	t.Cleanup(func() { client.Close() })
	return client
}

// parallel marks a test as parallel, and returns a context that ends if the test hangs.
func parallel(t *testing.T) context.Context {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 10*nodetest.Patience)
	t.Cleanup(cancel)
	return ctx
}

// must returns a function that returns v, or ends the test with err.
func must[T any](v T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// fails returns a function that checks that err is the given error of etcd.
func fails(_ any, err error) func(*testing.T, error) {
	return func(t *testing.T, want error) {
		t.Helper()
		if err == nil || rpctypes.ErrorDesc(err) != rpctypes.ErrorDesc(want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

// prints checks that the values print as want, with spaces between them.
func prints(t *testing.T, want string, values ...any) {
	t.Helper()
	if got := strings.TrimSpace(fmt.Sprintln(values...)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
