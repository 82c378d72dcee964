//go:build linux

package docker

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/network"
	dockerclient "github.com/docker/docker/client"

	"rift/harness/internal/host"
	"rift/harness/internal/tags"
	"rift/internal/base/sched"
	"rift/nemesis/cgroup"
)

// Sweep removes the containers and networks of dead runs, and returns a list of them. It skips tags
// that were claimed elsewhere, since it cannot tell whether those runs are dead.
func Sweep(ctx context.Context, engine *dockerclient.Client) ([]string, error) {
	return removeLabelled(ctx, engine, ownDead)
}

// ownDead reports whether labels are those of a dead run whose tag was claimed here.
func ownDead(labels map[string]string) bool {
	return labels[labelKeeper] == tags.Keeper() && !tags.Alive(labels[labelTag])
}

// removeLabelled removes the containers, then the networks, whose labels match, and returns a list
// of them. Concurrent removal by another process is not an error.
func removeLabelled(ctx context.Context, engine *dockerclient.Client, chosen func(labels map[string]string) bool) (removed []string, err error) {
	ours := filters.NewArgs(filters.Arg("label", labelTag))
	containers, err := engine.ContainerList(ctx, container.ListOptions{All: true, Filters: ours})
	if err != nil {
		return nil, fmt.Errorf("list containers: %w", err)
	}
	var errs []error
	hadContainers := make(map[string]bool) // by tag
	for _, c := range containers {
		if !chosen(c.Labels) {
			continue
		}
		hadContainers[c.Labels[labelTag]] = true
		errs = append(errs, thawContainer(ctx, engine, c.ID))
		err := engine.ContainerRemove(ctx, c.ID, container.RemoveOptions{Force: true, RemoveVolumes: true})
		if err != nil && !errdefs.IsNotFound(err) && !errdefs.IsConflict(err) {
			errs = append(errs, fmt.Errorf("remove container %s: %w", c.Names[0], err))
			continue
		}
		removed = append(removed, "container "+strings.TrimPrefix(c.Names[0], "/"))
	}
	networks, err := engine.NetworkList(ctx, network.ListOptions{Filters: ours})
	if err != nil {
		return removed, errors.Join(append(errs, fmt.Errorf("list networks: %w", err))...)
	}
	for _, n := range networks {
		if !chosen(n.Labels) {
			continue
		}
		if err := removeNetwork(ctx, engine, n.ID, hadContainers[n.Labels[labelTag]]); err != nil {
			errs = append(errs, err)
			continue
		}
		removed = append(removed, "network of "+n.Labels[labelTag])
	}
	return removed, errors.Join(errs...)
}

// thawContainer thaws a container that a fault has frozen behind the engine's back: the engine
// could not kill it.
func thawContainer(ctx context.Context, engine *dockerclient.Client, id string) error {
	seen, err := engine.ContainerInspect(ctx, id)
	if err != nil || seen.State == nil || seen.State.Pid == 0 {
		return nil // it has gone, or does not run
	}
	path, err := cgroup.OfProcess(seen.State.Pid, id)
	if err != nil {
		return nil // it has just exited
	}
	return host.Thaw(path)
}

// errEndpoints explains why Docker refuses to remove a network. An overloaded engine can miscount
// the endpoints, and only counts them again when it starts (moby/moby#42119).
var errEndpoints = errors.New("if no container uses the network, Docker has miscounted its endpoints: restart Docker")

// removeNetwork tries for as long as the engine still counts endpoints of containers that were just
// removed. If there were none, the count will not change, and waiting would delay every later run.
func removeNetwork(ctx context.Context, engine *dockerclient.Client, id string, hadContainers bool) error {
	const interval, maxTries = 100 * time.Millisecond, 50
	for try := 0; ; try++ {
		err := engine.NetworkRemove(ctx, id)
		if err == nil || errdefs.IsNotFound(err) {
			return nil
		}
		if errdefs.IsPermissionDenied(err) && (try == maxTries || !hadContainers) {
			return fmt.Errorf("remove network %s: %w; %w", id, err, errEndpoints)
		}
		if try == maxTries || !sched.Sleep(ctx, interval) {
			return fmt.Errorf("remove network %s: %w", id, err)
		}
	}
}
