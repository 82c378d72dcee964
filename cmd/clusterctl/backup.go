package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/spf13/cobra"

	"rift/internal/base/atomicfile"
	"rift/node"
)

func (a *app) backupCommand() *cobra.Command {
	var stale bool
	c := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up the cluster's data to a file",
		Long: `Backup writes all replicated data at one revision to a file. The file appears only after it has been verified.
"clusterctl restore" creates a new cluster from it. With --stale, the backup has the local data of the node that
responds, and needs no leader. With shards, back up each group with --cluster, and pass all files to "node verify",
which fails if a shard has moved between them.

The file is readable only by you, since it contains all password hashes. With authentication on, this requires the
root role.`,
		Example: `  clusterctl backup kv.backup
  clusterctl backup kv.backup --node node3 --stale`,
		Args: exactly("FILE"),
		RunE: func(c *cobra.Command, args []string) error {
			config, nodes, err := a.targets(c)
			if err == nil {
				err = config.requireOneCluster()
			}
			if err != nil {
				return err
			}
			r := request{method: http.MethodGet, path: "/v1/backup"}
			if stale {
				r.query = url.Values{"consistency": {"stale"}}
			}
			about, err := config.client(a.timeout).backup(c.Context(), nodes, r, args[0])
			if err != nil {
				return fmt.Errorf("backup: %w", err)
			}
			return a.print(about, "%s: %d keys at revision %d, from %s\n", args[0], about.Keys, about.Revision, about.Node)
		},
	}
	c.Flags().BoolVar(&stale, "stale", false, "use the node's local data, without contacting the leader")
	return a.keyFlags(c)
}

// backup writes the backup of the first node that can make one to a file.
func (c *client) backup(ctx context.Context, nodes []replica, r request, path string) (about node.BackupInfo, err error) {
	var failed []error
	for _, from := range nodes {
		err := c.download(ctx, from, r, path+".part")
		if err == nil {
			if about, err = node.VerifyBackup(path + ".part"); err == nil {
				return about, atomicfile.Rename(path+".part", path)
			}
		}
		_ = os.Remove(path + ".part") // it may not exist
		failed = append(failed, err)
		failure, local := new(requestError), new(fs.PathError)
		if errors.As(err, &failure) && !failure.tryNext() || errors.As(err, &local) || ctx.Err() != nil {
			break // it would fail with another node, too
		}
	}
	return about, errors.Join(failed...)
}

// download writes a response of any length to a file, and syncs it. The timeout applies only to
// pauses in which the node sends nothing.
func (c *client) download(ctx context.Context, from replica, r request, path string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	timeout := time.AfterFunc(c.timeout+responseGrace, cancel)
	defer timeout.Stop()
	response, failure := c.send(ctx, from, r)
	if failure != nil {
		return errors.Join(failure, f.Close())
	}
	defer response.Body.Close()
	_, err = io.Copy(f, progressReader{response.Body, func() { timeout.Reset(c.timeout) }})
	if err != nil {
		err = fmt.Errorf("%s: read the backup: %w", from.alias, err)
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// A progressReader calls onRead after each read.
type progressReader struct {
	io.Reader
	onRead func()
}

func (r progressReader) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	r.onRead()
	return n, err
}
