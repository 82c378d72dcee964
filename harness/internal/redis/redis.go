// Package redis is Rift's client for servers that speak the Redis protocol: a single server, a
// primary with replicas, sentinels, a cluster, or servers that redirect to their leader.
package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/directory"
	"rift/harness/internal/ops"
)

// Account holds a client's credentials.
type Account struct {
	User     string      // empty: the default user
	Password string      // empty: none is needed
	TLS      *tls.Config // nil: connections are not encrypted
}

// Driver opens clients, and asks servers about their state.
type Driver struct {
	Port uint16
	Account
	Master string              // the name under which sentinels know the primary; empty: the only one
	Stale  bool                // whether replicas serve the reads of their clients
	Nodes  directory.Directory // to which servers may point
	Only   []string            // the functions to offer; nil: all
	// Wait returns how many replicas must confirm each write, given the options. It may be nil.
	Wait func(options map[string]string) (int, error)
}

// Locate gives the driver the nodes to which servers may point.
func (d *Driver) Locate(nodes directory.Directory) { d.Nodes = nodes }

// Functions returns the operations that the client supports.
func (d Driver) Functions() []string {
	if d.Only != nil {
		return d.Only
	}
	return []string{
		"read", "write", "delete", "cas", "add", "list", "txn", "increment", "generate", "enqueue", "dequeue", "drain",
		"send", "poll", "read-log", "commit", "committed",
	}
}

// Open returns a client. Its first call opens the connection.
func (d Driver) Open(_ context.Context, n harness.Node, t history.Test) (harness.Client, error) {
	c := &client{router: router{driver: d, home: n}, varied: ops.Varied(t), lists: ops.HasLists(t)}
	if d.Wait != nil {
		var err error
		if c.replicas, err = d.Wait(t.Options); err != nil {
			return nil, ops.Misconfigured{Err: err, Fix: "correct the option"}
		}
	}
	return c, nil
}

// ask returns the status of a node, and the connection to it, which the caller closes.
func (d Driver) ask(ctx context.Context, n harness.Node) (status, *connection, error) {
	r := router{driver: d, home: n}
	c := r.connection(r.homeAddress())
	s, err := d.status(ctx, c)
	return s, c, err
}

// View asks a server whether it is a primary, and otherwise which server is.
func (d Driver) View(ctx context.Context, n harness.Node) (history.View, error) {
	s, c, err := d.ask(ctx, n)
	defer c.Close()
	switch {
	case err != nil:
		return history.View{}, err
	case s.fields["loading"] == "1":
		return history.View{}, errors.New("the server is loading its data")
	case s.mode == cluster && s.follows == "": // each primary leads only its own slots
		return history.View{Node: n.Name, State: harness.StateLeader}, nil
	case s.mode == cluster:
		return history.View{Node: n.Name, State: "follower"}, nil
	case s.follows != "":
		return history.View{Node: n.Name, State: "follower", Leader: d.Nodes.Name(s.follows)}, nil
	}
	err = d.probe(ctx, s, c)
	refusal, refused := errors.AsType[serverError](err)
	switch to, redirected := refusal.redirect(n.IP); {
	case redirected:
		return history.View{Node: n.Name, State: "follower", Leader: d.Nodes.Name(to)}, nil
	case refused && refusal.code() != "LOADING": // it knows no leader
		return history.View{Node: n.Name, State: "follower"}, nil
	case err != nil:
		return history.View{}, err
	}
	return history.View{Node: n.Name, State: harness.StateLeader, Leader: n.Name, Voters: []string{n.Name}}, nil
}

// probeKey is a key that no workload uses.
const probeKey = "rift-leader"

// probe returns nil if a server that calls itself a primary also serves a read. Stores with their
// own replication say that of every node, and redirect or refuse on all but the leader.
func (d Driver) probe(ctx context.Context, s status, c *connection) error {
	if replicas := s.fields["connected_slaves"]; len(d.Nodes) < 2 || replicas != "" && replicas != "0" {
		return nil
	}
	_, err := c.call(ctx, "GET", probeKey)
	if refusal, _ := errors.AsType[serverError](err); refusal.code() == "NOPERM" {
		return nil
	}
	return err
}

// Joined returns nil if a node has taken its place: a replica is in sync, sentinels can agree on a
// failover, a cluster covers all slots, and any other server serves or redirects.
func (d Driver) Joined(ctx context.Context, n harness.Node) error {
	s, c, err := d.ask(ctx, n)
	defer c.Close()
	switch {
	case err != nil:
		return err
	case s.mode == sentinel:
		_, err = c.call(ctx, "SENTINEL", "CKQUORUM", s.master)
		return err
	case s.follows != "" && s.fields["master_link_status"] != "up":
		return fmt.Errorf("it has not synced with its primary, %s", s.follows)
	case s.mode == cluster:
		text, err := textOf(c.call(ctx, "CLUSTER", "INFO"))
		if err == nil && parseFields(text, "\n", ":")["cluster_state"] != "ok" {
			err = errors.New("its cluster is down; a new one needs `init:`, such as redis-cli --cluster create")
		}
		return err
	case s.follows == "":
		err = d.probe(ctx, s, c)
		if refusal, _ := errors.AsType[serverError](err); refusal.code() != "MOVED" {
			return err
		}
	}
	return nil
}

// Query sends a command, whose words are separated by spaces, to the node itself.
func (d Driver) Query(ctx context.Context, n harness.Node, command string) ([]byte, error) {
	r := router{driver: d, home: n}
	defer r.Close()
	answer, err := r.connection(r.homeAddress()).call(ctx, strings.Fields(command)...)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

// Describe returns the server's version, if it reports one.
func (d Driver) Describe(ctx context.Context, n harness.Node) (map[string]string, error) {
	s, c, err := d.ask(ctx, n)
	defer c.Close()
	if err != nil {
		return nil, fmt.Errorf("version of %s: %w", n.Name, err)
	}
	return map[string]string{"redis": cmp.Or(s.fields["redis_version"], "unknown")}, nil
}
