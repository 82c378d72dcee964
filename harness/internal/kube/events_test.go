//go:build linux

package kube

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/internal/base/container/kubectl"
)

func runningPod(name string) (p kubectl.Pod) {
	p.Name, p.UID, p.Spec.NodeName, p.Status.PodIP = name, name, "m1", netip.MustParseAddr("10.0.0.1")
	p.Spec.Containers = []kubectl.ContainerSpec{{Name: "kv"}}
	p.Status.ContainerStatuses = []kubectl.Container{{Name: "kv", ContainerID: "containerd://first"}}
	return p
}

func TestEventsTellCausesApart(t *testing.T) {
	restart := func(reason string) func(*kubectl.Pod, *kubectl.Container) {
		return func(_ *kubectl.Pod, c *kubectl.Container) {
			c.ContainerID, c.RestartCount, c.LastState.Terminated = "containerd://second", 1, kubectl.State{Reason: reason, ExitCode: 2}
		}
	}
	const probe = "Container failed liveness probe, will be restarted"
	for name, test := range map[string]struct {
		container, killing string // of an event that comes first
		change             func(*kubectl.Pod, *kubectl.Container)
		kinds, last        string
	}{
		"nothing":            {change: func(*kubectl.Pod, *kubectl.Container) {}},
		"crash":              {change: restart("Error"), kinds: "restart", last: "exited with code 2"},
		"memory":             {change: restart("OOMKilled"), kinds: "oom-kill restart", last: "the kernel killed it"},
		"probe":              {"kv", probe, restart("Error"), "probe-kill restart", "a probe killed it"},
		"probe of a sidecar": {"proxy", probe, restart("Error"), "restart", "exited with code 2"},
		"back-off": {kinds: "back-off", last: "back-off 40s", change: func(_ *kubectl.Pod, c *kubectl.Container) {
			c.State.Waiting = kubectl.State{Reason: "CrashLoopBackOff", Message: "back-off 40s restarting failed container"}
		}},
		"deletion": {"kv", "Stopping container kv", func(p *kubectl.Pod, c *kubectl.Container) {
			p.UID, p.Status.PodIP, c.ContainerID = "other", p.Status.PodIP.Next(), "containerd://second"
		}, "new-pod new-address", "10.0.0.2 on m1, previously 10.0.0.1"},
	} {
		n := &node{name: "n1", pod: runningPod("kv-0"), container: "first"}
		n.host.IP = n.pod.Status.PodIP
		var events []history.ClusterEvent
		h := &Hosts{nodes: []*node{n}, changed: make(chan struct{})}
		h.OnEvent(func(e history.ClusterEvent) { events = append(events, e) })
		e := kubectl.Event{Reason: "Killing", Message: test.killing}
		e.InvolvedObject.UID, e.InvolvedObject.FieldPath = n.pod.UID, "spec.containers{"+test.container+"}"
		for range 2 { // as after a watch has failed
			h.setEvents([]kubectl.Event{e})
		}
		pod := runningPod("kv-0")
		test.change(&pod, &pod.Status.ContainerStatuses[0])
		kinds, last := []string{}, ""
		for _, e := range append(events, n.changes(pod, "")...) {
			kinds, last = append(kinds, e.Kind), e.Summary
		}
		if strings.Join(kinds, " ") != test.kinds || !strings.Contains(last, test.last) {
			t.Errorf("%s: got %v ending with %q, want %s ending with %q", name, kinds, last, test.kinds, test.last)
		}
	}
}

func TestNodesKeepTheirPods(t *testing.T) {
	nodes := []*node{{pod: runningPod("a")}, {pod: runningPod("b")}, {pod: runningPod("c")}}
	for names, want := range map[string][]string{
		"c b a":   {"a", "b", "c"},
		"b c":     {"", "b", "c"},
		"x a c":   {"a", "x", "c"},
		"x a b c": {"a", "b", "c"},
	} {
		var pods []kubectl.Pod
		for name := range strings.FieldsSeq(names) {
			pods = append(pods, runningPod(name))
		}
		var got []string
		for _, p := range assign(nodes, pods) {
			got = append(got, p.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", names, got, want)
		}
	}
}

func TestAnExitIsReportedOnce(t *testing.T) {
	h, n := &Hosts{}, &node{name: "n1", container: "first"}
	var signals []string
	h.OnExit(func(e host.Exit) { signals = append(signals, e.Signal()) })
	var running, exited, restarted kubectl.Container
	running.LastState.Terminated = kubectl.State{ContainerID: "containerd://older", ExitCode: 134}
	exited.State.Terminated = kubectl.State{ContainerID: "containerd://first", ExitCode: 139}
	restarted.LastState = exited.State
	for _, c := range []kubectl.Container{running, exited, restarted} {
		h.reportExit(n, c)
	}
	if !slices.Equal(signals, []string{"SIGSEGV"}) {
		t.Errorf("reported %q, want one SIGSEGV", signals)
	}
}
