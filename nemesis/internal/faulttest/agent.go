package faulttest

import (
	"net"
	"sync"
	"testing"

	"rift/internal/remote"
	"rift/nemesis/internal/fault"
)

// AgentCluster is a cluster whose nodes faults reach through an agent, which did not start them.
type AgentCluster struct {
	fault.Cluster
	machine *remote.Machine
	// Abandon breaks the connection, as the death of a harness does, and waits for the agent's end.
	Abandon func()
}

// ThroughAgent puts an agent, in this process, between faults and the nodes of a cluster.
func ThroughAgent(t *testing.T, c fault.Cluster) AgentCluster {
	t.Helper()
	ours, theirs := net.Pipe()
	served := make(chan error, 1)
	go func() { served <- remote.Serve(t.Context(), theirs) }()
	m, err := remote.Connect(t.Context(), "m1", ours)
	Check(t, err)
	abandon := sync.OnceFunc(func() {
		ours.Close()
		Check(t, <-served)
	})
	t.Cleanup(abandon)
	return AgentCluster{c, m, abandon}
}

// Host is the node's process on the agent's machine.
func (c AgentCluster) Host(node string) (fault.Host, bool) {
	h, up := c.Cluster.Host(node)
	h.Machine = c.machine
	return h, up
}
