// Package podagent is the part of a run on Kubernetes that runs in the cluster: the functions that
// the harness calls on agents, and the first processes of Rift's own pods.
//
// An agent's pod is privileged, and shares the processes and the network of its machine.
package podagent

// The commands that Rift's own pods run: `rift pod hold TAG` and `rift pod launch`.
const (
	Command       = "pod"
	HoldCommand   = "hold"
	LaunchCommand = "launch"
)
