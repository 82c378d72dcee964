//go:build linux && amd64

package kernel

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// A netlink socket answers only the requests with which programs list their machine's interfaces
// and addresses.

// The rest of a sockaddr_nl after its family: of a program's socket, and of the kernel.
const (
	netlinkPort   = 1
	netlinkName   = "\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00"
	netlinkKernel = "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
)

func (s *socket) answerNetlink(request []byte) {
	if len(request) < unix.SizeofNlMsghdr {
		return
	}
	kind, sequence := binary.LittleEndian.Uint16(request[4:]), binary.LittleEndian.Uint32(request[8:])
	reply := func(kind uint16, parts ...[]byte) {
		body := slices.Concat(parts...)
		h := unix.NlMsghdr{Len: uint32(unix.SizeofNlMsghdr + len(body)), Type: kind, Flags: unix.NLM_F_MULTI, Seq: sequence, Pid: netlinkPort}
		s.take(message{data: append(bytesOf(h), body...), address: address{family: unix.AF_NETLINK, path: netlinkKernel}})
	}
	for i, n := range []struct {
		name     string
		prefix   netip.Prefix
		hardware uint16
		flags    uint32
	}{
		{"lo\x00", netip.PrefixFrom(loopback, 8), unix.ARPHRD_LOOPBACK, unix.IFF_LOOPBACK},
		{"eth0\x00", netip.PrefixFrom(s.machine.Addresses[0], 24), unix.ARPHRD_ETHER, unix.IFF_BROADCAST},
	} {
		ip := n.prefix.Addr().AsSlice()
		switch kind {
		case unix.RTM_GETLINK:
			reply(unix.RTM_NEWLINK, bytesOf(unix.IfInfomsg{Type: n.hardware, Index: int32(i + 1), Flags: n.flags | unix.IFF_UP | unix.IFF_RUNNING}),
				attribute(unix.IFLA_IFNAME, []byte(n.name)), attribute(unix.IFLA_ADDRESS, append([]byte{2, 0}, ip...)), attribute(unix.IFLA_MTU, bytesOf(uint32(1500))))
		case unix.RTM_GETADDR:
			reply(unix.RTM_NEWADDR, bytesOf(unix.IfAddrmsg{Family: unix.AF_INET, Prefixlen: uint8(n.prefix.Bits()), Index: uint32(i + 1)}),
				attribute(unix.IFA_ADDRESS, ip), attribute(unix.IFA_LOCAL, ip), attribute(unix.IFA_LABEL, []byte(n.name)))
		}
	}
	reply(unix.NLMSG_DONE, bytesOf(int32(0)))
}

func bytesOf[T any](v T) []byte { return tracee.Bytes([]T{v}) }

func attribute(kind uint16, value []byte) []byte {
	return slices.Concat(bytesOf(unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(value)), Type: kind}), value, make([]byte, -len(value)&3))
}
