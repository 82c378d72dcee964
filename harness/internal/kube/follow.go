//go:build linux

package kube

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"rift/harness/internal/host"
	"rift/harness/internal/podagent"
	"rift/internal/base/container/kubectl"
	"rift/nemesis"
)

// OnRestart registers f to be called when a node is running again, unless Start is waiting for it.
func (h *Hosts) OnRestart(f func(ctx context.Context, node string)) {
	h.change(func() { h.restarted = f })
}

func (h *Hosts) setPods(all []kubectl.Pod) {
	h.change(func() {
		h.pods = all
		if h.following {
			h.update()
		}
	})
}

// candidates returns the pods that can be nodes, kv-2 before kv-10. The caller holds the lock.
func (h *Hosts) candidates() []kubectl.Pod {
	pods := slices.DeleteFunc(slices.Clone(h.pods), func(p kubectl.Pod) bool { return !p.Labels.Has(h.labels()) || p.Finished() })
	slices.SortFunc(pods, func(a, b kubectl.Pod) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	return pods
}

// update gives each node its current pod, records what has changed, and follows new containers. The
// caller holds the lock.
func (h *Hosts) update() {
	for i, pod := range assign(h.nodes, h.candidates()) {
		n := h.nodes[i]
		if n.present = pod.UID != ""; !n.present {
			continue
		}
		for _, e := range n.changes(pod, h.spec.Container) {
			h.record(e)
		}
		h.reportExit(n, pod.Container(h.spec.Container))
		n.pod = pod
		if id := startedIn(pod, h.spec.Container); id != "" && id != n.container {
			n.container, n.killer, n.ended, n.host.IP = id, "", time.Time{}, pod.Status.PodIP
			h.followNext(n, pod)
		}
	}
}

// startedIn returns the ID of a pod's last container, once the pod has an address.
func startedIn(pod kubectl.Pod, container string) string {
	if !pod.Status.PodIP.IsValid() {
		return ""
	}
	return pod.Container(container).Started()
}

// assign returns the pod of each node, or the zero Pod. A node keeps the name of its pod, as in a
// StatefulSet. A pod with a new name takes the first free place.
func assign(nodes []*node, pods []kubectl.Pod) []kubectl.Pod {
	assigned := make([]kubectl.Pod, len(nodes))
	var others []kubectl.Pod
	for _, p := range pods {
		if i := slices.IndexFunc(nodes, func(n *node) bool { return n.pod.Name == p.Name }); i >= 0 {
			assigned[i] = p
		} else {
			others = append(others, p)
		}
	}
	for i := range assigned {
		if assigned[i].UID == "" && len(others) > 0 {
			assigned[i], others = others[0], others[1:]
		}
	}
	return assigned
}

// followNext follows a node's new container in place of its last. The caller holds the lock.
func (h *Hosts) followNext(n *node, pod kubectl.Pod) {
	ctx, cancel := context.WithCancel(h.running)
	last, ended := n.unfollow, make(chan struct{})
	n.unfollow = func() {
		cancel()
		<-ended
	}
	h.background.Go(func() { h.copyLog(h.running, n.name, pod, true) })
	h.background.Go(func() {
		defer close(ended)
		if last != nil {
			last()
		}
		h.follow(ctx, n, pod)
	})
}

// follow has a node count as up, and clients reach it, for as long as its container runs.
func (h *Hosts) follow(ctx context.Context, n *node, pod kubectl.Pod) {
	found, err := h.find(ctx, pod, h.spec.Container)
	h.change(func() {
		if err != nil && n.lives == 0 && ctx.Err() == nil { // its pod was ready a moment ago
			h.stop(fmt.Errorf("pod %s has crashed, or its runtime hides it from the agent: %w", pod.Name, err))
		}
		if n.lives++; err != nil { // it has already exited
			return
		}
		n.host = found
		if restarted := h.restarted; !n.starting {
			h.background.Go(func() { restarted(h.running, n.name) })
		}
	})
	if err != nil {
		return
	}
	var forwarding sync.WaitGroup
	defer forwarding.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	forwarding.Go(func() { h.forward(ctx, n, found) })
	// If this fails, the agent is lost or the node has another container.
	_, _ = podagent.Wait.Call(ctx, found.Machine, podagent.Process{PID: found.PID, Cgroup: found.Cgroup})
	h.change(func() {
		if n.host = (nemesis.Host{Machine: found.Machine, IP: n.host.IP}); n.container == startedIn(pod, h.spec.Container) {
			n.ended = time.Now()
		}
	})
}

// find returns the first process of a pod's container.
func (h *Hosts) find(ctx context.Context, pod kubectl.Pod, container string) (nemesis.Host, error) {
	m, err := h.agent(pod.Spec.NodeName)
	if err != nil {
		h.stop(err)
		return nemesis.Host{}, err
	}
	c := pod.Container(container)
	p, err := podagent.Find.Call(ctx, m, c.Started())
	return nemesis.Host{
		Node: pod.Name, Machine: m, PID: p.PID, NetNS: fmt.Sprintf("/proc/%d/ns/net", p.PID),
		Cgroup: p.Cgroup, IP: pod.Status.PodIP, Image: c.Image,
	}, err
}

// copyLog appends the output of a pod's current container to a node's log.
func (h *Hosts) copyLog(ctx context.Context, node string, pod kubectl.Pod, follow bool) {
	f, err := h.options.Secrets.Append(host.LogPath(h.options.Dir, node))
	if err == nil {
		defer f.Close()
		query := fmt.Sprintf("log?container=%s&follow=%t", pod.Container(h.spec.Container).Name, follow)
		err = h.api.Copy(ctx, f, h.api.Path("v1", "pods", pod.Name, query))
	}
	if err != nil && follow && ctx.Err() == nil {
		h.options.Log.Warn("node log is incomplete", "node", node, "error", err)
	}
}
