//go:build linux

package network

import (
	"net"
	"testing"

	"rift/nemesis/internal/fault"
)

// NewConnectedCluster returns a cluster of three nodes, and the ends of a connection between n1 and
// n2, for tests that need package nemesis.
func NewConnectedCluster(t *testing.T) (c fault.Cluster, n1, n2 net.Conn) {
	nodes := newNetCluster(t, 3)
	n1, n2 = nodes.tcp("n1", "n2")
	return nodes, n1, n2
}
