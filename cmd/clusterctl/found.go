package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rift/internal/base/atomicfile"
	"rift/node"
)

// foundedFile returns the path of the file that records that the cluster has been founded. It is
// outside the nodes' directories, so that it outlasts their loss.
func (c *config) foundedFile() string {
	return filepath.Join(c.dataDir, strings.TrimSuffix("founded-"+c.name, "-"))
}

// isNew reports whether the cluster may still have to be founded. It returns an error if the
// cluster has existed, and all its data is gone.
func (c *config) isNew() (bool, error) {
	founderLives := false
	for _, r := range c.replicas {
		pid, err := r.pid()
		if err != nil {
			return false, err
		}
		lives := pid != 0 || r.hasData()
		if lives && r.alias != c.leader {
			return false, nil
		}
		founderLives = founderLives || lives
	}
	switch _, err := os.Stat(c.foundedFile()); {
	case errors.Is(err, fs.ErrNotExist):
		return true, nil
	case err != nil || founderLives:
		return false, err
	case slices.ContainsFunc(c.flags, isInMemoryFlag): // such a cluster ends with its last node
		return true, os.Remove(c.foundedFile())
	}
	return false, fmt.Errorf("the cluster has been founded before, but no node has data: bring the nodes' directories back, "+
		"run \"clusterctl restore\", or remove %s to found a new, empty cluster", c.foundedFile())
}

func isInMemoryFlag(flag string) bool {
	return slices.Contains([]string{"inmem", "inmem=true"}, strings.TrimLeft(flag, "-"))
}

// markFounded records that the cluster has been founded.
func (c *config) markFounded() error {
	if _, err := os.Stat(c.foundedFile()); err == nil {
		return nil
	}
	return atomicfile.WriteFileSync(c.foundedFile(), nil, 0o644)
}

// found founds the cluster on the configured leader, which must be running. It changes nothing if
// that node belongs to a cluster already.
func (c *config) found(ctx context.Context) error {
	to := node.Config{HTTPAddr: c.founder().http, JoinToken: os.Getenv(node.JoinTokenVariable)}
	if c.caFile != "" {
		to.TLS = node.TLS{Cert: c.certFile, Key: c.keyFile, PeerCA: c.caFile}
	}
	if path := c.flag(c.founder(), "join-token-file"); path != "" {
		token, err := os.ReadFile(path)
		if err != nil {
			return fmt.Errorf("read the join token: %w", err)
		}
		to.JoinToken = strings.TrimSpace(string(token))
	}
	if _, err := node.Init(ctx, to, node.LocalHost()); err != nil {
		return fmt.Errorf("found the cluster: %w", err)
	}
	return nil
}

// foundIfWaiting founds the cluster if the configured leader reports that it belongs to none.
func (c *config) foundIfWaiting(ctx context.Context, k *client) error {
	status, err := k.status(ctx, c.founder())
	if err != nil || status.Term > 0 {
		return err
	}
	return c.found(ctx)
}
