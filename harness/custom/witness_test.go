package custom

import (
	"fmt"
	"net/http"
	"net/netip"
	"testing"

	"rift/harness"
	"rift/harness/history"
)

// All three nodes would respond to a view.
func TestAWitnessGetsNoRequests(t *testing.T) {
	port := serve(t, http.StatusOK, `{"leader": "n3", "applied": 1}`)
	s, _ := read(t, fmt.Sprintf("program: ./kv\nport: %d\nwitnesses: [n3]\nhttp:\n  read: GET /$KEY\n  write: PUT /$KEY/$VALUE\n"+
		"  view: {get: /status, value: .leader, revision: .applied}\n", port))
	var nodes []harness.Node
	for _, name := range harness.NodeNames(3) {
		nodes = append(nodes, harness.Node{Name: name, IP: netip.MustParseAddr("127.0.0.1")})
	}
	if serving := s.serving(nodes); len(serving) != 2 || s.LeastNodes() != 3 {
		t.Errorf("clients connect to %v, of at least %d nodes", serving, s.LeastNodes())
	}
	for i, revision := range []uint64{1, 1, 0} {
		if v, err := s.View(t.Context(), nodes[i]); err != nil || v.Revision != revision || (v.State == history.Up) != (revision == 0) {
			t.Errorf("%s has the view %+v: %v", nodes[i].Name, v, err)
		}
	}
}
