package nodecmd

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"rift/node"
)

const initUsage = `node init founds a new cluster on a running node that has no data.

Usage:
  node init [flags] HOST:PORT

Run it once in the life of a cluster, with the -haddr of one node. The other nodes join with -join.
It changes nothing if that node, or a node at one of its -join addresses, already belongs to a
cluster, and it waits until all of them respond. It fails if a member of a cluster has contacted the
node, which must then rejoin with -join. Give it the security flags of the node.
%s
Examples:
  node init 127.0.0.1:8001
`

// initTool returns the subcommand that founds a cluster. It gives up when ctx ends.
func initTool(ctx context.Context) tool {
	c, timeout := node.Config{JoinToken: os.Getenv(node.JoinTokenVariable)}, 30*time.Second
	flags := flagTable{
		{"Flags", []option{{"timeout D", &timeout, "how long to wait for the nodes to respond"}}},
		{"Security flags", securityOptions(&c.JoinToken, &c.TLS)},
	}
	return tool{fmt.Sprintf(initUsage, flags.usage()), func(host node.Host, f *flag.FlagSet, args []string, stdout io.Writer) (err error) {
		if err := flags.parse(f, args); err != nil {
			return err
		}
		if c.HTTPAddr, err = onlyArgument(f, "address"); err != nil {
			return err
		}
		if _, _, err := net.SplitHostPort(c.HTTPAddr); err != nil {
			return fmt.Errorf("invalid address %q: must be the -haddr of a running node", c.HTTPAddr)
		}
		if err := errors.Join(c.TLS.Problems()...); err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		result, err := node.Init(ctx, c, host)
		switch {
		case err != nil:
		case result.Founded:
			_, err = fmt.Fprintf(stdout, "founded the cluster %s\n", result.Cluster)
		default:
			_, err = fmt.Fprintln(stdout, "the cluster exists already; nothing has changed")
		}
		return err
	}}
}
