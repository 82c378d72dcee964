//go:build linux

package network

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"rift/harness/history"
	"rift/harness/need"
	"rift/nemesis/internal/fault"
	"rift/nemesis/internal/faulttest"
)

// owning is a cluster whose nodes all have the same process.
type owning struct {
	*netCluster
	pid int
}

func (c owning) Host(node string) (fault.Host, bool) {
	h, up := c.netCluster.Host(node)
	h.PID = c.pid
	return h, up
}

// ownedBy returns the cluster with a process that shares the connection's socket.
func ownedBy(t *testing.T, c *netCluster, conn net.Conn) owning {
	socket, err := conn.(*net.TCPConn).File()
	faulttest.Check(t, err)
	defer socket.Close()
	cmd := exec.CommandContext(t.Context(), "sleep", "600")
	cmd.ExtraFiles = []*os.File{socket}
	faulttest.Check(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // it is killed
	return owning{c, cmd.Process.Pid}
}

func TestConnectionsAreClosed(t *testing.T) {
	for mode, want := range map[string]error{closeReset: syscall.ECONNRESET, closeHalf: io.EOF} {
		t.Run(mode, func(t *testing.T) {
			nodes := newNetCluster(t, 3)
			need.Machine(t, Close.Here())
			n2, n1 := nodes.tcp("n2", "n1")
			stranger, strangersPeer := nodes.tcp("n1", "n2") // which no process of the node has
			c, b := ownedBy(t, nodes, n1), make([]byte, 1)
			passes := func(from, to net.Conn) bool {
				_, err := from.Write(b)
				if err == nil {
					_, err = to.Read(b)
				}
				return err == nil
			}
			f := faulttest.MakeFault(t, Close, history.PlannedFault{Target: Links, Args: map[string]string{argMode: mode, argLinks: "n1>n2"}})
			if e := faulttest.Inject(t, f, c); !e.Proven || e.Measures["closed_connections"] != 1 {
				t.Fatalf("inject: %+v", e)
			}
			if _, err := n2.Read(b); !errors.Is(err, want) {
				t.Errorf("n2 reads %v, want %v", err, want)
			}
			if back, other := passes(n2, n1), passes(stranger, strangersPeer); back != (mode == closeHalf) || !other {
				t.Errorf("the other direction works: %t; the other connection: %t", back, other)
			}
			if e := faulttest.Heal(t, f, c); mode == closeHalf && (!e.Proven || e.Measures["kept_connections"] != 1 || passes(n2, n1)) {
				t.Errorf("heal: %+v", e)
			}
			if e := faulttest.Inject(t, f, c); !e.Skipped {
				t.Errorf("without a connection: %+v", e)
			}
		})
	}
}
