package nodes

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"rift/cmd/internal/e2e"
)

// TestClientIsChecked checks a correct and a wrong system file against a running store.
func TestClientIsChecked(t *testing.T) {
	var keys sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			value, _ := io.ReadAll(r.Body)
			keys.Store(r.URL.Path, value)
		} else if value, ok := keys.Load(r.URL.Path); ok {
			_, _ = w.Write(value.([]byte))
		} else {
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "kv.yaml")
	for _, c := range []struct {
		write string
		code  int
		want  string
	}{
		{"{put: /$KEY, body: $VALUE}", e2e.ExitValid, "workloads: register, durability"},
		{"{put: /, body: $VALUE}", e2e.ExitInvalid, "returned null; expected 1"},
	} {
		text := "program: /bin/sh\nport: 8080\nhttp:\n  read: GET /$KEY\n  write: " + c.write + "\n"
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		code, out, errOut := e2e.Rift(t, "client", file, "--check", "--at", server.Listener.Addr().String())
		if code != c.code || !strings.Contains(out, c.want) {
			t.Errorf("write: %s: exit code %d, want %d and %q\n%s%s", c.write, code, c.code, c.want, out, errOut)
		}
	}
	if code, _, errOut := e2e.Rift(t, "client", file, "--at", "127.0.0.1"); code != e2e.ExitUsage || !strings.Contains(errOut, `invalid --at "127.0.0.1": must be HOST:PORT`) {
		t.Errorf("exit code %d: %s", code, errOut)
	}
}
