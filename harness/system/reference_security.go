package system

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/host"
	"rift/internal/base/sched"
)

// For returns the system for one test. With the option tls, all its connections use TLS.
func (s Reference) For(t history.Test) harness.System {
	if s.tls = nil; t.Options["tls"] == "yes" {
		s.tls = clientTLS()
	}
	return s
}

// secure adds the files and flags of the options tls, encryption and audit to a launch.
func (s Reference) secure(l *harness.Launch, n harness.Node, t history.Test) error {
	give := func(flag, text string) {
		if l.Texts == nil {
			l.Texts = make(map[string]string)
		}
		path := filepath.Join(host.Aside(n), flag)
		l.Texts[path], l.Args = text, append(l.Args, "--"+flag, path)
	}
	if s.tls != nil {
		cert, key := issue(n.Name, n.IP.AsSlice(), x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth)
		give("cert-file", cert)
		give("key-file", key)
		give("peer-ca-file", pemOf("CERTIFICATE", authority().Raw))
		give("client-ca-file", pemOf("CERTIFICATE", authority().Raw))
	}
	if t.Options["encryption"] == "yes" && n.Role != gatewayRole {
		give("encryption-key-file", fmt.Sprintf("%x\n", sha256.Sum256([]byte(n.Name))))
	}
	if t.Options["audit"] == "yes" && n.Role != gatewayRole {
		give("audit-log", "")
	}
	if l.Texts != nil && (t.OnWasm() || t.Cluster == history.Kubernetes) {
		return fmt.Errorf("the options tls, encryption and audit need files, which nodes lack with --cluster %s", t.Cluster)
	}
	return nil
}

// keyOf returns the private key of a name. The keys of a test are no secrets, so they are fixed.
func keyOf(name string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(name))
	return ed25519.NewKeyFromSeed(seed[:])
}

const authorityName = "Rift's test CA"

// template returns a certificate that no clock fault makes invalid.
func template(name string) *x509.Certificate {
	return &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes([]byte(name)), Subject: pkix.Name{CommonName: name}, BasicConstraintsValid: true,
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), KeyUsage: x509.KeyUsageDigitalSignature,
	}
}

// must returns the result of a function that cannot fail for the fixed arguments in this file.
func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

var authority = sync.OnceValue(func() *x509.Certificate {
	c, key := template(authorityName), keyOf(authorityName)
	c.IsCA, c.KeyUsage = true, x509.KeyUsageCertSign
	return must(x509.ParseCertificate(must(x509.CreateCertificate(nil, c, c, key.Public(), key))))
})

// issue returns a certificate and its key, in PEM.
func issue(name string, ip net.IP, usages ...x509.ExtKeyUsage) (cert, key string) {
	c := template(name)
	if c.ExtKeyUsage = usages; ip != nil {
		c.IPAddresses = []net.IP{ip}
	}
	signed := must(x509.CreateCertificate(nil, c, authority(), keyOf(name).Public(), keyOf(authorityName)))
	return pemOf("CERTIFICATE", signed), pemOf("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(keyOf(name))))
}

func pemOf(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

var clientTLS = sync.OnceValue(func() *tls.Config {
	cert, key := issue("client", nil, x509.ExtKeyUsageClientAuth)
	config := &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{must(tls.X509KeyPair([]byte(cert), []byte(key)))}}
	config.RootCAs.AddCert(authority())
	// Each probe of a node opens a connection, so handshakes must be cheap.
	config.ClientSessionCache, config.CurvePreferences = tls.NewLRUClientSessionCache(0), []tls.CurveID{tls.X25519}
	return config
})

// tlsFor returns the configuration for connections to a node, or nil without TLS.
func (s Reference) tlsFor(n harness.Node) *tls.Config {
	if s.tls == nil {
		return nil
	}
	config := s.tls.Clone()
	config.ServerName = n.IP.String()
	return config
}

// worker is the user and the role of clients with the option auth.
const worker = "worker"

// Prepare creates the users and enables authentication, if the test needs that.
func (s Reference) Prepare(ctx context.Context, all []harness.Node, _ harness.Executor, t history.Test) error {
	if t.Options["auth"] != "yes" && !slices.Contains(authWorkloads, t.Workload) {
		return nil
	}
	for _, r := range []attempt.Request{
		putAuth("users/"+admin, `{"password":"`+admin+`","roles":["`+admin+`"]}`),
		putAuth("roles/"+rightRole, rightPermissions),
		// Together, these allow everything.
		putAuth("roles/"+worker, `{"permissions":[{"prefix":"","access":"read"},{"from":"\u0000","to":"m","access":"write"},`+
			`{"from":"m","to":"\u0000","access":"write"}]}`),
		putAuth("users/"+worker, `{"password":"`+worker+`","roles":["`+worker+`","`+rightRole+`"]}`),
		{Method: http.MethodPost, Path: "/v1/auth/enable"},
	} {
		for err := s.askAsAdmin(ctx, all[len(all)-1], r); err != nil; err = s.askAsAdmin(ctx, all[len(all)-1], r) {
			if !sched.Sleep(ctx, sessionPause) {
				return fmt.Errorf("%s %s: %w", r.Method, r.Path, err)
			}
		}
	}
	return nil
}

// callAsUser sends a request as the client's own user, or as the admin if it needs that.
func (c *referenceClient) callAsUser(ctx context.Context, r attempt.Request) ([]byte, error) {
	user := c.user
	if r.Path == "/v1/compact" {
		user = admin
	}
	if err := c.login(ctx, user); err != nil {
		return nil, fmt.Errorf("sign %s in: %v (%w)", user, err, harness.ErrDidNotHappen) //nolint:errorlint // it is not the request's refusal
	}
	c.token = c.tokens[user]
	defer func() { c.token = "" }()
	got, err := c.call(ctx, r)
	if refusedWith(err, "unauthenticated", "token_expired") {
		delete(c.tokens, user)
	}
	return got, err
}
