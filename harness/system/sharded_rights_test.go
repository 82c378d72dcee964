package system

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"rift/harness"
	"rift/harness/history"
)

// laggingAuth is a gateway while another client enables authentication. Logins succeed, but its
// data group lets anybody read until a change of the users or roles has been acknowledged.
type laggingAuth struct{ copied bool }

func (g *laggingAuth) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch {
	case r.URL.Path == loginPath:
		w.WriteString(`{"token":"t"}`)
	case strings.HasPrefix(r.URL.Path, "/v1/auth/"):
		g.copied = true
	case g.copied:
		w.WriteHeader(http.StatusForbidden)
		w.WriteString(`{"error":{"code":"permission_denied","definite":true}}`)
	}
	return w.Result(), nil
}

func TestAPermissionIsUsedOnlyOnceAllGroupsRequireTokens(t *testing.T) {
	s := Sharded{Node: Reference{Transport: func(harness.Node) http.RoundTripper { return new(laggingAuth) }}}
	c, err := s.Open(t.Context(), harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}, history.Test{})
	if err != nil {
		t.Fatal(err)
	}
	allowed, err := c.(*referenceClient).useRight(t.Context(), history.Op{F: "use-right", Key: "user1", Value: json.RawMessage(`"read"`)})
	if string(allowed) != "false" || err != nil {
		t.Errorf("got %s, %v", allowed, err)
	}
}
