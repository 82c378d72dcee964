package sockets

import (
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"
)

// Silenced holds connections that receive nothing, and that stay open when their processes die.
type Silenced struct{ fds []int }

// Silence takes over the established connections that a host's processes have with some peers, as
// if the host had lost its power. pid is the host's first process.
func Silence(netNS string, pid int, peers []netip.Addr) (*Silenced, error) {
	all, err := established(netNS, pid, peers...)
	if err != nil {
		return nil, err
	}
	s, dropAll := new(Silenced), unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET}}
	for _, c := range all {
		fd, err := c.descriptor.duplicate(c.Inode)
		if err == nil {
			s.fds = append(s.fds, fd)
			err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
		}
		if err != nil && !gone(err) {
			return nil, errors.Join(fmt.Errorf("silence the connection from %s to %s: %w", c.Local, c.Remote, err), s.Close())
		}
	}
	return s, nil
}

// Close removes the connections without notice. A peer gets a reset when it next sends, as from a
// machine that has restarted.
func (s *Silenced) Close() (err error) {
	for _, fd := range s.fds {
		// Where this is not permitted, the peer gets a reset at once.
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_REPAIR, unix.TCP_REPAIR_ON)
		err = errors.Join(err, unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}), unix.Close(fd))
	}
	s.fds = nil
	return err
}
