package harness

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"rift/harness/history"
	"rift/harness/internal/host"
	"rift/harness/internal/kube"
	"rift/harness/internal/podagent"
	"rift/nemesis"
)

// Pods says how a system runs on Kubernetes.
type Pods = host.Pods

// PodCommand is the command of this program that calls RunPod.
const PodCommand = podagent.Command

// RunPod is the first process of one of Rift's own pods. SIGTERM must end the context.
func RunPod(ctx context.Context, args []string) error { return podagent.Main(ctx, args) }

// NewKubernetes returns hosts that run nodes as pods of a namespace. Nothing is created yet.
func NewKubernetes(ctx context.Context, o HostsOptions, n history.Namespace) (Hosts, error) {
	return kube.New(ctx, o, n)
}

// Kubernetes returns what runs the nodes, or nil if they are not pods.
func (c *Cluster) Kubernetes() nemesis.Kubernetes {
	k, _ := c.hosts.(nemesis.Kubernetes)
	return k
}

// supervisor is a Hosts that restarts and replaces nodes by itself, and in its own time.
type supervisor interface {
	OnEvent(func(history.ClusterEvent))
	OnRestart(func(ctx context.Context, node string))
	HealTime() time.Duration
}

// followSupervisor records what the hosts do by themselves, and has faults follow them.
func (r *run) followSupervisor() {
	if s, ok := r.Hosts.(supervisor); ok {
		s.OnEvent(r.record.ClusterEvent)
		s.OnRestart(r.faults.Restarted)
		r.faults.HealTime = cmp.Or(r.Heal, s.HealTime())
	}
}

// checkOnKubernetes refuses the faults that a run on Kubernetes cannot have.
func checkOnKubernetes(t history.Test, plan []history.PlannedFault) error {
	if t.Cluster != history.Kubernetes {
		return nil
	}
	for _, p := range plan {
		var why string
		switch {
		case p.Target == nemesis.Clients:
			why = "clients reach pods through the agents, and have no links of their own"
		case p.Kind == nemesis.UpgradeKind:
			why = "a pod's controller decides which image it runs"
		case p.Kind == "wipe" && t.SystemFile != "":
			why = "the cluster's storage provides the volumes of your manifests"
		default:
			continue
		}
		return fmt.Errorf("fault %s:%s is not supported on Kubernetes: %s", p.Kind, p.Target, why)
	}
	return nil
}
