package node

import (
	"net/http"
	"testing"

	"rift/node/certs"
	"rift/node/internal/nodetest"
)

// statusFor returns the status of a request to a URL with the given Host header.
func statusFor(t *testing.T, client *http.Client, method, url, host string) int {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Host, r.Close = host, true
	response, err := client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	return response.StatusCode
}

func TestForeignHostsAreRefused(t *testing.T) {
	config := nodetest.Config("n1")
	config.InMemory, config.AllowedHosts = true, []string{"kv.example"}
	n := startNode(t, config)
	options := DefaultGatewayConfig()
	options.HTTPAddr, options.Cluster, options.AllowedHosts = "127.0.0.1:0", []string{n.HTTPAddr()}, config.AllowedHosts
	g, err := StartGateway(options, LocalHost(), nodetest.Logger(t))
	if err != nil {
		t.Fatal(err)
	}
	defer g.Shutdown()
	for _, address := range []string{n.HTTPAddr(), g.HTTPAddr()} {
		for path, method := range map[string]string{
			"/v1/kv/city": "PUT", "/v1/backup": "GET", "/v3/kv/range": "POST", "/metrics": "GET", "/": "GET", "/v1/init": "POST",
		} {
			if got := statusFor(t, http.DefaultClient, method, "http://"+address+path, "other.example:80"); got != http.StatusForbidden {
				t.Errorf("%s %s at %s with a foreign host: status %d", method, path, address, got)
			}
		}
		for _, host := range []string{address, "localhost:80", "kv.example:80"} {
			if got := statusFor(t, http.DefaultClient, "GET", "http://"+address+"/healthz", host); got != http.StatusOK {
				t.Errorf("%s as %s: status %d", address, host, got)
			}
		}
	}
}

func TestCertifiedHostsAreAccepted(t *testing.T) {
	config := nodetest.Config("n1")
	files := newKeyring(t, "ours").issue("n1", "127.0.0.1", "kv.example")
	config.InMemory, config.TLS = true, TLS{Cert: files.Cert, Key: files.Key, PeerCA: files.CA}
	url, client := "https://"+startNode(t, config).HTTPAddr()+"/healthz", httpsClient(t, certs.Files{CA: config.TLS.PeerCA})
	for host, want := range map[string]int{"kv.example": http.StatusOK, "other.example": http.StatusForbidden} {
		if got := statusFor(t, client, "GET", url, host); got != want {
			t.Errorf("%s: status %d, want %d", host, got, want)
		}
	}
}
