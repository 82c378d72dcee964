package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"rift/internal/base/atomicfile"
)

// gatewayCommand is the argument that makes the node's program a gateway.
const gatewayCommand = "gateway"

// sharded reports whether c is a sharded deployment. Its replicas are then the gateways.
func (c *config) sharded() bool { return c.deployment == c }

// parts returns the groups and then the gateways of a deployment, or else only c.
func (c *config) parts() []*config { return append(slices.Clone(c.clusters), c) }

// partOf returns the part that has a node.
func (c *config) partOf(r replica) *config {
	parts := c.parts()
	return parts[slices.IndexFunc(parts, func(part *config) bool { return slices.Contains(part.replicas, r) })]
}

// whole returns a copy of c with the nodes of all parts, to choose from them and to ask them.
func (c *config) whole() *config {
	whole := *c
	whole.replicas = nil
	for _, part := range c.parts() {
		whole.replicas = append(whole.replicas, part.replicas...)
	}
	return &whole
}

// among returns those of the names that are aliases of c. It reports whether the names choose any
// node of c; no names choose all.
func (c *config) among(names []string) (own []string, chosen bool) {
	own = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(c.aliases(), name) })
	return own, len(names) == 0 || len(own) > 0
}

// startParts starts the named nodes that are not running, or all of them, one part after another.
func (a *app) startParts(ctx context.Context, c *config, names []string) error {
	if _, err := c.whole().choose(names); err != nil {
		return err
	}
	for _, part := range c.parts() {
		if own, chosen := part.among(names); chosen {
			if err := a.startMissing(ctx, part, own); err != nil {
				return err
			}
		}
	}
	return nil
}

// startDeployment is start for a sharded deployment.
func (a *app) startDeployment(ctx context.Context, c *config, names []string) error {
	if _, err := a.notRunning(c.whole(), names); err != nil {
		return err
	}
	return a.startParts(ctx, c, names)
}

// stopParts stops the named nodes, or all, the gateways first.
func (a *app) stopParts(ctx context.Context, c *config, names []string, timeout time.Duration) error {
	if _, err := c.whole().choose(names); err != nil {
		return err
	}
	var errs []error
	for _, part := range slices.Backward(c.parts()) {
		if own, chosen := part.among(names); chosen {
			errs = append(errs, a.stop(ctx, part, own, timeout))
		}
	}
	return errors.Join(errs...)
}

// deploymentStatus is status for a sharded deployment: a table for each part.
func (a *app) deploymentStatus(ctx context.Context, c *config) error {
	var problems []error
	groups := map[string]clusterStatus{}
	for _, group := range c.clusters {
		s, err := group.status(ctx)
		groups[group.name], problems = s, append(problems, err)
	}
	gateways, err := c.status(ctx)
	err = errors.Join(append(problems, err)...)
	if a.json {
		return errors.Join(err, printJSON(a.out, map[string]any{"healthy": err == nil, "groups": groups, "gateways": gateways.Nodes}))
	}
	for _, group := range c.clusters {
		fmt.Fprintln(a.out, "group", group.name)
		err = errors.Join(err, a.printStatus(groups[group.name]))
		fmt.Fprintln(a.out)
	}
	fmt.Fprintln(a.out, "gateways")
	return errors.Join(err, a.printStatus(gateways))
}

// requireOneCluster returns an error if c is a whole deployment.
func (c *config) requireOneCluster() error {
	if c.sharded() {
		return usagef("--cluster is required: this command applies to one group of the deployment, such as --cluster %s", metaName)
	}
	return nil
}

func (c *config) joinTokenFile() string { return filepath.Join(c.dataDir, "join-token") }

// makeJoinToken creates the secret that a deployment's nodes and gateways share, unless it exists.
// An empty file counts as missing: it is what a power failure leaves of a write that was not
// synced.
func (c *config) makeJoinToken() error {
	info, err := os.Stat(c.joinTokenFile())
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		if err = os.MkdirAll(c.dataDir, 0o755); err == nil {
			err = atomicfile.WriteFileSync(c.joinTokenFile(), []byte(rand.Text()+"\n"), 0o600)
		}
	}
	return err
}
