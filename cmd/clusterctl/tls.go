package main

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"slices"
	"strings"
)

// readCertificates reads the CA that has signed the certificates of the nodes, and the certificate
// that this program shows to them.
func (c *config) readCertificates() error {
	if c.caFile == "" {
		return nil
	}
	pem, err := os.ReadFile(c.caFile)
	if err != nil {
		return usagef("ca_file: %v", err)
	}
	c.tls = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if !c.tls.RootCAs.AppendCertsFromPEM(pem) {
		return usagef("ca_file: %s has no certificate in PEM format", c.caFile)
	}
	if c.clientCertFile == "" {
		return nil
	}
	own, err := tls.LoadX509KeyPair(c.clientCertFile, c.clientKeyFile)
	if err != nil {
		return usagef("client_cert_file, client_key_file: %v", err)
	}
	// Show it even if the node names other CAs, so that the node's error says what is wrong.
	c.tls.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil }
	return nil
}

// checkClientCertificate returns an error if the nodes will ask for a certificate, and there is
// none to show.
func (c *config) checkClientCertificate() error {
	asks := slices.ContainsFunc(c.flagsOf(c.replicas[0]), func(flag string) bool {
		name, _, _ := strings.Cut(flag, "=")
		return name == "-client-ca-file" || name == "--client-ca-file"
	})
	if asks && c.clientCertFile == "" {
		return usagef("client_cert_file, client_key_file: missing; the nodes ask clients for a certificate")
	}
	return nil
}
