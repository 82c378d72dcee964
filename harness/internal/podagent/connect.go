//go:build linux

package podagent

import (
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"rift/internal/base/remote"
	"rift/internal/base/sched"
)

// The variables in which the kubelet gives each container the address of the API server.
const (
	apiHostVariable = "KUBERNETES_SERVICE_HOST"
	apiPortVariable = "KUBERNETES_SERVICE_PORT"
)

// Dial connects the harness to a TCP port of a pod.
var Dial = remote.NewStream("pod.dial", func(ctx context.Context, to netip.AddrPort, harness net.Conn) error {
	pod, err := new(net.Dialer).DialContext(ctx, "tcp", to.String())
	if err == nil {
		Splice(harness, pod)
	}
	return err
})

// Splice copies between two connections until one ends, and closes both.
func Splice(a, b net.Conn) {
	forward := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // the two ends see the connection close, whatever the reason
		_ = to.SetReadDeadline(time.Now())
		to.Close()
	}
	var wg sync.WaitGroup
	wg.Go(func() { forward(a, b) })
	forward(b, a)
	wg.Wait()
}

// AwaitPort returns when a TCP port of a pod accepts connections.
var AwaitPort = remote.NewFunc("pod.port", func(ctx context.Context, at netip.AddrPort) (remote.None, error) {
	for !accepts(ctx, at.String()) {
		if !sched.Sleep(ctx, pollInterval) {
			return remote.None{}, ctx.Err()
		}
	}
	return remote.None{}, nil
})

// ReachesAPI reports whether the machine can connect to the API server.
var ReachesAPI = remote.NewFunc("pod.api", func(ctx context.Context, _ remote.None) (bool, error) {
	return accepts(ctx, net.JoinHostPort(os.Getenv(apiHostVariable), os.Getenv(apiPortVariable))), ctx.Err()
})

// accepts reports whether a connection to an address succeeds within a second.
func accepts(ctx context.Context, address string) bool {
	conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
	if err == nil {
		conn.Close()
	}
	return err == nil
}
