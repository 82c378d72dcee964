package harness

import (
	"cmp"
	"context"
	"fmt"

	"rift/harness/history"
	"rift/nemesis"
)

// ownVersion names the system's own program or image among the other versions.
const ownVersion = "(own)"

// launch returns how a node is started with the system's own version.
func (c *Cluster) launch(node string) Launch {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.launches[node]
}

// firstVersion returns the version with which a node starts. Only nodes of the clients' role
// have an older one.
func (c *Cluster) firstVersion(node string) string {
	if n, _ := c.Node(node); c.hasOtherRole(n) {
		return ownVersion
	}
	return cmp.Or(c.test.UpgradeFrom, ownVersion)
}

// firstLaunches returns how the nodes are started with their first versions.
func (c *Cluster) firstLaunches() (all map[string]Launch, err error) {
	all = make(map[string]Launch)
	for _, n := range c.nodes {
		if all[n.Name], err = c.switchVersion(n.Name, c.firstVersion(n.Name)); err != nil {
			return nil, fmt.Errorf("configure %s: %w", n.Name, err)
		}
	}
	return all, nil
}

// NextVersion returns the version to which the test upgrades a node, or "" if there is none or the
// node already has it. Only nodes of the clients' role are upgraded.
func (c *Cluster) NextVersion(node string) string {
	n, _ := c.Node(node)
	next := cmp.Or(c.test.Upgrade, ownVersion)
	if now, _ := c.versions.Load(node); c.hasOtherRole(n) || now == next || now == nil && next == ownVersion {
		return ""
	}
	return next
}

// Upgrade sets the version that a stopped node runs from now on. The empty version is its original
// one.
func (c *Cluster) Upgrade(ctx context.Context, node, version string) error {
	l, err := c.switchVersion(node, cmp.Or(version, c.firstVersion(node)))
	if err != nil {
		return err
	}
	return c.hosts.Relaunch(ctx, node, l)
}

// switchVersion records the version of a node, and returns how it is started with that.
func (c *Cluster) switchVersion(node, version string) (Launch, error) {
	c.versions.Store(node, version)
	return c.launchOf(node, version)
}

// launchOf returns how a node is started with a version.
func (c *Cluster) launchOf(node, version string) (Launch, error) {
	if version == ownVersion {
		return c.launch(node), nil
	}
	return otherVersion(c.system, c.launch(node), cmp.Or(c.test.Versions[version].Path, version))
}

// otherVersion returns l, changed to run the given version.
func otherVersion(s System, l Launch, version string) (Launch, error) {
	if v, ok := s.(Versioned); ok {
		return v.LaunchVersion(l, version)
	}
	switch {
	case l.Image != "":
		l.Image = version
	case l.Program != "":
		l.Program = version
	default:
		return l, fmt.Errorf("system %s has no program or image to upgrade", s.Name())
	}
	return l, nil
}

// readyVersions builds the images for a plan's upgrades in advance, since a build may take longer
// than the fault lasts.
func (c *Cluster) readyVersions(ctx context.Context, plan []history.PlannedFault) error {
	hosts, ok := c.hosts.(interface {
		MakeImage(ctx context.Context, l Launch) error
	})
	if !ok {
		return nil
	}
	for _, p := range plan {
		if p.Kind != nemesis.UpgradeKind {
			continue
		}
		for _, n := range c.nodes {
			version := cmp.Or(p.Args[nemesis.ArgTo], c.NextVersion(n.Name))
			if version == "" {
				continue
			}
			l, err := c.launchOf(n.Name, version)
			if err == nil {
				err = hosts.MakeImage(ctx, l)
			}
			if err != nil {
				return fmt.Errorf("version %s of %s: %w", version, n.Name, err)
			}
		}
	}
	return nil
}
