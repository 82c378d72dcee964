//go:build linux && amd64

package kernel

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// This file answers the netlink requests and the ioctls with which programs list their machine's
// network interfaces and addresses.

// A netInterface is a network interface.
type netInterface struct {
	index    int32
	name     string
	prefixes []netip.Prefix // the first is IPv4
	hardware uint16
	mac      []byte
	flags    uint32
	mtu      int32
}

func (m *Machine) interfaces() []netInterface {
	const up = unix.IFF_UP | unix.IFF_RUNNING
	local := []netip.Prefix{netip.PrefixFrom(loopback, 8), netip.PrefixFrom(netip.IPv6Loopback(), 128)}
	own := netip.PrefixFrom(m.Addresses[0], 24)
	return []netInterface{
		{1, "lo", local, unix.ARPHRD_LOOPBACK, make([]byte, 6), up | unix.IFF_LOOPBACK, 65536},
		{2, "eth0", []netip.Prefix{own}, unix.ARPHRD_ETHER, append([]byte{2, 0}, own.Addr().AsSlice()...), up | unix.IFF_BROADCAST, 1500},
	}
}

// interfaceOf returns the index of the interface that has an address.
func interfaceOf(ip netip.Addr) int32 {
	if ip.IsLoopback() {
		return 1
	}
	return 2
}

// The rest of a sockaddr_nl after its family: of a program's socket, and of the kernel.
const (
	netlinkPort   = 1
	netlinkName   = "\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00"
	netlinkKernel = "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
)

// answerNetlink responds to a request for interfaces or addresses. All other lists are empty.
func (s *socket) answerNetlink(request []byte) {
	if len(request) <= unix.SizeofNlMsghdr {
		return
	}
	asked, family := decode[unix.NlMsghdr](request), request[unix.SizeofNlMsghdr]
	reply := func(kind uint16, parts ...[]byte) {
		body := slices.Concat(parts...)
		h := unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + len(body)), Type: kind, Flags: unix.NLM_F_MULTI, Seq: asked.Seq, Pid: netlinkPort}
		s.take(message{data: append(bytesOf(h), body...), address: address{family: unix.AF_NETLINK, path: netlinkKernel}})
	}
	for _, n := range s.machine.interfaces() {
		name := []byte(n.name + "\x00")
		if asked.Type == unix.RTM_GETLINK {
			reply(unix.RTM_NEWLINK, bytesOf(unix.IfInfomsg{Type: n.hardware, Index: n.index, Flags: n.flags}),
				attribute(unix.IFLA_IFNAME, name), attribute(unix.IFLA_ADDRESS, n.mac), attribute(unix.IFLA_MTU, bytesOf(n.mtu)))
		}
		for i, p := range n.prefixes {
			a, ip := unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: uint8(p.Bits()), Flags: unix.IFA_F_PERMANENT, Index: uint32(n.index)}, p.Addr().AsSlice()
			attributes := attribute(unix.IFA_ADDRESS, ip)
			if p.Addr().IsLoopback() {
				a.Scope = unix.RT_SCOPE_HOST
			}
			if i == 0 {
				attributes = slices.Concat(attributes, attribute(unix.IFA_LOCAL, ip), attribute(unix.IFA_LABEL, name))
			} else {
				a.Family = unix.AF_INET6
			}
			if asked.Type == unix.RTM_GETADDR && (family == unix.AF_UNSPEC || family == a.Family) {
				reply(unix.RTM_NEWADDR, bytesOf(a), attributes)
			}
		}
	}
	reply(unix.NLMSG_DONE, bytesOf(int32(0)))
}

func bytesOf[T any](v T) []byte { return tracee.Bytes([]T{v}) }

func attribute(kind uint16, value []byte) []byte {
	return slices.Concat(bytesOf(unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(value)), Type: kind}), value, make([]byte, -len(value)&3))
}

// An interfaceRequest is a struct ifreq.
type interfaceRequest struct {
	Name  [unix.IFNAMSIZ]byte
	Value [24]byte
}

// property returns an interface's name with what an ioctl asks for; see netdevice(7).
func (n netInterface) property(request uint32) (r interfaceRequest) {
	sockaddr := func(ip []byte) []byte {
		return address{family: unix.AF_INET, AddrPort: netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip)), 0)}.bytes()
	}
	ip, mask := n.prefixes[0].Addr().AsSlice(), net.CIDRMask(n.prefixes[0].Bits(), 32)
	broadcast := binary.BigEndian.AppendUint32(nil, binary.BigEndian.Uint32(ip)|^binary.BigEndian.Uint32(mask))
	copy(r.Name[:], n.name)
	copy(r.Value[:], map[uint32][]byte{
		unix.SIOCGIFINDEX: bytesOf(n.index), unix.SIOCGIFNAME: bytesOf(n.index), unix.SIOCGIFFLAGS: bytesOf(n.flags), unix.SIOCGIFMTU: bytesOf(n.mtu),
		unix.SIOCGIFADDR: sockaddr(ip), unix.SIOCGIFNETMASK: sockaddr(mask), unix.SIOCGIFBRDADDR: sockaddr(broadcast),
		unix.SIOCGIFHWADDR: append(bytesOf(n.hardware), n.mac...),
	}[request])
	return r
}

// socketIoctl serves the ioctls of sockets.
func (t *thread) socketIoctl(s *socket) int64 {
	switch request := uint32(t.args[1]); request {
	case unix.SIOCOUTQ:
		store(t, t.args[2], int32(s.queued()))
		return 0
	case unix.SIOCGIFCONF:
		return t.listInterfaces()
	case unix.SIOCGIFINDEX, unix.SIOCGIFNAME, unix.SIOCGIFFLAGS, unix.SIOCGIFMTU,
		unix.SIOCGIFADDR, unix.SIOCGIFNETMASK, unix.SIOCGIFBRDADDR, unix.SIOCGIFHWADDR:
		asked := load[interfaceRequest](t, t.args[2])
		for _, n := range t.machine.interfaces() {
			if request == unix.SIOCGIFNAME && decode[int32](asked.Value[:]) == n.index || request != unix.SIOCGIFNAME && unix.ByteSliceToString(asked.Name[:]) == n.name {
				store(t, t.args[2], n.property(request))
				return 0
			}
		}
		return failure(unix.ENODEV)
	}
	return pass
}

// listInterfaces serves SIOCGIFCONF. Without a buffer, it reports the length that it needs.
func (t *thread) listInterfaces() int64 {
	room, at := int(load[int32](t, t.args[2])), load[uint64](t, t.args[2]+8)
	var list []byte
	for _, n := range t.machine.interfaces() {
		if entry := bytesOf(n.property(unix.SIOCGIFADDR)); at == 0 || len(list)+len(entry) <= room {
			list = append(list, entry...)
		}
	}
	t.Store(at, list)
	store(t, t.args[2], int32(len(list)))
	return 0
}
