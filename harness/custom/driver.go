package custom

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"rift/harness"
	"rift/harness/custom/process"
	"rift/harness/custom/sql"
	"rift/harness/custom/web"
	"rift/harness/internal/etcd"
	"rift/harness/internal/redis"
	"rift/internal/systemfile"
)

// driverOf returns what talks to the nodes, as the file says.
func driverOf(f systemfile.File) (Driver, error) {
	switch c := f.Client; {
	case len(c.Command) > 0:
		return process.New(f)
	case c.HTTP != nil:
		return web.New(f)
	case c.SQL != nil:
		return sql.New(f)
	case c.Redis != nil:
		config, err := c.TLS.Config()
		account := redis.Account{User: c.Redis.User, Password: c.Redis.Password, TLS: config}
		return &redis.Driver{Port: clientPorts(f).Client, Account: account, Master: c.Redis.Master, Stale: c.Redis.Stale}, err
	case c.Etcd != nil:
		ports := clientPorts(f)
		return etcd.Driver{Port: ports.Client, Peer: ports.Peer, Stale: c.Etcd.Stale}, nil
	}
	return nil, fmt.Errorf("%s: nothing says how clients talk to the system; give client, http, sql, redis or etcd", f.Path)
}

// clientPorts returns the ports of the nodes that clients talk to.
func clientPorts(f systemfile.File) systemfile.Ports {
	for _, r := range f.Roles {
		if r.Name == f.Clients {
			return r.Ports
		}
	}
	return systemfile.Ports{}
}

// StateHash returns the hash of a node's data, if its clients can tell one.
func (s *System) StateHash(ctx context.Context, n harness.Node, revision uint64) (string, error) {
	if d, ok := s.driver.(harness.Hasher); ok {
		return d.StateHash(ctx, n, revision)
	}
	return "", errors.ErrUnsupported
}

// Metered returns the metrics that runs record, if the clients know any.
func (s *System) Metered() []harness.Metric {
	if d, ok := s.driver.(harness.Metered); ok {
		return d.Metered()
	}
	return nil
}

// Metrics asks a node for its metrics.
func (s *System) Metrics(ctx context.Context, n harness.Node) ([]byte, error) {
	if d, ok := s.driver.(harness.Metered); ok && s.role(n, s.now().test).Name == s.file.Clients {
		return d.Metrics(ctx, n)
	}
	return nil, errors.ErrUnsupported
}

// view is the function of a client that tells what a node believes.
const view = "view"

// TellsLeader reports whether the clients can tell which node leads.
func (s *System) TellsLeader() bool {
	if _, able := s.driver.(Viewer); !able {
		return false
	}
	c := s.file.Client
	_, asked := c.HTTP[view]
	return c.SQL != nil || c.Redis != nil || c.Etcd != nil || asked || slices.Contains(c.Functions, view)
}

// TellsLeaderOf reports whether the leader among the nodes of a role can be found. Any other name
// means the role that clients talk to.
func (s *System) TellsLeaderOf(role string) bool {
	if r := s.roleNamed(role); r.Name == role {
		return s.viewerOf(r) != nil
	}
	return s.viewerOf(s.roleNamed(s.file.Clients)) != nil
}

// viewerOf returns what asks the nodes of a role who leads; nil if nothing can.
func (s *System) viewerOf(r systemfile.Role) Viewer {
	switch {
	case r.View == "etcd":
		return etcd.Driver{Port: r.Ports.Client}
	case r.Name == s.file.Clients && s.TellsLeader():
		return s.driver.(Viewer)
	}
	return nil
}
