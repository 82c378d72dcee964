//go:build linux

package network

import (
	"errors"
	"net/netip"
	"syscall"
	"testing"

	"rift/nemesis/internal/faulttest"
	"rift/nemesis/internal/sockets"
)

// A connection that was closed in the usual way would give its peer an EOF.
func TestThePeerOfASilencedConnectionLearnsOnlyBySending(t *testing.T) {
	nodes := newNetCluster(t, 2)
	n2, n1 := nodes.tcp("n2", "n1")
	c, b := ownedBy(t, nodes, n1), make([]byte, 1)
	h, _ := c.Host("n1")
	held, err := sockets.Silence(h.NetNS, h.PID, []netip.Addr{c.Peer("n2").Addr()})
	faulttest.Check(t, err)
	faulttest.Check(t, errors.Join(n1.Close(), syscall.Kill(c.pid, syscall.SIGKILL), held.Close()))
	_, err = n2.Write(b)
	faulttest.Check(t, err)
	if _, err := n2.Read(b); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("n2 reads %v, want a reset", err)
	}
}
