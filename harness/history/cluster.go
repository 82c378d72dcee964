package history

import "time"

// Kubernetes is the Cluster of a test whose nodes are pods.
const Kubernetes = "kubernetes"

// Namespace says where a run on Kubernetes takes place.
type Namespace struct {
	Name    string `json:"name"`
	Context string `json:"context"`         // of the kubeconfig
	Image   string `json:"image,omitempty"` // of rift; empty: the one that `rift image` writes
}

// Flags returns the flags of rift that name the namespace.
func (n Namespace) Flags() []string {
	args := []string{"--context", n.Context, "--namespace", n.Name}
	if n.Image != "" {
		args = append(args, "--image", n.Image)
	}
	return args
}

// ClusterEvent is something that Kubernetes did to a node: one line of cluster.jsonl.
type ClusterEvent struct {
	// when the harness learned of it, in nanoseconds since the run's start
	Time    time.Duration `json:"time"`
	Node    string        `json:"node"`
	Kind    string        `json:"kind"`
	Summary string        `json:"summary"` // what happened, in a sentence
}

// The kinds of ClusterEvent.
const (
	EventRestart     = "restart"      // the kubelet started the node's container again
	EventProbeKill   = "probe-kill"   // the kubelet ended the container, since a probe failed
	EventOOMKill     = "oom-kill"     // the kernel ended it, since it exceeded its memory
	EventBackOff     = "back-off"     // the kubelet delays the next restart
	EventNewPod      = "new-pod"      // another pod took the node's place
	EventNewAddress  = "new-address"  // the node has another address
	EventMachineLost = "machine-lost" // Kubernetes marked the node's machine as not ready
)
