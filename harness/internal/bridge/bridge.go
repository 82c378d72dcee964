//go:build linux

// Package bridge creates the network for a run's nodes: a bridge in a free subnet, and a network
// namespace for each node. Nodes can reach only each other and the host.
package bridge

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"net"
	"net/netip"
	"os"

	"github.com/vishvananda/netlink"

	"rift/harness/internal/host"
	"rift/nemesis/netspace"
)

// nodeDevice is the name of a node's network device, as its process sees it.
const nodeDevice = "eth0"

// Namespace returns the name of a node's namespace and of its device on the bridge. Device names
// are limited to 15 characters: 12 for the tag and 3 for the node.
func Namespace(tag, node string) string { return tag + "-" + node }

// Create creates the bridge, and for each node a namespace with one device on it, all named after
// tag. The namespaces have no default route and no IPv6.
func Create(ctx context.Context, tag string, subnet netip.Prefix, nodes []host.Node) error {
	bridge := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: tag, HardwareAddr: hardwareAddr(tag)}}
	if err := netlink.LinkAdd(bridge); err != nil {
		return fmt.Errorf("create bridge %s: %w", tag, err)
	}
	if err := bringUp(tag, netip.PrefixFrom(Gateway(subnet), subnet.Bits())); err != nil {
		return err
	}
	if err := (network{tag, bridge, subnet}).add(ctx, nodes); err != nil {
		return err
	}
	return passFirewall(ctx, tag, nodes)
}

// hardwareAddr is an address for the bridge. A bridge without one of its own takes a new one
// whenever a device joins, which the nodes would learn of only when their ARP entries run out.
func hardwareAddr(tag string) net.HardwareAddr {
	h := fnv.New32a()
	h.Write([]byte(tag))
	return append(net.HardwareAddr{0x02, 0x52}, h.Sum(nil)...) // 02: locally administered, unicast
}

// network is a bridge that is up.
type network struct {
	tag    string // of the run
	bridge netlink.Link
	subnet netip.Prefix
}

// add gives each node a namespace that is joined to the bridge, and waits until the bridge forwards
// to all of them.
func (w network) add(ctx context.Context, nodes []host.Node) error {
	for _, n := range nodes {
		name := Namespace(w.tag, n.Name)
		if err := netspace.Create(name); err != nil {
			return err
		}
		if err := w.connect(name, n.IP); err != nil {
			return fmt.Errorf("connect %s to bridge %s: %w", n.Name, w.bridge.Attrs().Name, err)
		}
	}
	for _, n := range nodes {
		if err := awaitForwarding(ctx, Namespace(w.tag, n.Name)); err != nil {
			return err
		}
	}
	return nil
}

// connect joins a namespace to the bridge by a pair of devices.
func (w network) connect(name string, ip netip.Addr) error {
	namespace, err := os.Open(netspace.Path(name))
	if err != nil {
		return err
	}
	defer namespace.Close()
	pair := &netlink.Veth{
		LinkAttrs:     netlink.LinkAttrs{Name: name, MasterIndex: w.bridge.Attrs().Index},
		PeerName:      nodeDevice,
		PeerNamespace: netlink.NsFd(int(namespace.Fd())),
	}
	if err := netlink.LinkAdd(pair); err != nil {
		return err
	}
	if err := bringUp(name, netip.Prefix{}); err != nil {
		return err
	}
	return netspace.Inside(netspace.Path(name), func() error {
		if err := disableIPv6(); err != nil {
			return err
		}
		return errors.Join(BringLoopbackUp(), bringUp(nodeDevice, netip.PrefixFrom(ip, w.subnet.Bits())))
	})
}

// disableIPv6 turns IPv6 off in the calling thread's namespace, where the kernel has it at all, so
// that nodes cannot bypass faults with it. In a container, /proc/sys is often read-only. The node's
// device then gets no IPv6 address instead, for which it must still be down.
func disableIPv6() error {
	err := os.WriteFile("/proc/sys/net/ipv6/conf/all/disable_ipv6", []byte("1"), 0)
	if err == nil || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	const noAddress = 1 // IN6_ADDR_GEN_MODE_NONE
	link, failed := netlink.LinkByName(nodeDevice)
	if failed == nil {
		failed = netlink.LinkSetIP6AddrGenMode(link, noAddress)
	}
	if failed != nil {
		return fmt.Errorf("disable IPv6: %w, and netlink failed too: %w; make /proc/sys writable, as docker run --privileged does", err, failed)
	}
	return nil
}

// BringLoopbackUp brings up the loopback device of the calling thread's namespace, which is down in
// a new one.
func BringLoopbackUp() error { return bringUp("lo", netip.Prefix{}) }

// bringUp brings up a device of the calling thread's namespace, with an address if there is one.
func bringUp(device string, address netip.Prefix) error {
	link, err := netlink.LinkByName(device)
	if err != nil {
		return fmt.Errorf("find device %s: %w", device, err)
	}
	if address.IsValid() {
		ip := &net.IPNet{IP: address.Addr().AsSlice(), Mask: net.CIDRMask(address.Bits(), address.Addr().BitLen())}
		if err := netlink.AddrAdd(link, &netlink.Addr{IPNet: ip}); err != nil {
			return fmt.Errorf("configure device %s with address %s: %w", device, address, err)
		}
	}
	if err := netlink.LinkSetUp(link); err != nil {
		return fmt.Errorf("bring up device %s: %w", device, err)
	}
	return nil
}
