//go:build linux

package kube

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"rift/harness/internal/host"
	"rift/harness/internal/podagent"
	"rift/internal/base/container/kubectl"
	"rift/internal/base/remote"
	"rift/nemesis"
	"rift/nemesis/lossyfs"
)

// node is a place in the system, which one pod after another fills. The lock of Hosts guards it.
type node struct {
	name   string
	local  netip.Addr // at which clients reach it
	launch host.Launch
	disk   remote.Ref[*lossyfs.FS]

	pod       kubectl.Pod // the last that it had
	present   bool        // whether that pod still exists
	container string      // the ID of the last container that was started
	killer    string      // what has killed that container, if known: "a fault"
	ended     time.Time   // when that container was seen to exit; zero if it was not
	reported  string      // the ID of the last container whose exit was reported
	unfollow  func()      // stops following that container, and waits; may be nil

	host     nemesis.Host // its PID is 0 while the node is down
	lives    int          // containers seen so far, including ones that exited early
	starting bool         // whether Start waits for it
}

// node returns the node of a name. An unknown name has a node that is never up.
func (h *Hosts) node(name string) *node {
	if i := slices.IndexFunc(h.nodes, func(n *node) bool { return n.name == name }); i >= 0 {
		return h.nodes[i]
	}
	return &node{name: name}
}

// state returns a copy of a node.
func (h *Hosts) state(name string) node {
	h.mu.Lock()
	defer h.mu.Unlock()
	return *h.node(name)
}

// Host returns the first process of a node's container, and whether it runs.
func (h *Hosts) Host(name string) (nemesis.Host, bool) {
	current := h.state(name).host
	current.Node = name
	return current, current.PID != 0
}

// Start waits until Kubernetes has started a node.
func (h *Hosts) Start(ctx context.Context, name string) error {
	n, before := h.node(name), h.state(name)
	h.change(func() { n.starting = true })
	defer h.change(func() { n.starting = false })
	if h.reference() {
		l := podagent.Launch{Folder: h.folder(name), Args: before.launch.Args, Env: before.launch.Env}
		if _, err := podagent.Enable.Call(ctx, before.host.Machine, l); err != nil {
			return err
		}
	}
	if err := h.await(ctx, func() (bool, error) { return n.host.PID != 0 || n.lives > before.lives, nil }); err != nil {
		return fmt.Errorf("wait for Kubernetes to start %s: %w", name, err)
	}
	return nil
}

// Kill kills a node's container. The kubelet restarts it, but a reference node then waits for
// Start.
func (h *Hosts) Kill(ctx context.Context, name string) error {
	n, victim := h.node(name), h.state(name).host
	// The process may be gone already: a fault such as power sends the signal itself.
	h.change(func() { n.killer = cmp.Or(n.killer, "a fault") })
	if h.reference() && victim.Machine != nil {
		if _, err := podagent.Disable.Call(ctx, victim.Machine, h.folder(name)); err != nil {
			return err
		}
	}
	if victim.PID == 0 {
		return nil
	}
	if _, err := podagent.Kill.Call(ctx, victim.Machine, podagent.Process{PID: victim.PID, Cgroup: victim.Cgroup}); err != nil {
		return err
	}
	return h.await(ctx, func() (bool, error) { return n.host.PID != victim.PID, nil })
}

// Exec runs a command in a node's container, whose image must have the program env.
func (h *Hosts) Exec(ctx context.Context, name string, command, env []string) ([]byte, error) {
	pod := h.state(name).pod
	out, err := h.api.Exec(ctx, pod.Name, pod.Container(h.spec.Container).Name, slices.Concat([]string{"env"}, env, command))
	if err != nil {
		return out, host.Output(err, out)
	}
	return out, nil
}
