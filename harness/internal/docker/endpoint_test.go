//go:build linux

package docker

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	dockerclient "github.com/docker/docker/client"
	"github.com/testcontainers/testcontainers-go"
)

// newConfig gives the test an empty Docker configuration with a current context.
func newConfig(t *testing.T, current string) (dir string) {
	dir = t.TempDir()
	for _, name := range []string{engineVariable, contextVariable, tlsVariable, dockerclient.EnvTLSVerify, dockerclient.EnvOverrideCertPath} {
		t.Setenv(name, "")
	}
	t.Setenv("DOCKER_CONFIG", dir)
	must(t, os.WriteFile(filepath.Join(dir, "config.json"), fmt.Appendf(nil, `{"currentContext": %q}`, current), 0o644))
	return dir
}

// addContext stores a context as `docker context create` does, and returns where its keys belong.
func addContext(t *testing.T, dir, name, host string) (certs string) {
	id := fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	meta := filepath.Join(dir, "contexts", "meta", id)
	must(t, os.MkdirAll(meta, 0o755))
	text := fmt.Appendf(nil, `{"Name": %q, "Endpoints": {"docker": {"Host": %q, "SkipTLSVerify": false}}}`, name, host)
	must(t, os.WriteFile(filepath.Join(meta, "meta.json"), text, 0o644))
	return filepath.Join(dir, "contexts", "tls", id, "docker")
}

func TestTheEngineIsThatOfTheDockerCommand(t *testing.T) {
	for _, c := range []struct{ current, context, host, want string }{
		{want: dockerclient.DefaultDockerHost},
		{current: "a", want: "unix:///a"},
		{current: "a", context: "b", want: "unix:///b"},
		{current: "a", context: "default", want: dockerclient.DefaultDockerHost},
		{current: "a", host: "unix:///c", want: "unix:///c"},
		{context: "b", host: "unix:///c", want: "unix:///c"},
	} {
		dir := newConfig(t, c.current)
		addContext(t, dir, "a", "unix:///a")
		addContext(t, dir, "b", "unix:///b")
		t.Setenv(contextVariable, c.context)
		t.Setenv(engineVariable, c.host)
		if e, err := findEndpoint(); err != nil || e.host != c.want {
			t.Errorf("%+v: got %+v, error %v", c, e, err)
		}
	}
}

func TestAnUnusableContextIsAnError(t *testing.T) {
	for name, want := range map[string]string{"absent": "read the context", "stopped": "does not respond", "ssh": "must start with"} {
		dir := newConfig(t, name)
		addContext(t, dir, "stopped", "unix://"+dir+"/none.sock")
		addContext(t, dir, "ssh", "ssh://localhost")
		_, err := Engine(t.Context())
		if !errors.Is(err, ErrNamedEngine) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), `"`+name+`"`) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The clients run in a process of their own, since testcontainers chooses its engine once.
func TestBothClientsUseTheContextAndItsKeys(t *testing.T) {
	const inner, name = "CONTEXT_TEST", "the chosen engine"
	if os.Getenv(inner) != "" {
		engine, err := Engine(t.Context())
		must(t, err)
		ours, err := engine.Info(t.Context())
		if err != nil || ours.Name != name {
			t.Fatalf("Docker's client uses %q, error %v", ours.Name, err)
		}
		must(t, shareEngine(t.Context()))
		theirs, err := testcontainers.NewDockerClientWithOpts(t.Context())
		must(t, err)
		if theirs.DaemonHost() != engine.DaemonHost() {
			t.Errorf("testcontainers uses %s", theirs.DaemonHost())
		}
		return
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Api-Version", "1.44")
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"Name": %q}`, name)
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	defer server.Close()
	certs := addContext(t, newConfig(t, "secure"), "secure", "tcp://"+server.Listener.Addr().String())
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	must(t, err)
	must(t, os.MkdirAll(certs, 0o700))
	certificate := &pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}
	for file, block := range map[string]*pem.Block{"ca.pem": certificate, "cert.pem": certificate, "key.pem": {Type: "PRIVATE KEY", Bytes: key}} {
		must(t, os.WriteFile(filepath.Join(certs, file), pem.EncodeToMemory(block), 0o600))
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), inner+"=1")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
		t.Errorf("%v\n%s", err, out)
	}
}
