package system

import (
	"context"
	"sync"
	"time"

	"rift/harness"
	"rift/harness/history"
)

// Etcd is unmodified etcd, version 3.4 or later, as docs/examples/systems/etcd.yaml describes it.
type Etcd struct {
	// Bin is the path of etcd. The default is the one from `make systems`, or else the installed
	// one.
	Bin string
}

// etcdFile provides everything that does not depend on the program's path.
var etcdFile = sync.OnceValue(func() fileSystem { return fromFile("etcd", "") })

// Name returns "etcd".
func (Etcd) Name() string { return etcdFile().Name() }

// Doc returns a description for `rift list`.
func (Etcd) Doc() string { return etcdFile().Doc() }

// Functions returns the operations that the client supports.
func (Etcd) Functions() []string { return etcdFile().Functions() }

// Bugs returns nil.
func (Etcd) Bugs() []harness.Bug { return etcdFile().Bugs() }

// Options returns the options that --set takes.
func (Etcd) Options() []history.Option { return etcdFile().Options() }

// PeerPort returns the port for other nodes.
func (Etcd) PeerPort() uint16 { return etcdFile().PeerPort() }

// Survives returns the guarantees in the system file.
func (Etcd) Survives(t history.Test) (within time.Duration, kinds []string) {
	return etcdFile().Survives(t)
}

// Restarts returns the kinds of fault after which the nodes must start again.
func (Etcd) Restarts(t history.Test) []string { return etcdFile().Restarts(t) }

// Traits returns the traits that the system file declares.
func (Etcd) Traits() harness.Traits {
	t := etcdFile().Traits()
	return harness.Traits{Options: t.Options, StopLines: t.StopLines, Invariants: t.Invariants, Design: t.Design}
}

// Launch returns how to start a node.
func (s Etcd) Launch(n harness.Node, all []harness.Node, t history.Test) (harness.Launch, error) {
	return fromFile("etcd", s.Bin).Launch(n, all, t)
}

// Form waits until all nodes serve.
func (Etcd) Form(ctx context.Context, all []harness.Node) error {
	return etcdFile().Form(ctx, all)
}

// Open returns a client. Its first call opens the connection.
func (Etcd) Open(ctx context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	return etcdFile().Open(ctx, n, t)
}

// View asks a node for its view of the cluster.
func (Etcd) View(ctx context.Context, n harness.Node) (history.View, error) {
	return etcdFile().View(ctx, n)
}

// Describe returns the server's version.
func (Etcd) Describe(ctx context.Context, n harness.Node) (map[string]string, error) {
	return etcdFile().Describe(ctx, n)
}

// StateHash returns a member's hash of all keys at a revision.
func (Etcd) StateHash(ctx context.Context, n harness.Node, revision uint64) (string, error) {
	return etcdFile().StateHash(ctx, n, revision)
}

// Metrics asks a node for its metrics.
func (Etcd) Metrics(ctx context.Context, n harness.Node) ([]byte, error) {
	return etcdFile().Metrics(ctx, n)
}

// Metered returns the metrics that runs record.
func (Etcd) Metered() []harness.Metric { return etcdFile().Metered() }
