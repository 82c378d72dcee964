//go:build linux && amd64

package kernel

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"rift/harness/sim/internal/tracee"
)

// options are the socket options that have an effect here. A connection inherits its listener's.
type options struct {
	reuseAddress, reusePort, onlyIPv6 bool
	abortive                          bool // closing it resets the connection
	sendBuffer, receiveBuffer         int  // 0 for the default
	sendTimeout, receiveTimeout       time.Duration

	keepalive                           bool
	keepIdle, keepInterval, userTimeout time.Duration
	keepProbes                          int

	settings []setting // all options that have been set
}

type option struct{ level, name int }

type setting struct {
	option
	value []byte
}

// The sizes of socket buffers.
const (
	defaultBuffer    = 212992 // net.core.wmem_default, and the maximum that a program may ask for
	tcpReceiveBuffer = 128 << 10
	minSendBuffer    = 4608
	minReceiveBuffer = 2304
)

// tcpSendBuffers are the defaults that nodes pick from. On Linux, this buffer begins near the first
// size and grows with the traffic, so a program must expect short writes at any of them.
var tcpSendBuffers = []int{64 << 10, 256 << 10, 1 << 20}

// buffers returns the values of SO_SNDBUF and SO_RCVBUF.
func (s *socket) buffers() (send, receive int) {
	if s.isTCP() {
		return cmp.Or(s.sendBuffer, s.machine.tcpSendBuffer), cmp.Or(s.receiveBuffer, tcpReceiveBuffer)
	}
	return cmp.Or(s.sendBuffer, defaultBuffer), cmp.Or(s.receiveBuffer, defaultBuffer)
}

// setting returns the number that an option has been set to, or 0.
func (s *socket) setting(level, name int) int32 {
	for _, set := range s.settings {
		if set.option == (option{level, name}) {
			return decode[int32](set.value)
		}
	}
	return 0
}

// timeout returns the value of SO_SNDTIMEO or SO_RCVTIMEO, or -1 if there is none.
func (s *socket) timeout(name int) time.Duration {
	if name == unix.SO_SNDTIMEO {
		return cmp.Or(s.sendTimeout, -1)
	}
	return cmp.Or(s.receiveTimeout, -1)
}

// refusedOptions would change what a program sends or receives, in ways that are not simulated.
var refusedOptions = map[int][]int{
	unix.SOL_SOCKET: {
		unix.SO_TIMESTAMP, unix.SO_TIMESTAMPNS, unix.SO_TIMESTAMPING, unix.SO_ATTACH_FILTER, unix.SO_ATTACH_BPF, unix.SO_ZEROCOPY,
		unix.SO_ATTACH_REUSEPORT_CBPF, unix.SO_ATTACH_REUSEPORT_EBPF, unix.SO_PEEK_OFF, unix.SO_PASSSEC, unix.SO_PASSPIDFD,
	},
	unix.IPPROTO_IP:   {unix.IP_RECVOPTS, unix.IP_RECVORIGDSTADDR, unix.IP_FREEBIND, unix.IP_ADD_MEMBERSHIP},
	unix.IPPROTO_IPV6: {unix.IPV6_RECVORIGDSTADDR, unix.IPV6_FREEBIND, unix.IPV6_JOIN_GROUP},
	unix.IPPROTO_TCP:  {unix.TCP_INQ, unix.TCP_ULP, unix.TCP_MD5SIG},
	unix.IPPROTO_UDP:  {unix.UDP_CORK, unix.UDP_SEGMENT, unix.UDP_GRO},
}

// longestOption limits the values of options. None that is not refused is longer.
const longestOption = 256

func (t *thread) setsockopt(s *socket) int64 {
	o := option{t.int(1), t.int(2)}
	value := tracee.ReadAll[byte](t.Thread, t.args[3], int(min(uint32(t.args[4]), longestOption)))
	switch {
	case slices.Contains(refusedOptions[o.level], o.name) && slices.ContainsFunc(value, func(b byte) bool { return b != 0 }):
		return t.refuse(fmt.Sprintf("socket option %d of level %d", o.name, o.level), unix.ENOPROTOOPT)
	case o == option{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY} && s.family == unix.AF_INET6 && s.local.Port() != 0:
		return failure(unix.EINVAL)
	}
	set := setting{o, value}
	if !s.surelyAccepts(set) {
		if result := t.execute(); result != 0 {
			return result
		}
	}
	s.set(set)
	return 0
}

