//go:build linux && amd64

package native

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"rift/harness/internal/host"
	"rift/harness/sim/internal/kernel"
	"rift/harness/sim/internal/rootfs"
	"rift/internal/base/container/containerspec"
	"rift/internal/base/sched"
)

// This file runs the one-shot services of a Compose file. Each has a machine of its own, without a
// lossy disk. What it leaves in a volume becomes the first content of the nodes' copies.

const (
	jobsDir  = "jobs" // in the run directory; it has their logs
	firstJob = 190    // the last byte of the first one's address
	jobTime  = 5 * time.Minute

	healthInterval = 100 * time.Millisecond
	retryInterval  = time.Second
)

// startWithJobs starts a node. At its first start, it runs the node's jobs before and after that.
func (n *node) startWithJobs(ctx context.Context) error {
	if n.root != nil || len(n.launch.Before)+len(n.launch.After) == 0 {
		return n.start()
	}
	ctx, cancel := sched.WithTimeout(ctx, jobTime)
	defer cancel()
	if err := n.supervisor.runJobs(ctx, n.launch.Before); err != nil {
		return err
	}
	if err := n.start(); err != nil {
		return err
	}
	return n.supervisor.runJobs(ctx, n.launch.After)
}

// runJobs runs those of some jobs that have not run yet.
func (s *supervisor) runJobs(ctx context.Context, jobs []host.Job) error {
	for _, job := range jobs {
		if slices.Contains(s.jobs, job.Name) {
			continue
		}
		n, err := s.addJob(job)
		if err != nil {
			return err
		}
		for err = n.attempt(ctx); err != nil && job.Launch.Container.Restart && sched.Sleep(ctx, retryInterval); {
			err = n.attempt(ctx)
		}
		if err != nil {
			printed, _ := os.ReadFile(n.log.file.Name()) // it only adds to the message
			return host.Output(fmt.Errorf("one-shot service %s failed: %w", job.Name, err), printed)
		}
	}
	return nil
}

// addJob creates the machine of a job. Its named volumes are shared, so that they outlast it.
func (s *supervisor) addJob(job host.Job) (n *node, err error) {
	address := netip.AddrFrom4([4]byte{10, 0, 0, byte(firstJob + len(s.jobs))})
	s.jobs = append(s.jobs, job.Name)
	n = &node{supervisor: s, Node: host.Node{Name: "job-" + job.Name, IP: address, Data: imageData}, launch: job.Launch}
	n.launch.Container.Mounts = slices.Clone(job.Launch.Container.Mounts)
	for i, m := range n.launch.Container.Mounts {
		if m.Volume != "" {
			n.launch.Container.Mounts[i].Place = containerspec.Shared
		}
	}
	n.machine = s.world.AddMachine(kernel.MachineConfig{Name: n.Name, Addresses: []netip.Addr{address}, SyncTime: s.world.Conditions.Syncs[0]})
	logs := filepath.Join(runDir, jobsDir)
	if err := errors.Join(rootfs.MountMemory(n.dir()), os.Mkdir(n.backing(), 0o755), assertions.Make(n.Name), os.MkdirAll(logs, 0o755)); err != nil {
		return nil, err
	}
	n.log, err = s.openLog(filepath.Join(logs, job.Name+".log"))
	return n, err
}

// attempt starts a job, and waits until it exits or is healthy. A healthy one keeps running.
func (n *node) attempt(ctx context.Context) error {
	if err := n.start(); err != nil {
		return err
	}
	p := n.process
	for !sched.WaitFor(ctx, p.Done(), healthInterval) {
		if ctx.Err() != nil {
			n.machine.Kill()
			return fmt.Errorf("it has not exited (%w)", ctx.Err())
		}
		if check := n.launch.Container.Healthy; len(check) > 0 {
			if _, err := n.exec(ctx, check, nil); err == nil {
				return nil
			}
		}
	}
	if p.Status != 0 {
		return exitError(p.Status)
	}
	return nil
}

// sharedPlace returns the directory of a volume that several machines see.
func sharedPlace(m containerspec.Mount) string {
	return filepath.Join(rootfs.Base, "shared", fmt.Sprintf("%x", m.Volume), path.Join("/", m.Subpath))
}

// withPrepared returns mounts with the files that jobs have left in their volumes.
func withPrepared(mounts []containerspec.Mount) ([]containerspec.Mount, error) {
	mounts = slices.Clone(mounts)
	for i, m := range mounts {
		if left, _ := os.ReadDir(sharedPlace(m)); m.Volume == "" || m.Place == containerspec.Shared || len(left) == 0 {
			continue
		}
		var err error
		if mounts[i].Files, err = containerspec.ReadFiles(sharedPlace(m)); err != nil {
			return nil, fmt.Errorf("prepare %s: %w", m.Target, err)
		}
	}
	return mounts, nil
}
