// Package redis is Rift's client of servers that speak Redis' protocol.
package redis

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
)

// Driver opens clients, and asks servers about their state.
type Driver struct {
	Port     uint16
	Password string // empty: none is asked for
}

// Functions returns what the client can do.
func (Driver) Functions() []string {
	return []string{"read", "write", "cas", "add", "list", "txn", "increment", "generate", "enqueue", "dequeue", "drain"}
}

// Open returns a client. Its first call opens the connection.
func (d Driver) Open(_ context.Context, n harness.Node, _ history.Test) (harness.Client, error) {
	return d.client(n), nil
}

func (d Driver) client(n harness.Node) *client {
	return &client{connection{dialer: attempt.Dialer(n), address: netip.AddrPortFrom(n.IP, d.Port).String(), password: d.Password}}
}

// View asks whether the server serves. If it does, it is its own leader.
func (d Driver) View(ctx context.Context, n harness.Node) (history.View, error) {
	c := d.client(n)
	defer c.Close()
	if _, err := c.call(ctx, "PING"); err != nil {
		return history.View{}, err
	}
	return history.View{Node: n.Name, State: harness.StateLeader, Leader: n.Name, Voters: []string{n.Name}}, nil
}

// Describe returns redis's version.
func (d Driver) Describe(ctx context.Context, n harness.Node) (map[string]string, error) {
	c := d.client(n)
	defer c.Close()
	about, err := textOf(c.call(ctx, "INFO", "server"))
	if err != nil {
		return nil, fmt.Errorf("version of %s: %w", n.Name, err)
	}
	for line := range strings.Lines(about) {
		if version, ok := strings.CutPrefix(strings.TrimSpace(line), "redis_version:"); ok {
			return map[string]string{"redis": version}, nil
		}
	}
	return nil, fmt.Errorf("version of %s: its answer has none", n.Name)
}