// set records and applies a valid setting.
func (s *socket) set(set setting) {
	s.settings = append(slices.DeleteFunc(slices.Clone(s.settings), func(old setting) bool { return old.option == set.option }), set)
	s.apply(set.option, set.value)
}

// A usualOption is one that programs set on each TCP connection.
type usualOption struct {
	option
	largest int32 // of its values
}

var usualOptions = []usualOption{
	{option{unix.SOL_SOCKET, unix.SO_KEEPALIVE}, 1},
	{option{unix.IPPROTO_TCP, unix.TCP_NODELAY}, 1},
	{option{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE}, math.MaxInt16},
	{option{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL}, math.MaxInt16},
	{option{unix.IPPROTO_TCP, unix.TCP_KEEPCNT}, math.MaxInt8},
}

// surelyAccepts reports whether a setting is valid, without the stop that asking the kernel costs.
func (s *socket) surelyAccepts(set setting) bool {
	n := decode[int32](set.value)
	return s.isTCP() && len(set.value) == 4 && 0 < n &&
		slices.ContainsFunc(usualOptions, func(u usualOption) bool { return u.option == set.option && n <= u.largest })
}

// decode returns the value that some bytes begin with. Those that are missing are zero.
func decode[T any](b []byte) T {
	v := make([]T, 1)
	copy(tracee.Bytes(v), b)
	return v[0]
}

// apply lets an option take effect. Its value is valid.
func (s *socket) apply(o option, value []byte) {
	n := int(decode[uint32](value))
	switch o {
	case option{unix.SOL_SOCKET, unix.SO_REUSEADDR}:
		s.reuseAddress = n != 0
	case option{unix.SOL_SOCKET, unix.SO_REUSEPORT}:
		s.reusePort = n != 0
	case option{unix.IPPROTO_IPV6, unix.IPV6_V6ONLY}:
		s.onlyIPv6 = n != 0
	case option{unix.SOL_SOCKET, unix.SO_LINGER}:
		linger := decode[unix.Linger](value)
		s.abortive = linger.Onoff != 0 && linger.Linger == 0
	case option{unix.SOL_SOCKET, unix.SO_SNDBUF}:
		s.sendBuffer = max(2*min(n, defaultBuffer), minSendBuffer)
		s.notify(s.events() & unix.POLLOUT)
	case option{unix.SOL_SOCKET, unix.SO_RCVBUF}:
		if s.receiveBuffer = max(2*min(n, defaultBuffer), minReceiveBuffer); s.peer != nil {
			s.peer.deliver()
			s.peer.notify(s.peer.events() & unix.POLLOUT)
		}
	case option{unix.SOL_SOCKET, unix.SO_SNDTIMEO}:
		s.sendTimeout = durationOfTimeval(decode[unix.Timeval](value))
	case option{unix.SOL_SOCKET, unix.SO_RCVTIMEO}:
		s.receiveTimeout = durationOfTimeval(decode[unix.Timeval](value))
	default:
		s.applyToKeepalive(o, n)
	}
}

func (s *socket) applyToKeepalive(o option, n int) {
	switch o {
	case option{unix.SOL_SOCKET, unix.SO_KEEPALIVE}:
		s.keepalive = n != 0
	case option{unix.IPPROTO_TCP, unix.TCP_KEEPIDLE}:
		s.keepIdle = time.Duration(n) * time.Second
	case option{unix.IPPROTO_TCP, unix.TCP_KEEPINTVL}:
		s.keepInterval = time.Duration(n) * time.Second
	case option{unix.IPPROTO_TCP, unix.TCP_KEEPCNT}:
		s.keepProbes = n
	case option{unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT}:
		s.userTimeout = milliseconds(n)
	default:
		return
	}
	s.supervise()
}

