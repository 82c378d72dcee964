package remote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// LoadTLS reads ca.crt, tls.crt and tls.key from a directory. The configuration works for both
// sides: each presents its certificate, and accepts only one that the CA has signed.
func LoadTLS(dir string) (*tls.Config, error) {
	own, err := tls.LoadX509KeyPair(filepath.Join(dir, "tls.crt"), filepath.Join(dir, "tls.key"))
	if err != nil {
		return nil, err
	}
	path := filepath.Join(dir, "ca.crt")
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	authority := x509.NewCertPool()
	if !authority.AppendCertsFromPEM(b) {
		return nil, fmt.Errorf("%s has no PEM certificate", path)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own},
		RootCAs: authority, ClientCAs: authority, ClientAuth: tls.RequireAndVerifyClientCert,
	}, nil
}

// ServeTLS is Serve for each harness that connects with a valid certificate. It returns when no
// harness has been connected for the idle time, or when ctx ends. It closes l.
func ServeTLS(ctx context.Context, l net.Listener, config *tls.Config, idle time.Duration) error {
	defer l.Close()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	s := &tlsServer{idle: idle, timer: time.AfterFunc(idle, func() { l.Close() })}
	defer s.timer.Stop()
	var serving sync.WaitGroup
	for {
		conn, err := l.Accept()
		if err != nil {
			serving.Wait()
			if errors.Is(err, net.ErrClosed) {
				err = nil
			}
			return errors.Join(err, s.err)
		}
		serving.Go(func() { s.serve(ctx, tls.Server(conn, config)) })
	}
}

type tlsServer struct {
	idle  time.Duration
	timer *time.Timer // runs while no harness is connected

	mu        sync.Mutex
	connected int
	err       error
}

func (s *tlsServer) serve(ctx context.Context, conn *tls.Conn) {
	greeting, cancel := context.WithTimeout(ctx, Silence)
	defer cancel()
	if conn.HandshakeContext(greeting) != nil {
		conn.Close()
		return
	}
	s.mu.Lock()
	s.connected++
	s.timer.Stop()
	s.mu.Unlock()

	err := Serve(ctx, conn)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = errors.Join(s.err, err)
	if s.connected--; s.connected == 0 {
		s.timer.Reset(s.idle)
	}
}
