package sockets

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"rift/nemesis/internal/proc"
	"rift/nemesis/netspace"
)

// Able returns an error if the kernel cannot abort sockets. It tests that in a temporary network
// namespace, which has none.
func Able() error {
	none := netip.MustParseAddrPort("127.0.0.1:1")
	if err := netspace.InNew(func() error { return abort(Connection{Local: none, Remote: none}) }); !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("it needs root and a kernel with CONFIG_INET_DIAG_DESTROY; choose other faults with --nemesis: %w", err)
	}
	return nil
}

// List returns the connections in a network namespace.
func List(netNS string) (all []Connection, err error) {
	err = netspace.Inside(netNS, func() error {
		for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
			found, err := netlink.SocketDiagTCP(family)
			if err != nil && family == unix.AF_INET { // a kernel may lack IPv6
				return fmt.Errorf("list TCP connections: %w", err)
			}
			for _, s := range found {
				all = append(all, Connection{
					Local: address(s.ID.Source, s.ID.SourcePort), Remote: address(s.ID.Destination, s.ID.DestinationPort),
					Inode: s.INode, Cookie: s.ID.Cookie, Established: s.State == netlink.TCP_ESTABLISHED,
				})
			}
		}
		return nil
	})
	return all, err
}

func address(ip net.IP, port uint16) netip.AddrPort {
	a, _ := netip.AddrFromSlice(ip) // the kernel's addresses are valid
	return netip.AddrPortFrom(a.Unmap(), port)
}

// Close resets the established connections that a host's processes have with a peer, and returns
// them. With half, it only shuts them down for writing. pid is the host's first process; the
// connections of other programs in the namespace are not touched.
func Close(netNS string, pid int, peer netip.Addr, half bool) (closed []Connection, err error) {
	all, err := established(netNS, pid, peer)
	if err != nil {
		return nil, err
	}
	for _, c := range all {
		if half {
			err = c.descriptor.shutDown(c.Inode)
		} else {
			err = netspace.Inside(netNS, func() error { return abort(c.Connection) })
		}
		if err == nil {
			closed = append(closed, c.Connection)
		} else if !gone(err) {
			return closed, fmt.Errorf("close the connection from %s to %s: %w", c.Local, c.Remote, err)
		}
	}
	return closed, nil
}

// An ownedConnection is a connection with a descriptor that a process has for it.
type ownedConnection struct {
	Connection
	descriptor descriptor
}

// established returns the established connections that a host's processes have with some peers.
func established(netNS string, pid int, peers ...netip.Addr) (found []ownedConnection, err error) {
	all, err := List(netNS)
	if err != nil {
		return nil, err
	}
	owned, err := descriptors(pid)
	for _, c := range all {
		if d, ok := owned[c.Inode]; ok && c.Established && slices.Contains(peers, c.Remote.Addr()) {
			found = append(found, ownedConnection{c, d})
		}
	}
	return found, err
}

// Reset resets those of the connections that a process still has, and returns how many there were.
// It returns an error if one of them is still there afterwards.
func Reset(netNS string, connections []Connection) (n int, err error) {
	left, err := stillOpen(netNS, connections)
	if err != nil {
		return 0, err
	}
	for _, c := range left {
		if err := netspace.Inside(netNS, func() error { return abort(c) }); err != nil && !gone(err) {
			return 0, fmt.Errorf("reset the connection from %s to %s: %w", c.Local, c.Remote, err)
		}
	}
	n = len(left)
	if left, err = stillOpen(netNS, left); err == nil && len(left) > 0 {
		err = fmt.Errorf("the connection from %s to %s is still open after its reset", left[0].Local, left[0].Remote)
	}
	return n, err
}

// stillOpen returns those of the connections that a process still has.
func stillOpen(netNS string, connections []Connection) ([]Connection, error) {
	all, err := List(netNS)
	return slices.DeleteFunc(all, func(c Connection) bool {
		return !slices.ContainsFunc(connections, func(old Connection) bool { return old.Inode == c.Inode && old.Same(c) })
	}), err
}

// gone reports whether an error means that the connection or its process has just ended.
func gone(err error) bool {
	var errno unix.Errno
	return errors.As(err, &errno) && slices.Contains([]unix.Errno{unix.ENOENT, unix.ESTALE, unix.ESRCH, unix.EBADF, unix.ENOTCONN}, errno)
}

// abort aborts a connection in the calling thread's namespace. If the connection has just ended,
// the kernel would take the listener on its port instead. So abort names the socket by its cookie.
func abort(c Connection) error {
	// struct inet_diag_req_v2: family, protocol, extensions, padding, states, and the socket's ID
	request := make([]byte, 56)
	request[0], request[1] = unix.AF_INET, unix.IPPROTO_TCP
	binary.BigEndian.PutUint16(request[8:], c.Local.Port())
	binary.BigEndian.PutUint16(request[10:], c.Remote.Port())
	copy(request[12:], c.Local.Addr().AsSlice())
	copy(request[28:], c.Remote.Addr().AsSlice())
	binary.NativeEndian.PutUint32(request[48:], c.Cookie[0])
	binary.NativeEndian.PutUint32(request[52:], c.Cookie[1])
	r := nl.NewNetlinkRequest(nl.SOCK_DESTROY, unix.NLM_F_ACK)
	r.AddRawData(request)
	_, err := r.Execute(unix.NETLINK_INET_DIAG, 0)
	return err
}

// descriptor is a file descriptor of a process.
type descriptor struct{ pid, fd int }

// descriptors returns the sockets of a host's processes, by inode.
func descriptors(first int) (map[uint32]descriptor, error) {
	family, err := proc.Family(first)
	if err != nil {
		return nil, err
	}
	all := make(map[uint32]descriptor)
	for _, pid := range family {
		dir := fmt.Sprintf("/proc/%d/fd/", pid)
		entries, _ := os.ReadDir(dir) // the process may have exited
		for _, e := range entries {
			target, _ := os.Readlink(dir + e.Name()) // or have closed the file
			var inode uint32
			if _, err := fmt.Sscanf(target, "socket:[%d]", &inode); err == nil {
				fd, _ := strconv.Atoi(e.Name())
				all[inode] = descriptor{pid, fd}
			}
		}
	}
	return all, nil
}

// duplicate returns a copy of the descriptor, if it still is that of the socket with an inode.
func (d descriptor) duplicate(inode uint32) (int, error) {
	p, err := proc.Open(d.pid)
	if err != nil {
		return -1, err
	}
	defer p.Close()
	fd, err := unix.PidfdGetfd(p.FD, d.fd, 0)
	if err != nil {
		return -1, err
	}
	var st unix.Stat_t
	if unix.Fstat(fd, &st) != nil || st.Ino != uint64(inode) { // the process has reused the number
		unix.Close(fd)
		return -1, unix.EBADF
	}
	return fd, nil
}

// shutDown shuts the socket with an inode down for writing.
func (d descriptor) shutDown(inode uint32) error {
	fd, err := d.duplicate(inode)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return unix.Shutdown(fd, unix.SHUT_WR)
}
