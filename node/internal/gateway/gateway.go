// Package gateway is a stateless proxy for a cluster of nodes, or for many groups of shards. It
// serves the same APIs as a node, and leaves all permission checks to the nodes.
//
// This package has the HTTP and gRPC handlers. A request then passes through its subpackages:
//
//	throttle  delays a client that exceeds its rate
//	cache     caches and coalesces equal reads
//	feed      coalesces equal watches
//	router    finds the groups that own the keys, and merges their responses
//	upstream  finds a group's leader, and retries what is safe
//
// docs/node/gateway.md lists the guarantees for clients.
package gateway

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"rift/node/internal/api/httpcodec"
	"rift/node/internal/config"
	"rift/node/internal/gateway/cache"
	"rift/node/internal/gateway/feed"
	"rift/node/internal/gateway/router"
	"rift/node/internal/gateway/throttle"
	"rift/node/internal/gateway/upstream"
	"rift/node/internal/load"
	"rift/node/internal/shard/control"
	"rift/node/internal/tlsnet"
	"rift/node/internal/watch"
)

// drainTimeout is how long Shutdown waits for requests in flight.
const drainTimeout = 5 * time.Second

// checkWait is how long a starting gateway waits for the check of the groups.
const checkWait = time.Second

// copyWait is how long a starting gateway waits for the groups to adopt the users and roles.
const copyWait = 3 * time.Second

// A Gateway is a running gateway.
type Gateway struct {
	config Config
	logger *slog.Logger
	dial   func(context.Context, string) (net.Conn, error)

	client     *upstream.Client
	home       *upstream.Group     // the cluster, or the metadata group
	controller *control.Controller // nil without shards
	router     *router.Router      // set before ready is
	ready      atomic.Bool

	load     *load.Load
	throttle *throttle.Throttle
	cache    *cache.Cache
	feeds    *feed.Hub
	metrics  *metrics

	http     *http.Server
	stopGRPC func(context.Context)

	ctx     context.Context // ends after the last request
	cancel  context.CancelFunc
	closing chan struct{} // closed when Shutdown begins
	failed  chan error
	running sync.WaitGroup
}

// Start starts a gateway. It does not wait for the nodes.
func Start(c Config, host config.Host, logger *slog.Logger) (*Gateway, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	secure, err := tlsnet.NewLayer(c.TLS, logger)
	if err != nil {
		return nil, err
	}
	l, err := host.Listen(c.HTTPAddr)
	if err != nil {
		return nil, fmt.Errorf("haddr: %w", err)
	}
	c.HTTPAddr = l.Addr().String()
	g := &Gateway{
		config: c, logger: logger.With("gateway", c.ID), dial: secure.Dial(host.Dial),
		load: load.NewLoad(c.MaxRequests), throttle: throttle.New(c.ClientRate), cache: cache.New(c.CacheAge, int(c.CacheBytes)),
		closing: make(chan struct{}), failed: make(chan error, 1),
	}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.client, g.metrics = upstream.NewClient(c.ID, g.dial), newMetrics()
	g.feeds = feed.NewHub(func(ctx context.Context, w watch.Request) (*watch.Events, error) { return g.router.Wait(ctx, w) })
	g.connect()
	g.serve(secure.ForAll(l), httpcodec.Hosts{Names: c.AllowedHosts, Certified: secure.Certifies})
	g.logger.Info("started", "http", c.HTTPAddr, "bugs", c.Bugs)
	return g, nil
}

// connect begins to follow the cluster, or the metadata group and its map.
func (g *Gateway) connect() {
	c := &g.config
	if len(c.Cluster) > 0 {
		g.home = g.follow("the cluster", func() []string { return c.Cluster })
		g.router = router.Plain(g.home)
		g.ready.Store(true)
		return
	}
	o := c.Shards
	o.JoinToken, o.Bugs, o.Dial, o.Logger = c.JoinToken, c.Bugs, g.dial, g.logger
	g.controller = control.New(o)
	g.home = g.follow("meta", func() []string { return o.Meta })
	g.running.Go(g.control)
}

