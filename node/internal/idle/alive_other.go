//go:build !unix

package idle

import "net"

// Alive reports whether the peer has not ended an idle connection, as far as the connection itself
// knows.
func Alive(conn net.Conn) bool {
	ended, ok := conn.(interface{ Ended() bool })
	return !ok || !ended.Ended()
}