func (t *thread) getsockopt(s *socket) int64 {
	if t.int(1) == unix.IPPROTO_UDP && slices.Contains(refusedOptions[unix.IPPROTO_UDP], t.int(2)) { // programs probe them so
		return failure(unix.ENOPROTOOPT)
	}
	o, length := option{t.int(1), t.int(2)}, load[int32](t, t.args[4])
	if length < 0 {
		return failure(unix.EINVAL)
	}
	value := s.report(o)
	if value == nil {
		var errno unix.Errno
		if value, errno = s.askKernel(o, min(length, pageSize)); errno != 0 {
			return failure(errno)
		}
	}
	value = value[:min(int(length), len(value))]
	t.Store(t.args[3], value)
	store(t, t.args[4], uint32(len(value)))
	return 0
}

// askKernel returns the value of an option on a new real socket with the same settings. The
// placeholder lacks some of them, and restoring a snapshot does not undo the others.
func (s *socket) askKernel(o option, length int32) ([]byte, unix.Errno) {
	protocol := 0
	if s.lite {
		protocol = unix.IPPROTO_UDPLITE
	}
	fd, err := unix.Socket(s.family, s.kind|unix.SOCK_CLOEXEC, protocol)
	if err != nil {
		return nil, err.(unix.Errno)
	}
	defer unix.Close(fd)
	for _, set := range s.settings {
		_ = unix.SetsockoptString(fd, set.level, set.name, string(set.value)) // it is valid
	}
	value := make([]byte, length+1)
	_, _, errno := unix.Syscall6(unix.SYS_GETSOCKOPT, uintptr(fd), uintptr(o.level), uintptr(o.name),
		uintptr(unsafe.Pointer(&value[0])), uintptr(unsafe.Pointer(&length)), 0)
	return value[:min(int(length), len(value))], errno
}

// report returns the value of an option that the real kernel does not know, or else nil.
func (s *socket) report(o option) []byte {
	const segmentSize = 1448
	send, receive := s.buffers()
	switch {
	case o == option{unix.SOL_SOCKET, unix.SO_ERROR}:
		return bytesOf(int32(s.takeError()))
	case o == option{unix.SOL_SOCKET, unix.SO_ACCEPTCONN} && s.listening:
		return bytesOf(int32(1))
	case o == option{unix.SOL_SOCKET, unix.SO_PEERCRED} && s.peer != nil && !s.isIP():
		return bytesOf(s.peer.owner)
	case o == option{unix.SOL_SOCKET, unix.SO_SNDBUF}:
		return bytesOf(int32(send))
	case o == option{unix.SOL_SOCKET, unix.SO_RCVBUF}:
		return bytesOf(int32(receive))
	case o == option{unix.IPPROTO_TCP, unix.TCP_MAXSEG} && s.isTCP() && s.peer != nil:
		return bytesOf(int32(segmentSize))
	case o == option{unix.IPPROTO_TCP, unix.TCP_INFO} && s.isTCP():
		return bytesOf(unix.TCPInfo{
			State: s.state(), Snd_mss: segmentSize, Rcv_mss: segmentSize, Unacked: uint32(len(s.backlog)), Sacked: uint32(s.maxBacklog),
		})
	}
	return nil
}

// state returns the state of an IP socket, by the number that Linux has for it.
func (s *socket) state() uint8 {
	switch {
	case s.listening:
		return unix.BPF_TCP_LISTEN
	case s.connecting:
		return unix.BPF_TCP_SYN_SENT
	case !s.connected():
		return unix.BPF_TCP_CLOSE
	case s.datagrams(), !s.shut && !s.finished:
		return unix.BPF_TCP_ESTABLISHED
	case !s.shut:
		return unix.BPF_TCP_CLOSE_WAIT
	case s.finished && s.shutFirst:
		return unix.BPF_TCP_CLOSING
	case s.finished:
		return unix.BPF_TCP_LAST_ACK
	case s.peer.finished:
		return unix.BPF_TCP_FIN_WAIT2
	}
	return unix.BPF_TCP_FIN_WAIT1
}
