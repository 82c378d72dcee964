package main

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"

	"rift/internal/base/atomicfile"
	"rift/node"
)

func (a *app) restoreCommand() *cobra.Command {
	var skip uint64
	c := &cobra.Command{
		Use:   "restore FILE",
		Short: "Create a new cluster from a backup",
		Long: `Restore writes a backup's data to the node that the configuration names as leader. "clusterctl start" then starts that
node as a new cluster, and the others join it. No node may have data, so first stop all nodes and move each
data_dir/ALIAS/data away. Old tokens are not valid in the new cluster; see docs/node/data.md for other differences.

With shards, the data is in data_dir/GROUP/ALIAS/data. Restore every group, each with --cluster GROUP.`,
		Example: `  clusterctl restore kv.backup
  clusterctl start`,
		Args: exactly("FILE"),
		RunE: a.withConfig(func(_ *cobra.Command, config *config, args []string) error {
			if err := config.requireOneCluster(); err != nil {
				return err
			}
			return a.restore(config, node.Restoration{From: args[0], SkipRevisions: skip})
		}),
	}
	c.Flags().Uint64Var(&skip, "skip-revisions", 0, "continue this many revisions after the backup's, instead of from the current time in microseconds")
	return c
}

func (a *app) restore(c *config, r node.Restoration) error {
	if err := atomicfile.MkdirAll(c.dataDir, 0o755); err != nil {
		return fmt.Errorf("create data_dir: %w", err)
	}
	unlock, err := lock(c.dataDir)
	if err != nil {
		return err
	}
	defer unlock()
	var errs []error
	for _, one := range c.replicas {
		if one.hasData() {
			errs = append(errs, fmt.Errorf("%s: %s is not empty; move it away, since restore creates a new cluster", one.alias, one.data()))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	founder, to := c.founder(), node.DefaultConfig()
	to.ID, to.RaftAddr, to.DataDir = founder.alias, founder.rpc, founder.data()
	to.KeyFile = c.flag(founder, "encryption-key-file") // or the data would be on disk in plain text
	about, err := node.Restore(r, to, node.LocalHost(), slog.New(slog.DiscardHandler))
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if c.deployment != nil { // a group that is not restored must not be founded
		if err := c.deployment.markFounded(); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(a.out, "%s: restored %d keys at revision %d, in the new cluster %s\n", founder.alias, about.Keys, about.Revision, about.Cluster)
	return err
}