// control waits for the map of shards, and then runs the controller.
func (g *Gateway) control() {
	err := g.controller.Bootstrap(g.ctx)
	if err == nil {
		err = g.checkGroups()
	}
	if err != nil {
		g.fail(err)
		return
	}
	g.copyAuth()
	g.router = &router.Router{Controller: g.controller, Redirected: g.metrics.redirects.Inc, WatchGap: g.hasBug(bugWatchGap)}
	for _, name := range g.controller.Map().GroupNames() {
		g.router.Groups = append(g.router.Groups, g.follow(name, func() []string {
			group, _ := g.controller.Map().Group(name)
			return group.Nodes
		}))
	}
	g.ready.Store(true)
	g.controller.Run(g.ctx)
}

// checkGroups returns an error if the groups do not match the map. A group that is down must not
// keep the gateway from serving the others, so after checkWait the check continues in the
// background.
func (g *Gateway) checkGroups() error {
	checked := make(chan error, 1)
	g.running.Go(func() {
		err := g.controller.CheckGroups(g.ctx)
		if checked <- err; err != nil {
			g.fail(err)
		}
	})
	select {
	case err := <-checked:
		return err
	case <-time.After(checkWait):
		return nil
	}
}

// copyAuth gives the groups the current users and roles, so that they accept the tokens of a
// restored metadata group. A group that is down gets its copy later, from the controller.
func (g *Gateway) copyAuth() {
	ctx, cancel := context.WithTimeout(g.ctx, copyWait)
	defer cancel()
	if err := g.controller.SyncAuth(ctx); err != nil {
		g.logger.Warn("could not copy the users and roles yet", "reason", err)
	}
}

// follow returns a group whose leader is tracked in the background.
func (g *Gateway) follow(name string, seeds func() []string) *upstream.Group {
	var check upstream.Check
	if g.sharded() {
		check = func(ctx context.Context, address string) error { return g.controller.CheckNode(ctx, name, address) }
	}
	group := upstream.NewGroup(name, seeds()[0], g.client, check)
	g.running.Go(func() { group.Run(g.ctx, seeds) })
	return group
}

// serve answers the connections of a listener in the background.
func (g *Gateway) serve(l net.Listener, hosts httpcodec.Hosts) {
	g.http = &http.Server{
		Handler:           g.routes(hosts),
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		BaseContext:       func(net.Listener) context.Context { return g.ctx },
		ErrorLog:          slog.NewLogLogger(g.logger.Handler(), slog.LevelWarn),
	}
	l, g.stopGRPC = g.serveGRPC(l)
	g.running.Go(func() { g.fail(fmt.Errorf("serve HTTP: %w", g.http.Serve(l))) })
}

func (g *Gateway) sharded() bool           { return g.controller != nil }
func (g *Gateway) hasBug(name string) bool { return slices.Contains(g.config.Bugs, name) }

func (g *Gateway) isClosing() bool {
	select {
	case <-g.closing:
		return true
	default:
		return false
	}
}

// fail reports the first error before Shutdown to Failed.
func (g *Gateway) fail(err error) {
	if g.isClosing() {
		return
	}
	select {
	case g.failed <- err:
	default:
	}
}

// HTTPAddr returns the address at which the gateway serves HTTP and gRPC.
func (g *Gateway) HTTPAddr() string { return g.config.HTTPAddr }

// Failed returns a channel that receives an error if the gateway cannot continue. The caller should
// then call Shutdown.
func (g *Gateway) Failed() <-chan error { return g.failed }

// Shutdown ends all watches, lets other requests finish, and stops. It must be called only once.
func (g *Gateway) Shutdown() error {
	close(g.closing)
	g.feeds.Close()
	ctx, cancel := context.WithTimeout(g.ctx, drainTimeout)
	defer cancel()
	var draining sync.WaitGroup
	draining.Go(func() { g.stopGRPC(ctx) })
	if errors.Is(g.http.Shutdown(ctx), context.DeadlineExceeded) {
		g.logger.Warn("requests were still in flight")
	}
	draining.Wait()
	g.cancel()
	err := g.http.Close()
	g.running.Wait()
	g.client.Close()
	g.logger.Info("stopped")
	return err
}
