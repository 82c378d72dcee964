package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"rift/internal/base/atomicfile"
	"rift/node"
)

// foundedFile returns the path of the file that records that the cluster has been founded. It is
// outside the nodes' directories, so that it outlasts their loss. A deployment has such a file too,
// which outlasts the loss of a group's directory.
func (c *config) foundedFile() string {
	return filepath.Join(c.dataDir, strings.TrimSuffix("founded-"+c.name, "-"))
}

// isMarked reports whether the cluster, or the deployment, is recorded as founded.
func (c *config) isMarked() bool {
	_, err := os.Stat(c.foundedFile())
	return !errors.Is(err, fs.ErrNotExist)
}

// markFounded records that the cluster, or the deployment, has been founded.
func (c *config) markFounded() error {
	if c.isMarked() {
		return nil
	}
	if err := atomicfile.MkdirAll(c.dataDir, 0o755); err != nil {
		return err
	}
	return atomicfile.WriteFileSync(c.foundedFile(), nil, 0o644)
}

// markDeployment records that the deployment of a group has been founded, if all its groups have.
// Earlier releases kept no records, so a gateway's log beside a group without a record also counts.
func (c *config) markDeployment() error {
	d := c.deployment
	if d == nil {
		return nil
	}
	hasLog := func(r replica) bool { _, err := os.Stat(r.logFile()); return err == nil }
	all, earlier := true, false
	for _, group := range d.clusters {
		if !group.isMarked() {
			all, earlier = false, earlier || slices.ContainsFunc(group.replicas, replica.hasData)
		}
	}
	if all || earlier && slices.ContainsFunc(d.replicas, hasLog) {
		return d.markFounded()
	}
	return nil
}

// lives reports whether the node has data or a process in data_dir, or may have a process.
func (r replica) lives() bool {
	pid, err := r.pid()
	return err != nil || pid != 0 || r.hasData()
}

// forgetIfEnded removes the records of a cluster or deployment that was in memory, and has ended
// with its last node.
func (c *config) forgetIfEnded() error {
	parts := cmp.Or(c.deployment, c).parts()
	for _, part := range parts {
		if !part.sharded() && !slices.ContainsFunc(part.flags, isInMemoryFlag) || slices.ContainsFunc(part.replicas, replica.lives) {
			return nil
		}
	}
	for _, part := range parts {
		if err := os.Remove(part.foundedFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func isInMemoryFlag(flag string) bool {
	return slices.Contains([]string{"inmem", "inmem=true"}, strings.TrimLeft(flag, "-"))
}

// isNew reports whether the cluster may still have to be founded. It returns an error if that is
// uncertain, or if the cluster has existed and all its data is gone.
func (c *config) isNew(ctx context.Context) (bool, error) {
	if err := errors.Join(c.forgetIfEnded(), c.markDeployment()); err != nil {
		return false, err
	}
	for _, r := range c.replicas {
		if r.lives() && (r.alias != c.leader || c.isMarked()) {
			return false, nil
		}
	}
	if exists, err := c.runsElsewhere(ctx); exists || err != nil {
		return false, err
	}
	if c.deployment != nil {
		return c.isNewGroup(ctx)
	}
	if c.isMarked() {
		return false, fmt.Errorf("the cluster has been founded before, but no node has data: bring the nodes' directories back, "+
			"run \"clusterctl restore\", or remove %s to found a new, empty cluster", c.foundedFile())
	}
	return true, nil
}

// isNewGroup is the rest of isNew for a group. Only a new deployment has new groups.
func (c *config) isNewGroup(ctx context.Context) (bool, error) {
	existed := c.isMarked() || c.deployment.isMarked()
	for _, group := range c.deployment.clusters {
		if existed {
			break
		}
		var err error
		if existed, err = group.runsElsewhere(ctx); err != nil {
			return false, err
		}
	}
	if !existed || c.founder().lives() {
		return !existed, nil
	}
	return false, fmt.Errorf("the deployment has been founded before, but no node of %s has data: bring the nodes' directories back, "+
		"run \"clusterctl restore --cluster %[1]s\", or stop all nodes and remove the data_dir of all groups and %s "+
		"to found a new, empty deployment", c.name, c.deployment.foundedFile())
}

// runsElsewhere reports whether a node that data_dir knows nothing of belongs to a cluster. Such a
// node was started from another directory, or has outlived its own. Only a refused connection shows
// that a node does not run.
func (c *config) runsElsewhere(ctx context.Context) (bool, error) {
	client := c.client(probeTimeout)
	var unsure []error
	for _, r := range c.replicas {
		if pid, _ := r.pid(); pid != 0 {
			continue
		}
		switch status, err := client.status(ctx, r); {
		case errors.Is(err, syscall.ECONNREFUSED):
		case err != nil:
			unsure = append(unsure, fmt.Errorf("%s: cannot check that the node at %s belongs to no cluster, so none is founded: %w", r.alias, r.http, err))
		case status.Term > 0:
			return true, nil
		}
	}
	return false, errors.Join(unsure...)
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
