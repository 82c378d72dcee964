//go:build !wasip1

package nodecmd

import (
	"flag"
	"fmt"
	"io"

	"rift/internal/base/cli/plural"
	"rift/node"
)

// The simulation has no bbolt, and so lacks these tools.
func init() {
	tools["from-etcd"] = func() tool { return tool{fromEtcdUsage, converter(node.FromEtcd).run} }
	tools["to-etcd"] = func() tool { return tool{toEtcdUsage, converter(node.ToEtcd).run} }
}

const fromEtcdUsage = `node from-etcd converts an etcd snapshot to a backup.

Usage:
  node from-etcd [-json] SNAPSHOT BACKUP
` + conversionHelp + `
Examples:
  etcdctl snapshot save etcd.db
  node from-etcd etcd.db kv.backup
  node restore -from kv.backup -id n1 -raddr 127.0.0.1:9001 data/n1
`

const toEtcdUsage = `node to-etcd converts a backup to an etcd snapshot.

Usage:
  node to-etcd [-json] BACKUP SNAPSHOT
` + conversionHelp + `
Examples:
  clusterctl backup kv.backup
  node to-etcd kv.backup etcd.db
  etcdutl snapshot restore etcd.db --data-dir data/etcd
`

const conversionHelp = `
The new file has the keys with their history and revisions, the leases, and the
users and roles. Warnings list what was left out or changed. An existing file
is never replaced. See docs/node/etcd-migration.md.
`

// A converter converts a file from one format to another.
type converter func(from, to string) (node.Conversion, error)

func (convert converter) run(_ node.Host, f *flag.FlagSet, args []string, stdout io.Writer) error {
	asJSON := f.Bool("json", false, "print JSON")
	if err := f.Parse(args); err != nil {
		return err
	}
	if f.NArg() != 2 {
		return fmt.Errorf("expected an input file and an output file after the flags, got %d arguments; see -help", f.NArg())
	}
	c, err := convert(f.Arg(0), f.Arg(1))
	if err != nil {
		return err
	}
	return report(stdout, *asJSON, c, func() {
		authentication := "off"
		if c.AuthEnabled {
			authentication = "on"
		}
		fmt.Fprintf(stdout, "%s: %s at etcd's revision %d, %s, %s, %s; authentication is %s\n",
			f.Arg(1), plural.Count(c.Keys, "key"), c.Revision, plural.Count(c.Leases, "lease"),
			plural.Count(c.Users, "user"), plural.Count(c.Roles, "role"), authentication)
		for _, warning := range c.Warnings {
			fmt.Fprintln(stdout, "warning:", warning)
		}
	})
}
