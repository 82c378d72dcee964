// Package node is Rift's reference node: a replicated key-value store built on hashicorp/raft, with
// HTTP, gRPC and etcd v3 APIs. It is meant to keep all of its guarantees, unless one of the planted
// [Bugs] is enabled.
//
// [Start] runs a node inside the calling process, and [StartGateway] a proxy in front of a cluster.
// To talk to a cluster, use package [rift/node/client].
//
// A [Host] supplies the network and the storage. Time, randomness and files come from Go itself, so
// the simulation runs the same code.
//
// The implementation is under internal, from the top down:
//
//	api      the HTTP and gRPC servers
//	etcdapi  etcd's API
//	cluster  writes, linearizable reads and membership, over Raft
//	watch    delivery of changes to watchers
//	state    the replicated state machine
//	command  the commands in the log
//	storage  the data directory, and the handling of disk failures
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"time"

	"rift/node/audit"
	"rift/node/internal/api"
	"rift/node/internal/api/service"
	"rift/node/internal/cluster"
	"rift/node/internal/load"
	"rift/node/internal/tlsnet"
)

// A Node is one running member of a cluster.
type Node struct {
	config *Config
	logger *slog.Logger
	node   *cluster.Node
	server *api.Server
	audit  *audit.Log    // nil if auditing is off
	drain  time.Duration // drainTimeout, except in tests
}

// Start starts a node. It listens, and opens and checks its storage. A node without data then waits
// until it has joined a cluster, or until [Node.Init] founds one. Problems that only appear later,
// such as a refused join, are reported by [Node.Failed].
func Start(config Config, host Host, logger *slog.Logger) (_ *Node, err error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	secure, err := tlsnet.NewLayer(config.TLS, logger, config.HTTPAddr, config.RaftAddr)
	if err != nil {
		return nil, err
	}
	host.Dial = secure.Dial(host.Dial)
	n := &Node{config: &config, logger: logger.With("node", config.ID), drain: drainTimeout}
	var undo []func() error
	defer func() {
		for i := len(undo) - 1; err != nil && i >= 0; i-- {
			_ = undo[i]() // keep the first error
		}
	}()
	if n.audit, err = openAudit(&config, n.logger); err != nil {
		return nil, err
	}
	undo = append(undo, n.audit.Close)
	web, err := host.Listen(config.HTTPAddr)
	if err != nil {
		return nil, fmt.Errorf("haddr: %w", err)
	}
	undo = append(undo, web.Close)
	listener, err := host.Listen(config.RaftAddr)
	if err != nil {
		return nil, fmt.Errorf("raddr: %w", err)
	}
	undo = append(undo, listener.Close)
	web, listener = advertised(web, config.HTTPAddr), advertised(listener, config.RaftAddr)
	// Close the port while the data loads, so that clients try another node instead of waiting. A
	// port that the system chose stays open: it has no clients yet, and could be taken.
	reopen := config.HTTPAddr == web.Addr().String()
	config.HTTPAddr, config.RaftAddr = web.Addr().String(), listener.Addr().String()
	if reopen {
		web.Close()
	}
	load := load.NewLoad(config.MaxRequests)
	if n.node, err = cluster.New(&config, host, secure.ForPeers(listener), load, n.logger); err != nil {
		return nil, err
	}
	parts := service.Parts{Audit: n.audit, Load: load, Logger: n.logger, Expires: secure.Expires, Certifies: secure.Certifies, Failed: n.node.Fail}
	n.server = api.New(n.node.Context(), service.New(&config, n.node, parts))
	n.node.Run(n.server.AnswerNode)
	if reopen {
		n.node.AwaitCatchUp()
		if web, err = host.Listen(config.HTTPAddr); err != nil {
			return nil, errors.Join(fmt.Errorf("haddr: %w", err), n.node.Stop(func() error { return nil }))
		}
	}
	n.server.Serve(secure.ForAll(web))
	n.logger.Info("started", "http", config.HTTPAddr, "raft", config.RaftAddr, "bugs", config.Bugs, "version", config.Version)
	return n, nil
}

// openAudit opens the audit log, if one is configured.
func openAudit(config *Config, logger *slog.Logger) (*audit.Log, error) {
	if config.AuditLog == "" {
		return nil, nil
	}
	classes := make([]audit.Class, len(config.Audit))
	for i, name := range config.Audit {
		classes[i] = audit.Class(name)
	}
	return audit.Open(config.AuditLog, config.ID, classes, logger)
}

// ErrRemoved is sent on [Node.Failed] once the node has been removed from its cluster.
var ErrRemoved = cluster.ErrRemoved

// Failed returns a channel that receives an error if the node cannot continue, for example because
// the cluster refused to let it join. The caller should then call Shutdown.
func (n *Node) Failed() <-chan error { return n.node.Failed() }

// HTTPAddr returns the address at which the node serves HTTP and gRPC.
func (n *Node) HTTPAddr() string { return n.config.HTTPAddr }

// Query reads keys from one consistent state of this node.
func (n *Node) Query(ctx context.Context, q Query) (*Answer, error) {
	return n.node.Query(ctx, q)
}

// Watch starts a watch, which the caller must close. If the revision is compacted, the error has
// the first revision that can still be watched.
func (n *Node) Watch(ctx context.Context, want Watch) (*Watcher, error) {
	return n.node.Watch(ctx, want)
}

// drainTimeout bounds how long Shutdown waits for requests in flight.
const drainTimeout = 5 * time.Second

// Shutdown stops the node gracefully. A leader first transfers leadership, so that slow clients do
// not hold up the cluster. The node then refuses new requests, and waits for those in flight. A
// node whose disk has failed stops at once.
func (n *Node) Shutdown() error {
	if n.node.DiskFailed() {
		return n.stop()
	}
	n.logger.Info("shutting down")
	n.node.HandOver()
	n.node.EndWatches()
	ctx, cancel := context.WithTimeout(n.node.Context(), n.drain)
	var declining sync.WaitGroup
	declining.Go(func() { n.node.DeclineLeadership(ctx) })
	n.server.Drain(ctx)
	cancel()
	declining.Wait()
	return n.stop()
}

// stop stops everything without waiting for requests.
func (n *Node) stop() error {
	err := n.node.Stop(n.server.Stop)
	n.server.Wait()
	err = errors.Join(err, n.audit.Close())
	n.logger.Info("stopped")
	return err
}

// advertised returns a listener that reports the address to advertise to other nodes. If the
// listener was opened by host name, that is the name, which survives a change of IP address.
func advertised(l net.Listener, address string) net.Listener {
	if _, err := netip.ParseAddrPort(address); err == nil {
		return l
	}
	name, _, _ := net.SplitHostPort(address)
	_, port, _ := net.SplitHostPort(l.Addr().String())
	return namedListener{l, namedAddr(net.JoinHostPort(name, port))}
}

type namedListener struct {
	net.Listener
	addr namedAddr
}

func (l namedListener) Addr() net.Addr { return l.addr }

type namedAddr string

func (namedAddr) Network() string { return "tcp" }

func (a namedAddr) String() string { return string(a) }
