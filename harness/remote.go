package harness

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"rift/harness/internal/ssh"
	"rift/internal/base/remote"
	"rift/internal/base/remote/sshconn"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// remoteHosts are Hosts whose nodes run on other machines.
type remoteHosts interface {
	// Lost receives an error when a machine becomes unreachable.
	Lost() <-chan error
}

// untilLost returns a context that is canceled when a machine becomes unreachable. stop cancels it
// too, and returns that machine's error, if any. What clients see after such a loss was not
// planned, and must not count against the system.
func untilLost(ctx context.Context, hosts Hosts) (_ context.Context, stop func() error) {
	r, ok := hosts.(remoteHosts)
	if !ok {
		return ctx, func() error { return nil }
	}
	ctx, cancel := context.WithCancel(ctx)
	lost := make(chan error, 1)
	go func() {
		defer cancel()
		select {
		case err := <-r.Lost():
			lost <- err
		case <-ctx.Done():
			lost <- nil
		}
	}()
	return ctx, func() error {
		cancel()
		return <-lost
	}
}

// RemoteDisk is like [Cluster.Disk] for a node on another machine.
func (c *Cluster) RemoteDisk(node string) (remote.Ref[*lossyfs.FS], bool) {
	if d, ok := c.hosts.(nemesis.RemoteDisks); ok {
		return d.RemoteDisk(node)
	}
	return remote.Ref[*lossyfs.FS]{}, false
}

var syncDisk = remote.NewAction("harness.sync", (*lossyfs.FS).Sync)

// SSH is the [Hosts] kind that [NewSSH] returns.
const SSH = ssh.Kind

// NewSSH starts an agent on each machine, named as in --hosts, and returns hosts that run nodes
// there. Each agent first cleans up after dead runs on its machine.
func NewSSH(ctx context.Context, o HostsOptions, machines []string) (Hosts, error) {
	if err := sshconn.Check(machines); err != nil {
		return nil, fmt.Errorf("--hosts: %w", err)
	}
	agents := make([]sshconn.Agent, len(machines))
	errs := make([]error, len(machines))
	var wg sync.WaitGroup
	for i, name := range machines {
		wg.Go(func() {
			if agents[i], errs[i] = sshconn.Connect(ctx, name); errs[i] != nil {
				return
			}
			if removed, err := sweepMachine.Call(ctx, agents[i].Machine, remote.None{}); len(removed) > 0 || err != nil {
				o.Log.Warn("cleaned up after an earlier run", "machine", name, "removed", removed, "error", err)
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		for i, a := range agents {
			if errs[i] == nil {
				a.Close()
			}
		}
		return nil, err
	}
	return ssh.New(ctx, o, agents)
}

var sweepMachine = remote.NewFunc("harness.sweep", func(ctx context.Context, _ remote.None) ([]string, error) {
	return Sweep(ctx)
})
