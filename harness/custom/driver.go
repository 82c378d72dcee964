package custom

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rift/harness"
	"rift/harness/custom/process"
	"rift/harness/custom/sql"
	"rift/harness/custom/web"
	"rift/harness/internal/etcd"
	"rift/harness/internal/redis"
	"rift/internal/systemfile"
)

// drivers has the driver for each of [systemfile.Protocols], by its field.
var drivers = map[string]func(systemfile.File) (Driver, error){
	"client": asDriver(process.New), "http": asDriver(web.New), "grpc": asDriver(web.New), "sql": asDriver(sql.New), "redis": redisDriver, "etcd": etcdDriver,
}

func asDriver[D Driver](create func(systemfile.File) (D, error)) func(systemfile.File) (Driver, error) {
	return func(f systemfile.File) (Driver, error) { return create(f) }
}

// driverOf returns the driver that the system file selects.
func driverOf(f systemfile.File) (Driver, error) {
	if create := drivers[f.Client.Protocol().Field]; create != nil {
		return create(f)
	}
	if f.HasOwnWorkload() {
		return web.New(f)
	}
	return nil, fmt.Errorf("%s: no client configured; set one of %s", f.Path, strings.Join(slices.Sorted(maps.Keys(drivers)), ", "))
}

// checkFunctions returns an error if the file limits a built-in client to a function that it lacks.
func checkFunctions(f systemfile.File, all []string) error {
	for _, name := range f.Client.Functions {
		if !slices.Contains(all, name) {
			return fmt.Errorf("%s: functions: invalid function %q for %s: must be one of %s", f.Path, name, f.Client.Protocol().Field, strings.Join(all, ", "))
		}
	}
	return nil
}

// etcdDriver returns the built-in client for etcd's API.
func etcdDriver(f systemfile.File) (Driver, error) {
	ports := f.ClientPorts()
	d := etcd.Driver{Port: ports.Client, Peer: ports.Peer, Stale: f.Client.Etcd.Stale, API: new(etcd.API)}
	if f.Client.Etcd.Users {
		d.Tokens = new(etcd.Tokens)
	}
	err := checkFunctions(f, d.Functions())
	d.Only = f.Client.Functions
	return d, err
}

// redisDriver returns the built-in Redis client.
func redisDriver(f systemfile.File) (Driver, error) {
	c := f.Client
	if err := checkFunctions(f, redis.Driver{}.Functions()); err != nil {
		return nil, err
	}
	config, err := c.TLS.Config()
	return &redis.Driver{
		Port: f.ClientPorts().Client, Account: redis.Account{User: c.Redis.User, Password: c.Redis.Password, TLS: config},
		Master: c.Redis.Master, Stale: c.Redis.Stale, Only: c.Functions, Wait: f.RedisWait,
	}, err
}

// StateHash returns the hash of a node's data, or [errors.ErrUnsupported].
func (s *System) StateHash(ctx context.Context, n harness.Node, revision uint64) (string, error) {
	if d, ok := s.driver.(harness.Hasher); ok {
		return d.StateHash(ctx, n, revision)
	}
	return "", errors.ErrUnsupported
}

// Digest returns the digest of a node's data, or [errors.ErrUnsupported].
func (s *System) Digest(ctx context.Context, n harness.Node, revision uint64) (string, error) {
	if d, ok := s.driver.(harness.Digester); ok {
		return d.Digest(ctx, n, revision)
	}
	return "", errors.ErrUnsupported
}

// Metered returns the metrics to record, if the driver knows any.
func (s *System) Metered() []harness.Metric {
	if d, ok := s.driver.(harness.Metered); ok {
		return d.Metered()
	}
	return nil
}

// Metrics scrapes a node's metrics.
func (s *System) Metrics(ctx context.Context, n harness.Node) ([]byte, error) {
	if d, ok := s.driver.(harness.Metered); ok && s.role(n, s.now().test).Name == s.file.Clients {
		return d.Metrics(ctx, n)
	}
	return nil, errors.ErrUnsupported
}

// view is the client function that returns a node's view of the cluster.
const view = "view"

// TellsLeader reports whether the clients can find the leader.
func (s *System) TellsLeader() bool {
	if _, able := s.driver.(Viewer); !able {
		return false
	}
	return s.file.Client.TellsLeader()
}

// TellsLeaderOf reports whether the leader of a role can be found. An unknown role means the client
// role.
func (s *System) TellsLeaderOf(role string) bool {
	if r := s.roleNamed(role); r.Name == role {
		return s.viewerOf(r) != nil
	}
	return s.viewerOf(s.roleNamed(s.file.Clients)) != nil
}

// viewerOf returns the Viewer for a role's nodes, or nil if there is none.
func (s *System) viewerOf(r systemfile.Role) Viewer {
	switch {
	case r.View == "etcd":
		return etcd.Driver{Port: r.Ports.Client, API: new(etcd.API)}
	case r.Name == s.file.Clients && s.TellsLeader():
		return s.driver.(Viewer)
	}
	return nil
}
