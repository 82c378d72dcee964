package network

import (
	"context"
	"fmt"

	"golang.org/x/sys/unix"

	"rift/internal/base/remote"
	"rift/nemesis/internal/fault"
	"rift/nemesis/netspace"
)

// namespace identifies a network namespace. After a restart, a node may be in another one.
type namespace struct {
	machine *remote.Machine
	inode   uint64
}

var readInode = remote.NewFunc("network.inode", func(_ context.Context, path string) (uint64, error) {
	var st unix.Stat_t
	err := unix.Stat(path, &st)
	return st.Ino, err
})

// findNamespace returns the namespace of a running node, or false if the node has just exited.
func findNamespace(h fault.Host) (namespace, bool) {
	inode, err := readInode.Call(context.Background(), h.Machine, h.NetNS)
	return namespace{h.Machine, inode}, err == nil
}

// namespacePerMachine returns the path of one running node's namespace for each machine.
func namespacePerMachine(c fault.Cluster) map[*remote.Machine]string {
	paths := make(map[*remote.Machine]string)
	for _, node := range c.Nodes() {
		if h, up := c.Host(node); up && paths[h.Machine] == "" {
			paths[h.Machine] = h.NetNS
		}
	}
	return paths
}

// withoutIPv6 returns an error if a node has IPv6, which would bypass network faults. Remote nodes
// may have link-local addresses, as all pods do, since those are not routed.
func withoutIPv6(c fault.Cluster) error {
	if fault.Remote(c) {
		return withoutRoutedIPv6(c)
	}
	return withoutAnyIPv6(c)
}

var (
	withoutAnyIPv6    = newIPv6Check("network.ipv6", netspace.IPv6Devices)
	withoutRoutedIPv6 = newIPv6Check("network.routedIPv6", netspace.RoutedIPv6Devices)
)

func newIPv6Check(name string, list func(netNS string) ([]string, error)) func(fault.Cluster) error {
	return fault.NewHostCheck(name, func(h fault.Host) error {
		devices, err := list(h.NetNS)
		if err != nil {
			return fmt.Errorf("look for IPv6 on %s: %w", h.Node, err)
		}
		if len(devices) > 0 {
			return fmt.Errorf("network faults affect only IPv4, but %s has IPv6 on %v; disable IPv6 in the nodes' network", h.Node, devices)
		}
		return nil
	})
}
