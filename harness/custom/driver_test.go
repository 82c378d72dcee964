package custom

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"rift/harness"
	"rift/harness/history"
)

// serve returns the port of a server that gives the same answer to each request.
func serve(t *testing.T, status int, body string) int {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }))
	t.Cleanup(server.Close)
	return server.Listener.Addr().(*net.TCPAddr).Port
}

func TestFailAppliesToBuiltInClients(t *testing.T) {
	port := serve(t, http.StatusServiceUnavailable, `{"code":14,"message":"read-only replica"}`)
	for pattern, want := range map[string]bool{"read-only": true, "other": false} {
		s, _ := read(t, fmt.Sprintf("program: ./kv\nport: %d\netcd: {}\nfail: [%s]\n", port, pattern))
		c, err := s.Open(t.Context(), here, history.Test{})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_, err = c.Invoke(t.Context(), history.Op{F: "write", Key: "k", Value: json.RawMessage("1")})
		if err == nil || errors.Is(err, harness.ErrDidNotHappen) != want {
			t.Errorf("fail: [%s]: %v", pattern, err)
		}
	}
}

func TestARoleWithAViewTellsItsLeader(t *testing.T) {
	port := serve(t, http.StatusOK, `{"header":{"member_id":"1"},"leader":"1"}`)
	for field, want := range map[string]string{", view: etcd": harness.StateLeader, "": "up"} {
		s, _ := read(t, fmt.Sprintf("roles:\n  meta: {program: ./kv, port: %d%s}\n  db: {program: ./kv, port: %[1]d}\nsql: postgres\n", port, field))
		v, err := s.View(t.Context(), here)
		if err != nil || v.State != want || s.TellsLeaderOf("meta") != (field != "") || !s.TellsLeaderOf("db") {
			t.Errorf("%q: %+v, %v; want the state %s", field, v, err, want)
		}
	}
}
