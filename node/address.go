package node

import (
	"net"
	"net/netip"
)

// advertised returns a listener whose address is the one that other nodes are told. If the listener
// was opened by a host name, that is the name: it stays the same when the IP address changes.
func advertised(l net.Listener, address string) net.Listener {
	if _, err := netip.ParseAddrPort(address); err == nil {
		return l
	}
	name, _, _ := net.SplitHostPort(address)
	_, port, _ := net.SplitHostPort(l.Addr().String())
	return namedListener{l, namedAddr(net.JoinHostPort(name, port))}
}

type namedListener struct {
	net.Listener
	addr namedAddr
}

func (l namedListener) Addr() net.Addr { return l.addr }

type namedAddr string

func (namedAddr) Network() string  { return "tcp" }
func (a namedAddr) String() string { return string(a) }
