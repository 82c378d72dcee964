package custom

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"rift/harness"
	"rift/harness/history"
	"rift/nemesis"
)

// store is a server with fixed responses by path, which records the other requests.
type store struct {
	mu        sync.Mutex
	responses map[string]string
	got       []string
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Method != http.MethodGet {
		body, _ := io.ReadAll(r.Body)
		s.got = append(s.got, strings.TrimSpace(r.URL.Path+" "+string(body)))
	}
	if response, ok := s.responses[r.URL.Path]; ok {
		fmt.Fprint(w, response)
	} else {
		http.NotFound(w, r)
	}
}

func (s *store) requests() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.got
}

// administer returns a system of three nodes, of which only n1 runs. Its file ends with text.
func administer(t *testing.T, text string, responses map[string]string) (*System, []harness.Node, *store) {
	t.Helper()
	st := &store{responses: responses}
	server := httptest.NewServer(st)
	t.Cleanup(server.Close)
	s, _ := read(t, fmt.Sprintf("program: ./kv\nrun: [$PEERS, $FIRST]\naddress: $NAME\nport: %d\nhttp:\n  read: GET /key\n%s",
		server.Listener.Addr().(*net.TCPAddr).Port, text))
	nodes := []harness.Node{here, {Name: "n2", IP: netip.MustParseAddr("127.0.0.2")}, {Name: "n3", IP: netip.MustParseAddr("127.0.0.3")}}
	s.Attend(nil, nodes, history.Test{Nodes: 3})
	s.locate(nodes, history.Test{Nodes: 3})
	return s, nodes, st
}

func TestAdminOperations(t *testing.T) {
	s, _, st := administer(t, `admin:
  compact:
    steps:
      - {get: /status, save: {AT: .log.index}}
      - {post: /compact, body: '{"at": $AT, "node": "$NAME"}'}
  unsaved: {steps: [{get: /status, save: {AT: .index}}, POST /compact]}
  missing: POST /missing
  failing: POST /fails
  refused: {post: /fails, refused: too new}
  other-error: {post: /missing, refused: too new}
  early-error: {steps: [POST /fails, POST /compact], refused: too new}
`, map[string]string{"/status": `{"log": {"index": 18446744073709551615}}`, "/compact": "", "/fails": `{"error": "too new"}`})
	if err := s.Administer(t.Context(), "compact", here); err != nil || !slices.Equal(st.requests(), []string{`/compact {"at": 18446744073709551615, "node": "n1"}`}) {
		t.Errorf("compact: %v, sent %q", err, st.requests())
	}
	for name, want := range map[string]string{
		"unsaved": "step 1: save AT: no value at .index", "missing": "HTTP 404", "failing": "too new",
		"refused": "too new", "other-error": "HTTP 404", "early-error": "step 1",
	} {
		err := s.Administer(t.Context(), name, here)
		if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, nemesis.ErrRejected) != (name == "refused") {
			t.Errorf("%s: got %v, want %q", name, err, want)
		}
	}
}

func TestMembers(t *testing.T) {
	s, nodes, st := administer(t, `  view: GET /leader
members:
  list: {get: /members, each: .all, node: .url, id: .id, learner: .voter=false}
  add: POST /add/$MEMBER/$MEMBER_IP
  promote: POST /promote/$MEMBER_ID
  remove: {post: /remove/$MEMBER_ID, fail: [404]}
  transfer: POST /transfer/$MEMBER_ID
  env: {JOIN: $FIRST}
`, map[string]string{
		"/leader": "n1", "/promote/c": "", "/transfer/b": "", "/add/n4/127.0.0.4": "",
		"/members": `{"all": [{"id": "a", "url": "http://127.0.0.1:1", "voter": true}, {"id": "b", "url": "n2", "voter": true}, {"id": "c", "url": "n3:1"}]}`,
	})
	ctx := t.Context()
	// n3 is listed already, so it is not added again.
	if err := s.Admit(ctx, here, nodes[2], "n3-2", nodes[:1]); err != nil {
		t.Error(err)
	}
	members, err := s.Members(ctx, nodes[:1])
	if want := []nemesis.Member{{Identity: "n1", Voter: true}, {Identity: "n2", Voter: true}, {Identity: "n3-2"}}; err != nil || !reflect.DeepEqual(members, want) {
		t.Errorf("members: %+v, %v", members, err)
	}
	if err := errors.Join(s.Promote(ctx, here, "n3-2"), s.Transfer(ctx, here, "")); err != nil {
		t.Error(err)
	}
	for what, err := range map[string]error{
		"transfer to a learner": s.Transfer(ctx, here, "n3-2"), "remove an old identity": s.Remove(ctx, here, "n3"), "listed in fail": s.Remove(ctx, here, "n2"),
	} {
		if !errors.Is(err, harness.ErrDidNotHappen) {
			t.Errorf("%s: got %v, want a definite failure", what, err)
		}
	}
	spare := harness.Node{Name: "n4", IP: netip.MustParseAddr("127.0.0.4")}
	if err := s.Admit(ctx, here, spare, "n4", nodes[:1]); err == nil || !strings.Contains(err.Error(), "n1 does not list n4") {
		t.Errorf("add without effect: %v", err)
	}
	if want := []string{"/promote/c", "/transfer/b", "/remove/b", "/add/n4/127.0.0.4"}; !slices.Equal(st.requests(), want) {
		t.Errorf("sent %q, want %q", st.requests(), want)
	}
	l, err := s.LaunchMember(here, "n1-2", nodes[1:], history.Test{Nodes: 3})
	if err != nil || !slices.Equal(l.Args, []string{"n2,n3,n1", "127.0.0.2"}) || !slices.Contains(l.Env, "JOIN=127.0.0.2") {
		t.Errorf("launch: %+v, %v", l, err)
	}
}

func TestViewsReportAPositionAndAHash(t *testing.T) {
	responses := map[string]string{
		"/status": `{"leader": "n1", "raft": {"term": "3", "applied": 17}, "crc": 99}`,
		"/own":    `{"leader": "n1", "state_hash": "99"}`,
		"/new":    `{"leader": "n1", "term": 0, "applied": 0, "crc": 0}`,
	}
	for request, want := range map[string]history.View{
		"{get: /status, value: .leader, term: .raft.term, revision: .raft.applied, hash: .crc}": {
			State: harness.StateLeader, Leader: "n1", Term: 3, Revision: 17, StateHash: "99",
		},
		"{get: /new, value: .leader, term: .term, revision: .applied, hash: .crc}": {
			State: harness.StateLeader, Leader: "n1", Blank: []history.ViewField{history.TermField, history.RevisionField, history.HashField},
		},
		"{get: /new, value: .leader, term: .epoch, revision: .index, hash: .sum}": {State: harness.StateLeader, Leader: "n1"},
		"{get: /status, revision: .raft.applied}":                                 {State: history.Up, Revision: 17},
		"GET /own":                          {State: harness.StateLeader, Leader: "n1"}, // the hash has no position
		"{get: /status, revision: .leader}": {},
		"{get: /status, revision: .raft.applied, hash: .sum}": {},
	} {
		s, _, _ := administer(t, "  view: "+request+"\n", responses)
		v, err := s.View(t.Context(), here)
		if (err != nil) != (want.State == "") || err == nil && (!reflect.DeepEqual(v, want) || s.TellsLeader() != (want.Leader != "")) {
			t.Errorf("%s: got %+v, %v; want %+v", request, v, err, want)
		}
	}
}
