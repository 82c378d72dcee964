//go:build !wasip1

package node

import (
	"context"
	"net"
	"time"

	"rift/node/internal/storage"
)

// peerKeepAlive ends a connection soon after its peer has come back from a power failure. Raft's
// own timeout grows with the size of a snapshot, and the follower gets no entries until it expires.
var peerKeepAlive = net.KeepAliveConfig{Enable: true, Idle: 2 * time.Second, Interval: 2 * time.Second, Count: 60}

// LocalHost returns the real host: TCP, and files in the data directory.
func LocalHost() Host {
	dialer := net.Dialer{KeepAliveConfig: peerKeepAlive}
	return Host{
		Listen: func(address string) (net.Listener, error) { return net.Listen("tcp", address) },
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		},
		OpenStorage: storage.Open,
		FreeSpace:   storage.FreeSpace,
	}
}
