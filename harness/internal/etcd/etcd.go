// Package etcd is Rift's client for etcd's v3 API, for etcd 3.4 or later and the reference node.
//
// It uses the API's JSON gateway if the nodes have one, and otherwise gRPC. Streams use gRPC.
package etcd

import (
	"context"
	"net/netip"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/forming"
	"rift/harness/internal/ops"
	"rift/harness/internal/unary"
)

// Driver opens clients, and asks nodes about their state.
type Driver struct {
	Port, Peer uint16 // for clients, and for members
	Stale      bool   // reads are always served from the node's local state
	// Tokens, if not nil, lets the permission workload turn on authentication.
	Tokens *Tokens
	API    *API
	Only   []string // if not nil, the functions that the nodes have
}

// Functions returns the operations that the clients support.
func (d Driver) Functions() []string {
	if d.Only != nil {
		return d.Only
	}
	all := []string{
		"read", "write", "cas", "add", "list", "txn", "put-ttl", "revise", "read-at", "compact", "watch",
		"acquire", "release", "campaign", "resign", "leader",
		"delete", "change", "scan", "flood", "open-watch", "read-watches", "grant", "renew", "revoke",
		history.RandomRequestFunction,
	}
	if d.Tokens != nil {
		all = append(all, userFunctions...)
	}
	return all
}

// Open returns a client. Its first call opens the connection.
func (d Driver) Open(_ context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	return d.client(n, t), nil
}

func (d Driver) client(n harness.Node, t history.Test) *client {
	return &client{
		Connection:   attempt.Connect(n, d.Port),
		serializable: d.Stale || t.Options["consistency"] == "stale",
		varied:       ops.Varied(t),
		api:          d.API,
		direct:       unary.Conn{Address: netip.AddrPortFrom(n.IP, d.Port).String(), Dialer: attempt.Dialer(n)},
		tokens:       d.Tokens,
		dialer:       attempt.Dialer(n),
		watches:      make(map[int]*watch),
		held:         make(map[string]claim),
	}
}

// Form waits until all nodes agree on the leader and serve a linearizable read.
func (d Driver) Form(ctx context.Context, all []harness.Node) error {
	return forming.Wait(ctx, func(ctx context.Context) string {
		return forming.Probe{View: d.View, Serves: d.serves, Unnamed: true}.Missing(ctx, all)
	})
}

func (d Driver) serves(ctx context.Context, n harness.Node) error {
	c := d.client(n, history.Test{})
	defer c.Close()
	_, err := c.read(ctx, "rift-form")
	return err
}

// Metrics asks a node for its metrics.
func (d Driver) Metrics(ctx context.Context, n harness.Node) ([]byte, error) {
	return attempt.Metrics(ctx, n, d.Port)
}

// Metered returns the metrics that runs record.
func (Driver) Metered() []harness.Metric {
	return []harness.Metric{
		{Name: "fsync_ms", Family: "etcd_disk_wal_fsync_duration_seconds", Scale: 1000},
		{Name: "snapshot_ms", Family: "etcd_debugging_snap_save_total_duration_seconds", Scale: 1000},
	}
}
