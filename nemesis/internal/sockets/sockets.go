// Package sockets lists the TCP connections of a host, and resets, half-closes or silences them
// from outside. It supports only IPv4, also on sockets that listen on both IPv4 and IPv6.
package sockets

import "net/netip"

// A Connection is one end of a TCP connection.
type Connection struct {
	Local, Remote netip.AddrPort
	Inode         uint32    // of the socket; 0 if no process has it
	Cookie        [2]uint32 // identifies the socket to the kernel
	Established   bool
}

// Same reports whether c and other are ends of the same connection.
func (c Connection) Same(other Connection) bool {
	return c.Local == other.Local && c.Remote == other.Remote || c.Local == other.Remote && c.Remote == other.Local
}
