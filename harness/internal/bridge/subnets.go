//go:build linux

package bridge

import (
	"errors"
	"fmt"
	"hash/fnv"
	"net"
	"net/netip"
	"syscall"

	"github.com/vishvananda/netlink"

	"rift/harness/internal/host"
)

// testRange is the range from which runs take their networks. RFC 2544 sets it aside for tests of
// network devices: it is routed nowhere, and no company's network uses it.
var testRange = netip.MustParsePrefix("198.18.0.0/15")

// maxSubnets limits the result of FreeSubnets.
const maxSubnets = 8

// Gateway returns the host's address in a subnet.
func Gateway(subnet netip.Prefix) netip.Addr { return addr(subnet, 1) }

// NodeAddr returns the address of the i-th node, counting from 0.
func NodeAddr(subnet netip.Prefix, i int) netip.Addr { return addr(subnet, 11+i) }

func addr(subnet netip.Prefix, last int) netip.Addr {
	a := subnet.Addr().As4()
	a[3] = byte(last)
	return netip.AddrFrom4(a)
}

// ErrSubnetTaken is what the function of WithSubnet returns to get another subnet.
var ErrSubnetTaken = errors.New("the subnet is taken")

// WithSubnet calls create with the shared subnet if there is one, and otherwise with a free one.
// No other run takes that before create returns, by when the machine must have a route to it.
func WithSubnet(tag string, shared *host.Network, create func(netip.Prefix) error) error {
	if shared != nil {
		return create(shared.Subnet)
	}
	subnets, err := FreeSubnets(tag)
	for _, subnet := range subnets {
		var release func()
		if release, err = reserve(subnet); err == nil {
			err = create(subnet)
			release()
		}
		if !errors.Is(err, ErrSubnetTaken) {
			break
		}
	}
	return err
}

// reserve keeps other runs from taking a free subnet until release is called. Two runs in one
// subnet would send their requests to the same nodes.
func reserve(subnet netip.Prefix) (release func(), err error) {
	// Like a route, an abstract socket belongs to the network namespace. It ends with its process.
	lock, err := net.Listen("unix", "@rift/"+subnet.String())
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("reserve %s: %w", subnet, ErrSubnetTaken)
	}
	if err != nil {
		return nil, fmt.Errorf("reserve %s: %w", subnet, err)
	}
	routes, err := netlink.RouteList(nil, netlink.FAMILY_V4)
	if err == nil && used(subnet, routes) {
		err = ErrSubnetTaken
	}
	if err != nil {
		lock.Close()
		return nil, fmt.Errorf("reserve %s: %w", subnet, err)
	}
	return func() { lock.Close() }, nil
}

// FreeSubnets lists some /24 networks that nothing on this machine uses. The tag decides which is
// the first, so that runs that start together differ.
func FreeSubnets(tag string) ([]netip.Prefix, error) {
	routes, err := netlink.RouteList(nil, netlink.FAMILY_V4)
	if err != nil {
		return nil, fmt.Errorf("list the machine's routes: %w", err)
	}
	h := fnv.New32a()
	h.Write([]byte(tag))
	const count = 512 // of /24 networks in a /15
	var free []netip.Prefix
	for i := 0; i < count && len(free) < maxSubnets; i++ {
		n := (int(h.Sum32()%count) + i) % count
		base := testRange.Addr().As4()
		base[1] += byte(n >> 8)
		base[2] = byte(n)
		subnet := netip.PrefixFrom(netip.AddrFrom4(base), 24)
		if !used(subnet, routes) {
			free = append(free, subnet)
		}
	}
	if len(free) == 0 {
		return nil, errors.New("no free subnet in 198.18.0.0/15: run `rift cleanup`, or remove routes to that range")
	}
	return free, nil
}

func used(subnet netip.Prefix, routes []netlink.Route) bool {
	for _, r := range routes {
		if r.Dst == nil {
			continue
		}
		ip, ok := netip.AddrFromSlice(r.Dst.IP.To4())
		ones, _ := r.Dst.Mask.Size()
		if ok && ones > 0 && subnet.Overlaps(netip.PrefixFrom(ip, ones)) {
			return true
		}
	}
	return false
}
