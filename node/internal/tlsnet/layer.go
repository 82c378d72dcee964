// Package tlsnet adds TLS to a node's connections, and authenticates peers by their certificates.
package tlsnet

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net"
	"slices"

	"rift/node/certs"
	"rift/node/internal/config"
)

// PeerProtocol is the ALPN protocol of connections between nodes. The client port uses it to tell
// nodes from clients.
const PeerProtocol = "rift-peer"

// A layer encrypts a node's connections, and admits only peers with the right certificates. A nil
// layer does nothing.
type layer struct {
	clients, peers *certs.Keeper
}

// NewLayer loads the certificates. The addresses are those at which other nodes reach this one.
func NewLayer(t config.TLS, logger *slog.Logger, addresses ...string) (*layer, error) {
	if t == (config.TLS{}) {
		return nil, nil
	}
	s := &layer{}
	var err error
	if s.clients, err = certs.Open(certs.Files{Cert: t.Cert, Key: t.Key, CA: t.ClientCA}, nil, logger.With("for", "clients")); err != nil {
		return nil, fmt.Errorf("TLS for clients: %w", err)
	}
	own := certs.Files{Cert: cmp.Or(t.PeerCert, t.Cert), Key: cmp.Or(t.PeerKey, t.Key), CA: t.PeerCA}
	// Reject here what other nodes would reject, so that the operator sees the reason.
	acceptable := func(m *certs.Material) error {
		if err := m.Verify(m.Chain, x509.ExtKeyUsageServerAuth); err != nil {
			return fmt.Errorf("%s: other nodes will reject it when they verify it with %s: %w", own.Cert, own.CA, err)
		}
		for _, a := range addresses {
			if err := m.Chain[0].VerifyHostname(hostOf(a)); err != nil {
				return fmt.Errorf("%s: other nodes will reject it for the address %s: %w", own.Cert, a, err)
			}
		}
		return nil
	}
	if s.peers, err = certs.Open(own, acceptable, logger.With("for", "nodes")); err != nil {
		return nil, fmt.Errorf("TLS between nodes: %w", err)
	}
	return s, nil
}

// Expires is when the first of the node's certificates expires, in seconds since 1970; 0 if it has
// none.
func (s *layer) Expires() uint64 {
	if s == nil {
		return 0
	}
	clients, peers := s.clients.Current().Chain[0].NotAfter, s.peers.Current().Chain[0].NotAfter
	return uint64(min(clients.Unix(), peers.Unix()))
}

// Certifies reports whether the certificate that clients see is valid for a host name.
func (s *layer) Certifies(name string) bool {
	return s != nil && s.clients.Current().Chain[0].VerifyHostname(name) == nil
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // Config.Validate has seen it
	return host
}

// ForPeers makes a listener speak with nodes only.
func (s *layer) ForPeers(l net.Listener) net.Listener {
	if s == nil {
		return l
	}
	return abruptListener{tls.NewListener(l, &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.toPeers(), nil }})}
}

// ForAll makes a listener speak with clients and with nodes.
func (s *layer) ForAll(l net.Listener) net.Listener {
	if s == nil {
		return l
	}
	return tls.NewListener(l, &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if slices.Contains(hello.SupportedProtos, PeerProtocol) {
			return s.toPeers(), nil
		}
		return s.toClients(), nil
	}})
}

func (s *layer) toClients() *tls.Config {
	m := s.clients.Current()
	c := &tls.Config{
		MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{*m.Certificate},
		// a client that offers both gets the former; the latter is for gRPC
		NextProtos: []string{"http/1.1", "h2"},
		// each connection is judged by the certificates of the moment
		SessionTicketsDisabled: true,
	}
	if m.CAs != nil {
		c.ClientAuth, c.ClientCAs = tls.RequireAndVerifyClientCert, m.CAs
	}
	return c
}

// toPeers requires a server certificate of every peer. A client certificate from the same CA does
// not make a node.
func (s *layer) toPeers() *tls.Config {
	m := s.peers.Current()
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*m.Certificate}, NextProtos: []string{PeerProtocol}, SessionTicketsDisabled: true,
		ClientAuth: tls.RequireAnyClientCert, ClientCAs: m.CAs,
		VerifyConnection: func(c tls.ConnectionState) error { return m.Verify(c.PeerCertificates, x509.ExtKeyUsageServerAuth) },
	}
}

// Dial makes a way to connect to other nodes an encrypted one.
func (s *layer) Dial(plain func(context.Context, string) (net.Conn, error)) func(context.Context, string) (net.Conn, error) {
	if s == nil {
		return plain
	}
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := plain(ctx, address)
		if err != nil {
			return nil, err
		}
		m := s.peers.Current()
		secure := tls.Client(conn, &tls.Config{
			MinVersion: tls.VersionTLS13, RootCAs: m.CAs, ServerName: hostOf(address), NextProtos: []string{PeerProtocol},
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return m.Certificate, nil },
		})
		if err := secure.HandshakeContext(ctx); err != nil {
			conn.Close()
			return nil, fmt.Errorf("TLS with %s: %w", address, err)
		}
		return abrupt{secure}, nil
	}
}

// An abrupt connection ends without a word. TLS's own farewell waits for seconds where the other
// node is gone, and nothing between nodes ends with the connection.
type abrupt struct{ *tls.Conn }

// Close closes the connection below.
func (c abrupt) Close() error { return c.NetConn().Close() }

// An abruptListener accepts abrupt connections.
type abruptListener struct{ net.Listener }

// Accept waits for the next connection, which has not said anything yet.
func (l abruptListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return abrupt{conn.(*tls.Conn)}, nil // guaranteed by tls.NewListener
}
