//go:build linux

package kube

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"rift/harness/internal/host"
	"rift/harness/internal/podagent"
	"rift/internal/base/container/kubectl"
)

// Prepare creates the agents and the system's objects, and returns when each node has a pod that is
// ready.
func (h *Hosts) Prepare(ctx context.Context, launches map[string]host.Launch) error {
	objects, err := h.accept(ctx, launches)
	if err != nil {
		return err
	}
	if err := h.begin(ctx); err != nil {
		return err
	}
	if h.reference() {
		err = h.createReference(ctx)
	} else {
		err = h.create(ctx, objects)
	}
	if err != nil {
		return err
	}
	if err := h.await(ctx, h.ready); err != nil {
		return h.explain(ctx, err)
	}
	h.change(func() {
		h.following = true
		h.update()
	})
	return h.ownClaims(ctx)
}

// accept checks what can be checked before anything is created, and returns the user's objects.
func (h *Hosts) accept(ctx context.Context, launches map[string]host.Launch) ([]kubectl.Object, error) {
	for _, n := range h.nodes {
		n.launch = launches[n.name]
	}
	spec := h.nodes[0].launch.Pods
	if spec == nil {
		return nil, errors.New("--cluster kubernetes requires the reference node, or a system file with a kubernetes field")
	}
	h.spec = *spec
	l, err := h.listen(h.nodes[0])
	if err != nil {
		return nil, err
	}
	l.Close()
	if h.reference() {
		return nil, nil
	}
	if h.options.Disk.Model != "" {
		return nil, errors.New("power failures and other disk faults need a lossy disk, which the agent cannot provide: " +
			"the volumes in your manifests are managed by the cluster")
	}
	if err := h.checkUnused(ctx); err != nil {
		return nil, err
	}
	return h.read(ctx)
}

// checkUnused refuses a namespace with pods that faults would hit, or with claims that a
// StatefulSet or an operator could adopt, write to and delete.
func (h *Hosts) checkUnused(ctx context.Context) error {
	const advice = "use another namespace, or wait if it is left over from a killed run"
	pods, err := h.list(ctx, h.api.Namespace, h.spec.Labels)
	if len(pods) > 0 {
		return fmt.Errorf("pod %s already has the labels %s, and faults may only hit pods that the run creates; %s", pods[0].Name, h.spec.Labels, advice)
	}
	var claims kubectl.List[claim]
	err = errors.Join(err, h.api.Get(ctx, h.api.Path("v1", "persistentvolumeclaims"), &claims))
	if len(claims.Items) > 0 {
		return fmt.Errorf("the namespace has volume claim %s, whose data the run could destroy; %s", claims.Items[0].Metadata.Name, advice)
	}
	return err
}

// claim is a PersistentVolumeClaim.
type claim struct{ Metadata kubectl.Metadata }

// read returns the objects of the chart and the manifests, if all can be in the namespace, and
// none can change the files of a machine.
func (h *Hosts) read(ctx context.Context) (objects []kubectl.Object, err error) {
	if h.spec.Chart.Path != "" {
		if objects, err = h.api.Render(ctx, h.spec.Chart); err != nil {
			return nil, err
		}
	}
	for _, path := range h.spec.Manifests {
		more, err := kubectl.Read(path)
		if err != nil {
			return nil, err
		}
		objects = append(objects, more...)
	}
	for _, o := range objects {
		if _, err := h.api.Collection(ctx, o); err != nil {
			return nil, err
		}
		if err := kubectl.CheckContained(o); err != nil {
			return nil, err
		}
	}
	return objects, nil
}

// begin takes the lease, watches the namespace and starts the agents.
func (h *Hosts) begin(ctx context.Context) error {
	pods, events := h.api.Path("v1", "pods"), h.api.Path("v1", "events")
	// A watch would hide missing permissions.
	if err := errors.Join(h.api.Get(ctx, pods+"?limit=1", nil), h.api.Get(ctx, events+"?limit=1", nil)); err != nil {
		return err
	}
	job, err := h.render("lease", values{"Seconds": leaseTime.Seconds()})
	if err != nil {
		return err
	}
	setOwnImage(job[0], h.image)
	if h.lease, err = newLease(ctx, h.api, job[0]); err != nil {
		return err
	}
	h.background.Go(func() { h.stop(h.lease.renew(h.running)) })
	h.background.Go(func() { kubectl.Watch(h.running, h.api, pods, h.setPods) })
	h.background.Go(func() { kubectl.Watch(h.running, h.api, events, h.setEvents) })
	return h.createOwn(ctx, "agents", values{"Arch": runtime.GOARCH, "Root": podagent.Root})
}

// ready reports whether each node can have a pod that is ready. The caller holds the lock.
func (h *Hosts) ready() (bool, error) {
	pods := h.candidates()
	if len(pods) > len(h.nodes) {
		return false, fmt.Errorf("invalid nodes %d: more pods than that have the labels %s", len(h.nodes), h.labels())
	}
	ready := 0
	for _, p := range pods {
		if _, err := h.agentPod(p.Spec.NodeName); err != nil {
			return false, err
		}
		if err := p.Spec.CheckContained(); err != nil && !h.reference() { // an operator has created it
			return false, fmt.Errorf("pod %s: %w", p.Name, err)
		}
		switch {
		case p.Spec.HostNetwork:
			return false, fmt.Errorf("pod %s uses hostNetwork, so network faults would hit its whole machine", p.Name)
		case p.Ready() && p.Container(h.spec.Container).Name == "":
			return false, fmt.Errorf("invalid kubernetes.container %q: pod %s has no such container", h.spec.Container, p.Name)
		case p.Ready():
			ready++
		}
	}
	return ready == len(h.nodes), nil
}

// ownClaims makes the lease the owner of the nodes' unowned volume claims, which an operator has
// created.
func (h *Hosts) ownClaims(ctx context.Context) error {
	for _, n := range h.nodes {
		for _, volume := range h.state(n.name).pod.Spec.Volumes {
			name := volume.PersistentVolumeClaim.ClaimName
			if name == "" {
				continue
			}
			var c claim
			path := h.api.Path("v1", "persistentvolumeclaims", name)
			err := h.api.Get(ctx, path, &c)
			if err == nil && len(c.Metadata.OwnerReferences) == 0 {
				err = h.api.Patch(ctx, path, h.lease.own(kubectl.Object{"metadata": kubectl.Object{}}))
			}
			if err != nil {
				return fmt.Errorf("claim %s of %s: %w", name, n.name, err)
			}
		}
	}
	return nil
}
