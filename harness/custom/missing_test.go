package custom

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/systemfile"
)

// A terseStore responds to reads with the status 200, except for a reply of "404".
type terseStore struct {
	found, missing string // its replies, with $KEY and $VALUE

	mu       sync.Mutex
	keys     map[string]string
	reply    string // replaces the reply to the next requests
	replying int    // how many those are
}

func (s *terseStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key, reply := r.URL.Path[1:], s.missing
	if s.replying--; s.replying >= 0 {
		reply = s.reply
	} else if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPut {
		s.keys[key], reply = string(body), ""
	} else if s.keys[key] != "" {
		reply = s.found
	}
	if reply == "404" {
		w.WriteHeader(http.StatusNotFound)
	}
	fmt.Fprint(w, strings.NewReplacer("$KEY", key, "$VALUE", s.keys[key]).Replace(reply))
}

// TestOnlyTheRealMissingResponseIsAMissingKey has stores that refuse in words that Rift does not
// know, even during the set-up, and that lose keys.
func TestOnlyTheRealMissingResponseIsAMissingKey(t *testing.T) {
	for _, c := range []struct {
		found, missing string
		lost, refusals []string
	}{
		{`{"v":$VALUE}`, `404`, []string{`{"v":""}`, `{"v":null}`}, []string{`{"msg":"electing"}`, `{}`, `{"v":null,"retry":true}`}},
		{`{"v":$VALUE}`, `{}`, nil, []string{`{"leader":"n2"}`, `{"served":false}`, `{"wait_ms":50}`}},
		{`{"v":$VALUE,"found":true}`, `{"found":false}`, []string{`{"v":"","found":true}`}, []string{`{"found":false,"hint":"n2"}`, `{}`}},
		{`{"v":$VALUE,"code":0}`, `{"code":4}`, nil, []string{`{"code":7}`, `{"v":"","code":7}`}},
		{`{"v":$VALUE}`, `{"note":"nothing at $KEY"}`, nil, []string{`{"note":"ask later"}`}},
		{`{"v":$VALUE,"served":true}`, `{"v":"","served":true}`, nil, []string{`{"v":"","served":false}`}},
		{
			`{"v":$VALUE,"head":{"rev":"2","role":"leader"}}`, `{"head":{"role":"leader"},"id":"a1f"}`,
			[]string{`{"head":{"rev":"90","role":"follower"},"id":"77e"}`},
			[]string{`{"head":{"rev":"90"},"id":"77e","why":"catching up"}`},
		},
	} {
		store := &terseStore{found: c.found, missing: c.missing, keys: make(map[string]string), reply: c.refusals[0], replying: 3}
		server := httptest.NewServer(store)
		defer server.Close()
		system, err := New(systemfile.File{
			Path: "kv.yaml", Roles: []systemfile.Role{{Ports: systemfile.Ports{Client: uint16(server.Listener.Addr().(*net.TCPAddr).Port)}}},
			Client: systemfile.Client{HTTP: map[string]systemfile.Request{
				"read": {Method: "GET", Path: "/$KEY", Value: ".v"}, "write": {Method: "PUT", Path: "/$KEY", Body: "$VALUE"},
			}},
		})
		if err != nil {
			t.Fatal(err)
		}
		s, n := system.(*System), harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}
		if err := s.Prepare(t.Context(), []harness.Node{n}, nil, history.Test{}); err != nil {
			t.Fatal(err)
		}
		read := func(reply string) (string, error) {
			store.mu.Lock()
			store.reply, store.replying = reply, 1
			store.mu.Unlock()
			value, err := s.invoke(t.Context(), n, history.Op{F: "read", Key: "other"})
			return string(value), err
		}
		for _, reply := range append(c.lost, c.missing) {
			if value, err := read(reply); value != "null" {
				t.Errorf("a store that reports a missing key with %s: %s is %q, %v; want null", c.missing, reply, value, err)
			}
		}
		for _, reply := range c.refusals {
			if value, err := read(reply); !errors.Is(err, harness.ErrDidNotHappen) {
				t.Errorf("a store that reports a missing key with %s: %s is %q, %v; want a failed read", c.missing, reply, value, err)
			}
		}
	}
}
