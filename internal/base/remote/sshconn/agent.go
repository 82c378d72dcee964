// Package sshconn connects to the agents of other machines. It copies this program there and starts
// it with the ssh command, so that the user's configuration, keys and jump hosts apply. It can also
// connect to an agent that listens on a port.
package sshconn

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"rift/internal/base/remote"
)

// Variables of the environment.
const (
	configVariable = "RIFT_SSH_CONFIG" // a file for ssh -F
	tlsVariable    = "RIFT_AGENT_TLS"  // a directory for remote.LoadTLS
)

// connectTime limits the wait for a machine's first response.
const connectTime = 20 * time.Second

// Agent is the agent of a machine.
type Agent struct {
	*remote.Machine
	// Addr is where other machines reach this one: as given, or else where the connection arrived.
	Addr netip.Addr
	// Identical reports whether the agent's program is known to be the same as this one.
	Identical bool
}

// Connect connects to a host, as --hosts names it. The caller closes the agent.
func Connect(ctx context.Context, name string) (Agent, error) {
	h, err := parseHost(name)
	if err != nil {
		return Agent{}, err
	}
	conn, addr, err := dial(ctx, h.name)
	if err != nil {
		return Agent{}, fmt.Errorf("%s: %w", h.name, err)
	}
	m, err := remote.Connect(ctx, h.name, conn)
	if e, ok := conn.(interface{ explain(error) error }); ok && err != nil {
		err = e.explain(err)
	}
	return Agent{m, cmp.Or(h.addr, addr.Unmap()), !strings.HasPrefix(h.name, tlsScheme)}, err
}

// dial returns a connection to a host's agent, and the address at which it arrives.
func dial(ctx context.Context, name string) (io.ReadWriteCloser, netip.Addr, error) {
	if Relayed() {
		return dialRelay(ctx, name)
	}
	if address, ok := strings.CutPrefix(name, tlsScheme); ok {
		return dialTLS(ctx, address)
	}
	return dialSSH(ctx, name)
}

func dialTLS(ctx context.Context, address string) (_ io.ReadWriteCloser, addr netip.Addr, err error) {
	dir := os.Getenv(tlsVariable)
	if dir == "" {
		return nil, addr, fmt.Errorf("%s is not set: it must name a directory with ca.crt, tls.crt and tls.key", tlsVariable)
	}
	config, err := remote.LoadTLS(dir)
	if err != nil {
		return nil, addr, fmt.Errorf("%s: %w", tlsVariable, err)
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: connectTime}, Config: config}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, addr, err
	}
	return tlsConn{conn}, conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr(), nil
}

type tlsConn struct{ net.Conn }

// explain adds the likely cause: in TLS 1.3, a client is refused only after its handshake.
func (tlsConn) explain(err error) error {
	if errors.Is(err, remote.ErrLost) {
		return fmt.Errorf("%w; check that its ca.crt signed the tls.crt in %s", err, tlsVariable)
	}
	return err
}
