//go:build linux

package kube

import (
	"fmt"
	"strings"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/container/kubectl"
)

// OnEvent registers f to be called for everything that Kubernetes does to a node. f must not call
// h.
func (h *Hosts) OnEvent(f func(history.ClusterEvent)) {
	h.change(func() { h.record = f })
}

func (n *node) event(kind, format string, args ...any) history.ClusterEvent {
	return history.ClusterEvent{Node: n.name, Kind: kind, Summary: fmt.Sprintf(format, args...)}
}

// changes returns what has happened to a node whose pod is now this one.
func (n *node) changes(pod kubectl.Pod, container string) (events []history.ClusterEvent) {
	if n.pod.UID == "" {
		return nil
	}
	before, now := n.pod.Container(container), pod.Container(container)
	if pod.UID != n.pod.UID {
		events = append(events, n.event(history.EventNewPod, "new pod %s replaced %s", pod.Name, n.pod.Name))
	}
	if waiting := now.State.Waiting; waiting.Reason == "CrashLoopBackOff" && before.State.Waiting.Reason != waiting.Reason {
		delay, _, _ := strings.Cut(waiting.Message, " restarting") // "back-off 10s restarting ..."
		events = append(events, n.event(history.EventBackOff, "the kubelet is delaying the restart: %s", delay))
	}
	if id := startedIn(pod, container); id == "" || id == n.container {
		return events
	}
	if now.RestartCount > 0 {
		end, killer := now.LastState.Terminated, n.killer
		if end.Reason == "OOMKilled" {
			killer = "the kernel"
			events = append(events, n.event(history.EventOOMKill, "the container exceeded its memory limit"))
		}
		cause := fmt.Sprintf("it exited with code %d", end.ExitCode)
		if killer != "" {
			cause = killer + " killed it"
		}
		events = append(events, n.event(history.EventRestart, "the kubelet restarted the container after %s (restart %d)", cause, now.RestartCount))
	}
	if ip := pod.Status.PodIP; ip != n.host.IP {
		events = append(events, n.event(history.EventNewAddress, "%s on %s, previously %s", ip, pod.Spec.NodeName, n.host.IP))
	}
	return events
}

// reportExit reports the exit of a node's container, once its status has the exit code. The kubelet
// never shows that of a pod which is deleted at once. The caller holds the lock.
func (h *Hosts) reportExit(n *node, c kubectl.Container) {
	for _, end := range []kubectl.State{c.LastState.Terminated, c.State.Terminated} {
		if _, id, _ := strings.Cut(end.ContainerID, "://"); id == "" || id != n.container || id == n.reported {
			continue
		}
		n.reported = n.container
		e := host.NewExit(h.options.Dir, n.name, end.ExitCode)
		if e.Init = true; !n.ended.IsZero() {
			e.Age = time.Since(n.ended)
		}
		h.Exited(e)
	}
}

// setEvents records the new events of the namespace that the state of pods does not show.
func (h *Hosts) setEvents(all []kubectl.Event) {
	h.change(func() {
		counts := make(map[string]int, len(h.events))
		for _, e := range h.events {
			counts[e.UID] = e.Count
		}
		h.events = all
		for _, e := range all {
			if count, known := counts[e.UID]; !known || count != e.Count {
				h.note(e)
			}
		}
	})
}

// note records an event if it is about a node's container or machine. The caller holds the lock.
func (h *Hosts) note(e kubectl.Event) {
	for _, n := range h.nodes {
		if n.pod.UID == "" || n.pod.UID != e.InvolvedObject.UID {
			continue
		}
		container := "spec.containers{" + n.pod.Container(h.spec.Container).Name + "}"
		switch {
		case e.Reason == "Killing" && e.InvolvedObject.FieldPath == container && strings.Contains(e.Message, " probe,"):
			n.killer = "a probe"
			h.record(n.event(history.EventProbeKill, "%s", e.Message))
		case e.Reason == "NodeNotReady":
			h.record(n.event(history.EventMachineLost, "Kubernetes marked %s as not ready", n.pod.Spec.NodeName))
		}
	}
}
