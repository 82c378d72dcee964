// Package client talks to a cluster of reference nodes over gRPC.
//
// A client gets the addresses of some nodes, finds the leader, and follows it when it changes. It
// only retries what is safe: reads, and operations that certainly did not happen. All other errors
// are returned. Unless the [Error] is definite, the operation may have happened. To retry writes
// safely, use a [Session].
package client

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"rift/node/certs"
	"rift/node/rpc"
)

// Options configure a Client. Only Endpoints are required.
type Options struct {
	// Endpoints are addresses of nodes of the cluster, as host:port. The client learns the address
	// of the leader by itself.
	Endpoints []string
	// Timeout limits each operation whose context has no deadline. The default is 5 seconds.
	Timeout time.Duration
	// With User and Password, the client logs in, and gets a new token whenever it needs one. With
	// Token, it uses that one, and never gets another.
	User, Password, Token string
	// With TLS, connections use TLS. CA has the authorities for the nodes' certificates; the
	// default is the system's. Cert and Key are the client's own certificate, for nodes that
	// require one. They are read again when they change.
	TLS *certs.Files
	// Credentials replace TLS. Without both, connections are not encrypted.
	Credentials credentials.TransportCredentials
	// Dial has further options for gRPC connections.
	Dial []grpc.DialOption
}

// Client is a client of one cluster. It is safe for concurrent use. All goroutines share one
// connection to each node.
type Client struct {
	options Options
	tokens  *tokenStore

	mu       sync.Mutex
	closed   bool
	conns    map[string]*grpc.ClientConn // by address
	batchers map[string]*batcher         // by address
	known    []string                    // addresses of nodes, in the order in which to try them
	leader   string                      // address of the leader, as far as known; "": unknown
}

// New returns a client. It connects when it is first used.
func New(o Options) (*Client, error) {
	if len(o.Endpoints) == 0 {
		return nil, errors.New("no endpoints: the address of at least one node is required")
	}
	if o.Timeout == 0 {
		o.Timeout = 5 * time.Second
	}
	if o.Token != "" && o.User != "" {
		return nil, errors.New("token and user are mutually exclusive")
	}
	if o.Credentials == nil {
		var err error
		if o.Credentials, err = newCredentials(o.TLS); err != nil {
			return nil, err
		}
	}
	return &Client{
		options: o, tokens: newTokenStore(&o), known: slices.Clone(o.Endpoints),
		conns: map[string]*grpc.ClientConn{}, batchers: map[string]*batcher{},
	}, nil
}

// newCredentials returns credentials for TLS with the given files, or without encryption if there
// are none.
func newCredentials(f *certs.Files) (credentials.TransportCredentials, error) {
	if f == nil {
		return insecure.NewCredentials(), nil
	}
	k, err := certs.Open(*f, nil, slog.Default())
	if err != nil {
		return nil, fmt.Errorf("TLS: %w", err)
	}
	return credentials.NewTLS(&tls.Config{
		MinVersion: tls.VersionTLS12, RootCAs: k.Current().CAs,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if own := k.Current().Certificate; own != nil {
				return own, nil
			}
			return new(tls.Certificate), nil // none
		},
	}), nil
}

// Close closes all connections. Running and later operations fail.
func (c *Client) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	var errs []error
	for _, conn := range c.conns {
		errs = append(errs, conn.Close())
	}
	c.closed, c.conns = true, nil
	return errors.Join(errs...)
}

// leaderConn returns the address of the leader and a connection to it. If the leader is not known,
// it returns another node with each try.
func (c *Client) leaderConn(try int) (string, *grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	address := c.leader
	if address == "" {
		address = c.known[try%len(c.known)]
	}
	conn, err := c.connect(address)
	if err == nil && address == c.leader && conn.GetState() == connectivity.TransientFailure {
		conn.ResetConnectBackoff() // the node was down, and is said to lead now
	}
	return address, conn, err
}

// anyConn returns a connection to any node, another one with each try.
func (c *Client) anyConn(try int) (*grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.connect(c.known[try%len(c.known)])
}

// connect returns the connection to a node, and makes it if there is none. The caller holds c.mu.
func (c *Client) connect(address string) (*grpc.ClientConn, error) {
	if c.closed {
		return nil, &Error{Code: "closed", Message: "the client is closed", Definite: true}
	}
	if conn := c.conns[address]; conn != nil {
		return conn, nil
	}
	options := append([]grpc.DialOption{
		grpc.WithTransportCredentials(c.options.Credentials),
		grpc.WithInitialWindowSize(rpc.StreamWindow), grpc.WithInitialConnWindowSize(rpc.ConnectionWindow),
	}, c.options.Dial...)
	conn, err := grpc.NewClient("passthrough:///"+address, options...)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	c.conns[address] = conn
	return conn, nil
}

// leaderBatcher is like leaderConn, but returns a batcher that uses the current token.
func (c *Client) leaderBatcher(try int) (string, *batcher, error) {
	address, conn, err := c.leaderConn(try)
	if err != nil {
		return address, nil, err
	}
	token, _ := c.tokens.get()
	c.mu.Lock()
	defer c.mu.Unlock()
	if b := c.batchers[address]; b != nil && b.isOpen() {
		if b.token == token {
			return address, b, nil
		}
		b.close()
	}
	b, err := newBatcher(conn, token)
	if err == nil {
		c.batchers[address] = b
	}
	return address, b, err
}

// updateLeader updates the address of the leader after a node has responded. failed is nil if the
// node applied a write, as only the leader does.
func (c *Client) updateLeader(node string, failed *Error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case failed == nil:
		c.leader = node
	case failed.Leader != "" && failed.Leader != node:
		c.leader = failed.Leader
		if !slices.Contains(c.known, c.leader) {
			c.known = append(c.known, c.leader)
		}
	case c.leader == node:
		c.leader = ""
	}
}
