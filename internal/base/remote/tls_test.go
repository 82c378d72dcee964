package remote

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// newTLS returns a configuration whose certificate is its own authority.
func newTLS(t *testing.T) *tls.Config {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(rand.Reader)
	template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{{127, 0, 0, 1}}}
	cert, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	key, _ := x509.MarshalPKCS8PrivateKey(private)
	dir := t.TempDir()
	for name, block := range map[string]*pem.Block{
		"ca.crt":  {Type: "CERTIFICATE", Bytes: cert},
		"tls.crt": {Type: "CERTIFICATE", Bytes: cert},
		"tls.key": {Type: "PRIVATE KEY", Bytes: key},
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(block), 0o600))
	}
	config, failed := LoadTLS(dir)
	if err := errors.Join(err, failed); err != nil {
		t.Fatal(err)
	}
	return config
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func TestPortServesOnlySignedCertificates(t *testing.T) {
	config, l := newTLS(t), listen(t)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	served := make(chan error, 1)
	go func() { served <- ServeTLS(ctx, l, config, time.Hour) }()
	dial := func(own []tls.Certificate) (*Machine, error) {
		conn, err := tls.Dial("tcp", l.Addr().String(), &tls.Config{RootCAs: config.RootCAs, Certificates: own})
		if err != nil {
			return nil, err
		}
		return Connect(ctx, "m1", conn)
	}
	for name, own := range map[string][]tls.Certificate{"no": nil, "another": newTLS(t).Certificates} {
		if _, err := dial(own); err == nil {
			t.Errorf("a harness with %s certificate was served", name)
		}
	}
	m, err := dial(config.Certificates)
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	keep(t, m, "fault")
	stop()
	if err := <-served; err != nil {
		t.Error(err)
	}
	checkReleased(t, "fault")
}

func TestPortClosesWithoutAHarness(t *testing.T) {
	l := listen(t)
	err := ServeTLS(t.Context(), l, newTLS(t), time.Millisecond)
	if _, closed := l.Accept(); err != nil || !errors.Is(closed, net.ErrClosed) {
		t.Errorf("ServeTLS: %v; Accept: %v", err, closed)
	}
}
