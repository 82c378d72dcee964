package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/base/cli/interrupt"
	"rift/internal/base/cli/usage"
)

// Clusters lists the values of --cluster. auto means docker if it is available, and otherwise
// local.
var Clusters = []string{"auto", "docker", "local", harness.SSH, history.Kubernetes}

// ClusterFor resolves --cluster auto for a system that runs on only one kind of cluster. Otherwise
// it returns cluster unchanged.
func ClusterFor(cluster string, s harness.System) string {
	if cluster == "auto" {
		return cmp.Or(harness.TraitsOf(s).Cluster, cluster)
	}
	return cluster
}

// StartDocker is the advice for when Docker does not respond.
const StartDocker = "start Docker (`systemctl start docker`) and join the docker group, or omit --cluster to use whatever works here"

// chooseHosts creates the hosts for the runner's kind of cluster.
func (r Runner) chooseHosts(ctx context.Context, o harness.HostsOptions) (harness.Hosts, error) {
	defer interrupt.Allow(ctx, interrupt.CleanupTime)() // to remove what it has created
	switch r.Cluster {
	case history.Kubernetes:
		if r.Namespace.Name == "" {
			return nil, usage.Errorf("--namespace is required to run nodes on Kubernetes")
		}
		fmt.Fprintf(r.Out, "namespace %s of context %s\n", r.Namespace.Name, r.Namespace.Context)
		return harness.NewKubernetes(ctx, o, r.Namespace)
	case "docker":
		docker, err := harness.NewDocker(ctx, o)
		if errors.Is(err, harness.ErrNamedEngine) {
			return nil, fmt.Errorf("--cluster docker: %w; start that engine, or select another with DOCKER_HOST or `docker context use`", err)
		}
		if err != nil {
			return nil, fmt.Errorf("--cluster docker: %w; %s", err, StartDocker)
		}
		return docker, nil
	case "local":
		return harness.NewLocal(o)
	case harness.SSH:
		fmt.Fprintf(r.Progress, "starting agents on %s\n", strings.Join(r.Hosts, ", "))
		return harness.NewSSH(ctx, o, r.Hosts)
	case "auto":
		docker, err := harness.NewDocker(ctx, o)
		if err == nil {
			return docker, nil
		}
		local, unable := harness.NewLocal(o)
		if unable == nil {
			return local, nil
		}
		return nil, fmt.Errorf("cannot run nodes in Docker (%w) or in network namespaces (%w); start Docker (`systemctl start docker`), or run rift as root", err, unable)
	}
	return nil, usage.OneOf("--cluster", r.Cluster, Clusters)
}

// closeHosts removes hosts that no run has used, even after a signal.
func closeHosts(ctx context.Context, hosts harness.Hosts) error {
	defer interrupt.Allow(ctx, interrupt.CleanupTime)()
	return hosts.Close(context.WithoutCancel(ctx))
}

// Scratch prepares a temporary cluster that is not part of a recorded run. The caller must call
// done to remove its data.
func (r Runner) Scratch(ctx context.Context, s harness.System, t history.Test) (spec harness.Spec, done func() error, err error) {
	owner, err := harness.Claim()
	if err != nil {
		return harness.Spec{}, nil, err
	}
	data := filepath.Join(harness.DataRoot(), owner.Tag)
	dir := filepath.Join(data, "logs")
	done = func() error { return errors.Join(os.RemoveAll(data), owner.Release()) }
	if err := os.MkdirAll(filepath.Join(dir, history.NodesDir), 0o755); err != nil {
		return harness.Spec{}, nil, errors.Join(err, done())
	}
	secrets := RedactorFor(s, t)
	hosts, err := r.chooseHosts(ctx, harness.HostsOptions{
		Tag: owner.Tag, Dir: dir, Data: data, Log: r.Log, Secrets: secrets,
		Disk: harness.DiskOptions{Model: t.Disk, DurableAfter: time.Duration(t.DurableAfter)},
	})
	if err != nil {
		return harness.Spec{}, nil, errors.Join(err, done())
	}
	if err := r.provide(ctx, s, hosts); err != nil {
		return harness.Spec{}, nil, errors.Join(err, closeHosts(ctx, hosts), done())
	}
	t.Cluster = hosts.Kind()
	return harness.Spec{Test: t, System: s, Hosts: hosts, Tag: owner.Tag, Dir: dir, Log: r.Log, Secrets: secrets}, done, nil
}

// Sweep removes and prints the leftovers of earlier runs on this machine. Failures are only logged,
// since they need not prevent a new run.
func (r Runner) Sweep(ctx context.Context) {
	removed, err := harness.Sweep(ctx)
	for _, thing := range removed {
		fmt.Fprintln(r.Out, "cleaned up after an earlier run:", thing)
	}
	if err != nil {
		r.Log.Warn("could not fully clean up after earlier runs", "error", err)
	}
}
