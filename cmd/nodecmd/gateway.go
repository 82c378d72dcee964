package nodecmd

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"

	"rift/node"
)

const gatewayUsage = `node gateway runs a stateless proxy for a cluster, or for groups of shards.

Usage:
  node gateway -haddr IP:PORT -cluster ADDR,... [flags]
  node gateway -haddr IP:PORT -meta ADDR,... [-group NAME=ADDR,...]... [flags]

A gateway serves the same APIs and console as a node. Any number of gateways may run at once.
See docs/node/gateway.md.
%s
Shard flags:
%s
Examples:
  node gateway -haddr 127.0.0.1:8000 -cluster 127.0.0.1:8001,127.0.0.1:8002
  node gateway -haddr 127.0.0.1:8000 -meta 127.0.0.1:8001 -group g1=127.0.0.1:8011 -group g2=127.0.0.1:8021 -split m
`

func gatewayFlags(c *node.GatewayConfig, log *logFlags) flagTable {
	return flagTable{
		{"Flags", append([]option{
			{"haddr IP:PORT", &c.HTTPAddr, "address for HTTP and gRPC"},
			{"cluster ADDR,...", list(&c.Cluster), "HTTP addresses of a cluster without shards"},
			{"id ID", &c.ID, "name of the gateway in logs"},
			{"cache-age D", &c.CacheAge, "how long to cache a serializable read; 0 disables the cache"},
			{"cache-bytes SIZE", (*size)(&c.CacheBytes), "limit on the size of the cache"},
			{"client-rate N", &c.ClientRate, "limit on requests per second for each IP address and token; 0 for no limit"},
			{"max-requests N", &c.MaxRequests, "limit on requests in flight"},
			{"bug NAME,...", list(&c.Bugs), "enable planted bugs, which break a guarantee on purpose"},
		}, log.options()...)},
		{"Security flags", append(securityOptions(&c.JoinToken, &c.TLS), allowHostOption(&c.AllowedHosts))},
	}
}

// gatewayTool returns the subcommand that runs a gateway until ctx ends. It logs to stderr.
func gatewayTool(ctx context.Context, stderr io.Writer) tool {
	c, log := node.DefaultGatewayConfig(), defaultLogFlags()
	c.JoinToken = os.Getenv(node.JoinTokenVariable)
	flags := gatewayFlags(&c, &log)
	usage := fmt.Sprintf(gatewayUsage, flags.usage(), node.ShardFlagUsage)
	return tool{usage, func(host node.Host, f *flag.FlagSet, args []string, _ io.Writer) error {
		c.Shards.AddFlags(f)
		if err := flags.parse(f, args); err != nil {
			return err
		}
		if f.NArg() > 0 {
			return fmt.Errorf("unexpected argument %q: a gateway has no data directory", f.Arg(0))
		}
		if err := log.validate(); err != nil {
			return err
		}
		g, err := node.StartGateway(c, host, log.logger(stderr))
		if err != nil {
			return err
		}
		select {
		case <-ctx.Done():
		case err = <-g.Failed():
		}
		return errors.Join(err, g.Shutdown())
	}}
}
