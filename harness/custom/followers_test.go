package custom

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/systemfile"
)

// TestFollowersThatCannotNameTheLeaderAreMembers has a view that is true on the leader, and a
// follower that refuses all requests.
func TestFollowersThatCannotNameTheLeaderAreMembers(t *testing.T) {
	var value atomic.Value
	value.Store("null")
	serve := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		leads := strings.HasPrefix(r.Host, "127.0.0.1:")
		switch body, _ := io.ReadAll(r.Body); {
		case r.URL.Path == "/status":
			fmt.Fprintf(w, `{"leads": %t}`, leads)
		case !leads:
			w.WriteHeader(http.StatusServiceUnavailable)
		case r.Method == http.MethodPut:
			value.Store(string(body))
		default:
			fmt.Fprint(w, value.Load())
		}
	})
	leader := httptest.NewServer(serve)
	defer leader.Close()
	port := leader.Listener.Addr().(*net.TCPAddr).Port
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.2:", port))
	if err != nil {
		t.Fatal(err)
	}
	follower := &httptest.Server{Listener: listener, Config: &http.Server{Handler: serve}}
	follower.Start()
	defer follower.Close()

	refusals := []int{http.StatusServiceUnavailable}
	system, err := New(systemfile.File{
		Path: "kv.yaml", Roles: []systemfile.Role{{Ports: systemfile.Ports{Client: uint16(port)}}},
		Client: systemfile.Client{HTTP: map[string]systemfile.Request{
			"read": {Method: "GET", Path: "/$KEY", Fail: refusals}, "write": {Method: "PUT", Path: "/$KEY", Body: "$VALUE", Fail: refusals},
			"view": {Method: "GET", Path: "/status", Value: ".leads"},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	nodes := []harness.Node{{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}, {Name: "n2", IP: netip.MustParseAddr("127.0.0.2")}}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := system.(*System).Prepare(ctx, nodes, nil, history.Test{Nodes: 2}); err != nil {
		t.Error(err)
	}
}
