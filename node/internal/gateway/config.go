package gateway

import (
	"errors"
	"fmt"
	"net/netip"
	"reflect"
	"time"

	"rift/node/internal/config"
	"rift/node/internal/shard/control"
)

// The planted bugs of a gateway; see config.ShardBugs.
const (
	bugCachedRead = "cached-read"
	bugWatchGap   = "move-watch-gap"
)

// A Config configures a gateway. It needs HTTPAddr, and either Cluster or Shards.Meta.
type Config struct {
	ID       string // names the gateway in logs, also in the nodes' audit logs
	HTTPAddr string // for HTTP and gRPC

	Cluster []string        // HTTP addresses of a cluster without shards
	Shards  control.Options // only Meta, Layout and Limits are read

	CacheAge    time.Duration // how long a serializable read is cached; 0 turns the cache off
	CacheBytes  uint64
	ClientRate  int // max requests a second of one client; 0 means no limit
	MaxRequests int // in flight, of all clients

	JoinToken string
	TLS       config.TLS
	// AllowedHosts are the names by which HTTP clients may reach the gateway, besides IP addresses,
	// localhost and the names in its certificate.
	AllowedHosts []string
	Bugs         []string
}

// DefaultConfig returns the defaults.
func DefaultConfig() Config {
	return Config{ID: "gateway", CacheAge: time.Second, CacheBytes: 64 << 20, ClientRate: 1000, MaxRequests: 8192}
}

// Validate reports every field that is out of range, by the name of its flag.
func (c *Config) Validate() error {
	problems := append(c.TLS.Problems(), config.CheckBugs(c.Bugs))
	check := func(ok bool, format string, args ...any) {
		if !ok {
			problems = append(problems, fmt.Errorf(format, args...))
		}
	}
	check(config.ValidID(c.ID), "invalid id %q: must be 1 to 64 characters of [A-Za-z0-9._-]", c.ID)
	_, err := netip.ParseAddrPort(c.HTTPAddr)
	check(err == nil, "invalid -haddr %q: must be IP:port", c.HTTPAddr)
	switch {
	case len(c.Cluster) > 0:
		check(reflect.ValueOf(c.Shards).IsZero(), "-cluster cannot be combined with -meta or any other shard flag")
	case len(c.Shards.Meta) > 0:
		problems = append(problems, c.Shards.Validate())
	default:
		check(false, "-cluster or -meta is required, with the addresses of a cluster or of a metadata group")
	}
	for _, address := range c.Cluster {
		err := config.ValidAddress(address)
		check(err == nil, "cluster: %v", err)
		check(address != c.HTTPAddr, "invalid -cluster %s: must be the address of a node, not of this gateway", address)
	}
	check(c.CacheAge >= 0, "invalid -cache-age %s: must not be negative", c.CacheAge)
	check(c.ClientRate >= 0, "invalid -client-rate %d: must not be negative", c.ClientRate)
	check(c.MaxRequests >= 1, "invalid -max-requests %d: must be at least 1", c.MaxRequests)
	return errors.Join(problems...)
}
