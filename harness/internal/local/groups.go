//go:build linux

package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"rift/harness/internal/host"
	"rift/internal/base/host/scope"
	"rift/nemesis/cgroup"
)

// runGroup returns the path of a run's cgroup, which contains only the nodes' groups. For an
// ordinary user, it is in the scope that systemd has delegated.
func runGroup(tag string) string { return scope.Group() + "/" + tag }

// groupPath returns the path of a node's cgroup.
func groupPath(tag, node string) string { return runGroup(tag) + "/" + node }

// makeGroups creates a cgroup for each node, and returns their paths. If that is not possible,
// nodes run without one, and faults that need it return an error.
func makeGroups(tag string, nodes []host.Node, log *slog.Logger) map[string]string {
	groups := make(map[string]string)
	for _, n := range nodes {
		g, err := cgroup.Open(groupPath(tag, n.Name))
		if err == nil {
			err = g.Make()
		}
		if err != nil {
			log.Info("node has no cgroup", "node", n.Name, "error", err)
			continue
		}
		groups[n.Name] = g.Path
	}
	if err := weighGroups(tag, len(groups)); err != nil {
		log.Debug("the nodes keep the default CPU weight", "error", err)
	}
	return groups
}

// weighGroups gives the run's group the CPU weight of all its nodes, which share it.
func weighGroups(tag string, nodes int) error {
	g, err := cgroup.Open(runGroup(tag))
	if err != nil {
		return err
	}
	return g.SetCPUWeight(nodes * host.CPUWeight)
}

// joinGroup moves all processes in a node's network namespace into its cgroup. It repeats until it
// finds no new ones, since a process may fork before it is moved.
func joinGroup(path, namespace string, first int) error {
	g, err := cgroup.Open(path)
	if err != nil {
		return err
	}
	joined := map[int]bool{}
	for pids := []int{first}; len(pids) > 0; {
		for _, pid := range pids {
			if err := g.Join(pid); err != nil {
				return err
			}
			joined[pid] = true
		}
		inside, err := processesInside(namespace)
		if err != nil {
			return err
		}
		pids = nil
		for _, pid := range inside {
			if !joined[pid] {
				pids = append(pids, pid)
			}
		}
	}
	return nil
}

// sweepGroups thaws and removes a run's cgroups and their processes, and returns a list of them.
func sweepGroups(ctx context.Context, tag string) (removed []string, err error) {
	tree, err := cgroup.Mounted()
	if err != nil {
		return nil, err
	}
	var errs []error
	for _, node := range tree.Children(runGroup(tag)) {
		pids, err := clearGroup(ctx, tree, groupPath(tag, node))
		for _, pid := range pids {
			removed = append(removed, fmt.Sprintf("process %d in cgroup %s", pid, groupPath(tag, node)))
		}
		removed, errs = append(removed, "cgroup "+groupPath(tag, node)), append(errs, err)
	}
	g, err := tree.Group(runGroup(tag))
	if err == nil {
		err = g.Remove(ctx)
	}
	return removed, errors.Join(append(errs, err)...)
}

// clearGroup kills the processes in a group, removes the group, and returns their PIDs.
func clearGroup(ctx context.Context, tree cgroup.Tree, path string) (ended []int, err error) {
	g, err := tree.Group(path)
	if err != nil {
		return nil, err
	}
	ended, err = g.Clear(ctx)
	return ended, errors.Join(err, g.Remove(ctx))
}
