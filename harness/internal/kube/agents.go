//go:build linux

package kube

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"rift/internal/base/container/kubectl"
	"rift/internal/base/container/selfimage"
	"rift/internal/base/remote"
)

// agentTime limits how long a machine may take to pull the image and start its agent.
const agentTime = 80 * time.Second

// agent returns the agent on a machine. Only machines that run nodes are connected to.
func (h *Hosts) agent(machine string) (*remote.Machine, error) {
	h.agentsMu.Lock()
	connect := h.agents[machine]
	if connect == nil {
		connect = sync.OnceValues(func() (*remote.Machine, error) { return h.connect(machine) })
		h.agents[machine] = connect
	}
	h.agentsMu.Unlock()
	return connect()
}

// connect starts the agent in its pod. An agent that is lost heals its faults behind the harness's
// back, so its loss fails the run.
func (h *Hosts) connect(machine string) (*remote.Machine, error) {
	ctx, cancel := context.WithTimeout(h.running, agentTime)
	defer cancel()
	pod, err := h.awaitAgentPod(ctx, machine)
	if err != nil {
		return nil, err
	}
	conn, err := h.api.Dial(pod.Name, selfimage.Program, "agent")
	if err != nil {
		return nil, err
	}
	m, err := remote.Connect(ctx, machine, conn)
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	h.background.Go(func() {
		select {
		case <-m.Done():
			h.stop(m.Err())
		case <-h.running.Done():
		}
	})
	return m, nil
}

// awaitAgentPod returns the agent's pod on a machine when it is ready.
func (h *Hosts) awaitAgentPod(ctx context.Context, machine string) (pod kubectl.Pod, err error) {
	err = h.await(ctx, func() (_ bool, err error) {
		pod, err = h.agentPod(machine)
		return pod.Ready(), err
	})
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("no agent is ready on %s: %w", machine, err)
	}
	return pod, err
}

// agentPod returns the agent's pod on a machine, or the zero Pod. An error explains why none will
// become ready. The caller holds the lock.
func (h *Hosts) agentPod(machine string) (kubectl.Pod, error) {
	for _, p := range h.pods {
		if p.Spec.NodeName != machine || p.Labels["rift-agent"] != h.options.Tag {
			continue
		}
		if lacksImage(p) {
			return p, fmt.Errorf("%s cannot pull the agent's image %s; write it with `rift image rift.tar` "+
				"and load it into the cluster, or push it and pass --image", machine, h.image)
		}
		return p, nil
	}
	for _, e := range h.events {
		// A new namespace lacks its service account for a moment.
		if e.InvolvedObject.Name == h.options.Tag+"-agent" && e.Reason == "FailedCreate" && !strings.Contains(e.Message, "service account") {
			return kubectl.Pod{}, fmt.Errorf("the namespace must allow the agent's privileged pods: %s", e.Message)
		}
	}
	return kubectl.Pod{}, nil
}

// closeAgents makes all agents heal any remaining faults and exit.
func (h *Hosts) closeAgents() (err error) {
	h.agentsMu.Lock()
	defer h.agentsMu.Unlock()
	for _, connect := range h.agents {
		if m, _ := connect(); m != nil && m.Err() == nil {
			err = errors.Join(err, m.Close())
		}
	}
	return err
}
