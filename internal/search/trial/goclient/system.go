// Package goclient provides the system node-go: the reference node, used through its Go packages
// [rift/node/client] and [rift/node/lock]. Their retries are part of what it tests. It is not in
// package system, because the harness never imports the node.
package goclient

import (
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"google.golang.org/grpc"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/system"
	"rift/node/client"
)

// New returns the system. bin is the node's program, or "" for the default.
func New(bin string) harness.System { return nodeGo{system.Reference{Bin: bin}} }

// nodeGo is the reference node with its Go client in place of the harness's own.
type nodeGo struct{ cluster }

// cluster is all that the reference node can do, except run as WebAssembly and restore backups.
type cluster interface {
	harness.System
	harness.Membership
	harness.Metered
	harness.Preparer
	harness.Resilient
	harness.Snapshotter
	harness.Versioned
	Traits() harness.Traits
	Abilities() []string
	ClientPort() uint16
}

// Name returns "node-go".
func (nodeGo) Name() string { return "node-go" }

// Doc returns a description for `rift list`.
func (nodeGo) Doc() string { return "Rift's reference node, through its Go client" }

// Functions returns the operations that the client supports.
func (nodeGo) Functions() []string { return slices.Sorted(maps.Keys(functions)) }

// Traits returns the node's traits, without the options that only its HTTP client has.
func (s nodeGo) Traits() harness.Traits {
	t := s.cluster.Traits()
	t.Options = slices.DeleteFunc(t.Options, func(o history.Option) bool {
		return slices.Contains([]string{"consistency", "transactions", "locks", "restore", "tls"}, o.Name)
	})
	return t
}

// Bugs returns the planted bugs that are known to show through the Go client.
func (s nodeGo) Bugs() []harness.Bug {
	return slices.DeleteFunc(s.cluster.Bugs(), func(b harness.Bug) bool { return b.Name != "watch-gap" })
}

// The users that the system's Prepare creates. Their passwords are their names.
const (
	worker = "worker"
	admin  = "root"
)

// Open returns a client that knows only one node at first, and then follows the leader.
func (s nodeGo) Open(_ context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	var dialer net.Dialer
	if n.From.IsValid() {
		dialer.LocalAddr = &net.TCPAddr{IP: n.From.AsSlice()}
	}
	open := func(user string) (*client.Client, error) {
		o := client.Options{
			Endpoints: []string{net.JoinHostPort(n.IP.String(), strconv.Itoa(int(s.ClientPort())))},
			Dial: []grpc.DialOption{grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
				return dialer.DialContext(ctx, "tcp", address)
			})},
		}
		if t.Options["auth"] == "yes" {
			o.User, o.Password = user, user
		}
		return client.New(o)
	}
	c := &conn{sessions: t.Options["sessions"] == "yes", patience: time.Duration(t.OpTimeout) / 4}
	var err error
	if c.store, err = open(worker); err == nil {
		c.admin, err = open(admin)
	}
	return c, err
}
