//go:build linux

package kube

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"rift/harness/internal/host"
	"rift/harness/internal/podagent"
	"rift/internal/base/container/kubectl"
	"rift/internal/base/remote"
	"rift/nemesis/lossyfs"
)

// errNotReference is the error for operations that only reference nodes support.
var errNotReference = errors.New("its manifests control how its pod starts and what data it keeps")

// reference reports whether the nodes run Rift's own program, without manifests. Each then has a
// directory on one machine, which the agent provides.
func (h *Hosts) reference() bool { return h.spec.Labels == nil }

// labels returns the labels of the nodes' pods.
func (h *Hosts) labels() kubectl.Labels {
	if h.reference() {
		return kubectl.Labels{"rift-run": h.options.Tag}
	}
	return h.spec.Labels
}

// referencePod returns the name of a reference node's pod, which is also its name in DNS.
func (h *Hosts) referencePod(node string) string { return h.options.Tag + "-" + node + "-0" }

func (h *Hosts) folder(node string) podagent.Folder {
	return podagent.Folder{Tag: h.options.Tag, Node: node, Disk: h.options.Disk}
}

// createReference assigns the nodes to machines, and creates their directories and objects.
func (h *Hosts) createReference(ctx context.Context) error {
	machines, err := h.schedulable(ctx)
	if err != nil {
		return err
	}
	for i, n := range h.nodes {
		machine, folder := machines[i%len(machines)], h.folder(n.name)
		if _, err := h.awaitAgentPod(ctx, machine); err != nil {
			return h.explain(ctx, err)
		}
		if n.host.Machine, err = h.agent(machine); err != nil {
			return err
		}
		if n.disk, err = podagent.MakeFolder.Call(ctx, n.host.Machine, folder); err != nil {
			return err
		}
		v := values{
			"Node": n.name, "Pod": h.referencePod(n.name), "Machine": machine,
			"Root": podagent.Root, "Variable": podagent.FolderVariable, "Folder": folder.Path(),
		}
		if err := h.createOwn(ctx, "reference", v); err != nil {
			return err
		}
	}
	return nil
}

// schedulable lists the machines that can run this program and take ordinary pods.
func (h *Hosts) schedulable(ctx context.Context) (names []string, err error) {
	var machines kubectl.List[kubectl.Node]
	platform := kubectl.Labels{"kubernetes.io/os": "linux", "kubernetes.io/arch": runtime.GOARCH}
	if err := h.api.Get(ctx, "/api/v1/nodes?"+platform.Query(), &machines); err != nil {
		return nil, err
	}
	for _, m := range machines.Items {
		if !slices.ContainsFunc(m.Spec.Taints, func(t kubectl.Taint) bool { return t.Effect != "PreferNoSchedule" }) {
			names = append(names, m.Name)
		}
	}
	if len(names) == 0 {
		return nil, fmt.Errorf("the cluster has no untainted machine with the labels %s", platform)
	}
	return names, nil
}

// RemoteDisk returns the lossy file system under a node's data, if there is one.
func (h *Hosts) RemoteDisk(node string) (remote.Ref[*lossyfs.FS], bool) {
	return h.state(node).disk, h.options.Disk.Model != ""
}

// Wipe removes the data of a reference node that is down.
func (h *Hosts) Wipe(ctx context.Context, node string) error {
	if !h.reference() {
		return fmt.Errorf("wipe %s: %w", node, errNotReference)
	}
	_, err := podagent.Wipe.Call(ctx, h.state(node).host.Machine, h.folder(node))
	return err
}

// Relaunch gives a reference node that is down other arguments.
func (h *Hosts) Relaunch(_ context.Context, node string, l host.Launch) error {
	if !h.reference() {
		return fmt.Errorf("relaunch %s: %w", node, errNotReference)
	}
	h.change(func() { h.node(node).launch = l })
	return nil
}
