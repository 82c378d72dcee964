package web

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/directory"
	"rift/internal/systemfile"
)

// clientAt returns a client of a server that answers with a handler. The server is node n1.
func clientAt(t *testing.T, c systemfile.Client, h http.HandlerFunc) harness.Client {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return clientOf(t, c, server.Listener.Addr().(*net.TCPAddr).Port)
}

func clientOf(t *testing.T, c systemfile.Client, port int) harness.Client {
	t.Helper()
	d, err := New(systemfile.File{Client: c, Roles: []systemfile.Role{{Ports: systemfile.Ports{Client: uint16(port)}}}})
	if err != nil {
		t.Fatal(err)
	}
	n := harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}
	d.Locate(directory.Directory{{Node: n}})
	client, err := d.Open(t.Context(), n, history.Test{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client
}

// call returns the value of an operation, or how it failed.
func call(t *testing.T, c harness.Client, f, value string) string {
	t.Helper()
	op := history.Op{F: f, Key: "a/b"}
	if value != "" {
		op.Value = json.RawMessage(value)
	}
	got, err := c.Invoke(t.Context(), op)
	switch {
	case err == nil:
		return string(got)
	case errors.Is(err, harness.ErrMismatch):
		return "mismatch"
	case errors.Is(err, harness.ErrDidNotHappen):
		return "fail: " + err.Error()
	}
	return "info: " + err.Error()
}

// store holds one key, and the number of its writes.
type store struct {
	mu      sync.Mutex
	value   string
	version int
}

// put writes the value, if it has the version.
func (s *store) put(value, version string) bool {
	if version != "" && version != strconv.Itoa(s.version) {
		return false
	}
	s.value, s.version = value, s.version+1
	return true
}

// consul answers as Consul's documentation says.
func (s *store) consul(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	switch {
	case r.URL.EscapedPath() != "/v1/kv/a%2Fb":
		http.NotFound(w, r)
	case r.Method == http.MethodPut:
		fmt.Fprint(w, s.put(string(body), r.URL.Query().Get("cas")))
	case s.version == 0:
		http.NotFound(w, r)
	default:
		fmt.Fprintf(w, `[{"Key":"a/b","ModifyIndex":%d,"Value":%q}]`, s.version, base64.StdEncoding.EncodeToString([]byte(s.value)))
	}
}

// tagged answers as a store with ETags.
func (s *store) tagged(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	if r.Method == http.MethodGet && s.version > 0 {
		w.Header().Set("Etag", strconv.Itoa(s.version))
		fmt.Fprintln(w, s.value)
		return
	}
	if r.Method == http.MethodGet {
		http.NotFound(w, r)
		return
	}
	expected := r.Header.Get("If-Match")
	if r.Header.Get("If-None-Match") == "*" {
		expected = "0"
	}
	if !s.put(string(body), expected) {
		w.WriteHeader(http.StatusPreconditionFailed)
	}
}

// compares answers as a store that compares values itself, in JSON.
func (s *store) compares(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var got struct{ Old, New json.RawMessage }
	if r.Method == http.MethodGet {
		fmt.Fprintf(w, `{"a/b":%q}`, s.value)
		return
	}
	if err := json.NewDecoder(r.Body).Decode(&got); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if got.Old != nil && string(got.Old) != s.value && !(string(got.Old) == "null" && s.value == "") {
		w.WriteHeader(http.StatusConflict)
		return
	}
	s.put(string(got.New), "")
}

func example(t *testing.T, name string) systemfile.Client {
	t.Helper()
	f, err := systemfile.Read("../../../docs/examples/clients/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return f.Client
}

// TestStores has a register in stores of several kinds.
func TestStores(t *testing.T) {
	for name, c := range map[string]struct {
		client systemfile.Client
		serve  func(*store) http.HandlerFunc
	}{
		"consul": {example(t, "consul.yaml"), func(s *store) http.HandlerFunc { return s.consul }},
		"etags": {systemfile.Client{HTTP: map[string]systemfile.Request{
			"read":   {Method: "GET", Path: "/$KEY", Version: "ETag"},
			"write":  {Method: "PUT", Path: "/$KEY", Body: "$VALUE"},
			"cas":    {Method: "PUT", Path: "/$KEY", Body: "$NEW", Headers: map[string]string{"If-Match": "$VERSION"}},
			"create": {Method: "PUT", Path: "/$KEY", Body: "$NEW", Headers: map[string]string{"If-None-Match": "*"}},
		}}, func(s *store) http.HandlerFunc { return s.tagged }},
		"bodies": {systemfile.Client{HTTP: map[string]systemfile.Request{
			"read":   {Method: "GET", Path: "/$KEY", Value: ".[$KEY]"},
			"write":  {Method: "PUT", Path: "/$KEY", Body: `{"new":$VALUE}`},
			"cas":    {Method: "POST", Path: "/$KEY", Body: `{"old":$OLD,"new":$NEW}`, Mismatch: []int{409}},
			"create": {Method: "POST", Path: "/$KEY", Body: `{"old":null,"new":$NEW}`, Mismatch: []int{409}},
		}}, func(s *store) http.HandlerFunc { return s.compares }},
	} {
		t.Run(name, func(t *testing.T) {
			client := clientAt(t, c.client, c.serve(new(store)))
			for _, step := range []struct{ f, value, want string }{
				{"read", "", "null"},
				{"cas", "[7,8]", "mismatch"},
				{"cas", "[null,1]", "[null,1]"},
				{"cas", "[null,2]", "mismatch"},
				{"read", "", "1"},
				{"cas", "[1,3]", "[1,3]"},
				{"cas", "[1,4]", "mismatch"},
				{"read", "", "3"},
				{"write", `"it's \"é\""`, `"it's \"é\""`},
				{"read", "", `"it's \"é\""`},
			} {
				if got := call(t, client, step.f, step.value); got != step.want {
					t.Errorf("%s %s: %s, want %s", step.f, step.value, got, step.want)
				}
			}
		})
	}
}

// TestAnswers has one answer to an operation, and what becomes of it.
func TestAnswers(t *testing.T) {
	plain := systemfile.Request{Method: "GET", Path: "/$KEY"}
	at := func(value, encoding string) systemfile.Request {
		return systemfile.Request{Method: "GET", Path: "/$KEY", Value: value, Encoding: encoding}
	}
	write := systemfile.Request{Method: "PUT", Path: "/$KEY", Body: "$VALUE", Fail: []int{421}}
	for _, c := range []struct {
		f       string
		request systemfile.Request
		status  int
		body    string
		want    string
	}{
		{"read", plain, 200, " 7\n", "7"},
		{"read", plain, 200, "", "null"},
		{"read", plain, 200, "text", `"text"`},
		{"read", plain, 404, "no such key", "null"},
		{"read", plain, 500, "no quorum", `fail: HTTP 500 Internal Server Error: "no quorum"`},
		{"read", at("", "base64"), 200, "Nw==", "7"},
		{"read", at(".kvs[0].value", "base64"), 200, `{"kvs":[{"value":"Nw=="}]}`, "7"},
		{"read", at(".kvs[0].value", "base64"), 200, `{}`, "null"},
		{"read", at(".kvs[0].value", "base64"), 200, `{"kvs":[{"value":"?"}]}`, `fail: no value at .kvs[0].value`},
		{"read", at(".value", ""), 200, `<html>`, `fail: the response is not JSON: "<html>"`},
		{"read", at(".value", ""), 200, `[1]`, `fail: no value at .value in the response "[1]"`},
		{"list", at("[].v", "base64"), 200, `[{"v":"MQ=="},{"v":"Mg=="}]`, "[1,2]"},
		{"list", at("[].v", "base64"), 404, ``, "[]"},
		{"write", write, 204, "", "3"},
		{"write", write, 404, "no such table", "info: HTTP 404"},
		{"write", write, 421, "not the leader", "fail: HTTP 421"},
		{"write", write, 503, "refused: no leader", "fail: HTTP 503"},
		{"write", write, 503, "busy", "info: HTTP 503"},
		{"write", write, 307, "", "info: HTTP 307"},
	} {
		client := clientAt(t, systemfile.Client{HTTP: map[string]systemfile.Request{c.f: c.request}, Fail: []string{"refused:"}}, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.body)
		})
		value := ""
		if c.f == "write" {
			value = "3"
		}
		if got := call(t, client, c.f, value); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s, answered %d %q: %s, want %s", c.f, c.status, c.body, got, c.want)
		}
	}
}

// A store that keeps JSON returns an empty string as many others return a missing key.
func TestAnEmptyStringIsWrittenOnlyIfItCanBeRead(t *testing.T) {
	for path, want := range map[string]string{"": `""`, ".value": "fail: an empty string"} {
		client := clientAt(t, systemfile.Client{HTTP: map[string]systemfile.Request{
			"read":  {Method: "GET", Path: "/$KEY", Value: path},
			"write": {Method: "PUT", Path: "/$KEY", Body: "$VALUE"},
		}}, func(http.ResponseWriter, *http.Request) {})
		if got := call(t, client, "write", `""`); !strings.HasPrefix(got, want) {
			t.Errorf("value %q: got %s, want %s", path, got, want)
		}
	}
}

// TestRedirects follows redirects to nodes, and to nobody else.
func TestRedirects(t *testing.T) {
	write := systemfile.Request{Method: "PUT", Path: "/$KEY", Body: "$VALUE", Follow: true}
	for to, want := range map[string]string{
		"http://n1": "3", "http://127.0.0.1": "3", "/here": "3",
		"http://elsewhere.invalid/": "fail: redirected to elsewhere.invalid, which is not a node of this cluster; make the store advertise $IP (did not happen)",
	} {
		times := 0
		client := clientAt(t, systemfile.Client{HTTP: map[string]systemfile.Request{"write": write}}, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if times++; times == 1 {
				w.Header().Set("Location", to)
				w.WriteHeader(http.StatusTemporaryRedirect)
			} else if r.Method != http.MethodPut || string(body) != "3" {
				t.Errorf("sent on as %s %q", r.Method, body)
			}
		})
		if got := call(t, client, "write", "3"); got != want {
			t.Errorf("sent on to %s: %s, want %s", to, got, want)
		}
	}
}

// TestADeadNodeDidNothing connects to a port at which nobody listens.
func TestADeadNodeDidNothing(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := listener.Addr().(*net.TCPAddr).Port
	listener.Close()
	client := clientOf(t, systemfile.Client{HTTP: map[string]systemfile.Request{"write": {Method: "PUT", Path: "/"}}}, port)
	if got := call(t, client, "write", "3"); !strings.HasPrefix(got, "fail: connect:") {
		t.Error(got)
	}
}

// TestNewNamesMistakes has requests that cannot be made.
func TestNewNamesMistakes(t *testing.T) {
	for want, requests := range map[string]map[string]systemfile.Request{
		`http.read: value: invalid path ".a..b" at "..b"`:              {"read": {Path: "/", Value: ".a..b"}},
		`http.read: path: unknown variable $KEI (did you mean "KEY"?)`: {"read": {Path: "/$KEI"}},
		"http.cas uses $VERSION, but http.read has no `version:`":      {"cas": {Path: "/$VERSION"}, "read": {Path: "/"}},
	} {
		_, err := New(systemfile.File{Client: systemfile.Client{HTTP: requests}})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

// TestView has the ways in which stores tell who leads.
func TestView(t *testing.T) {
	blank := []history.ViewField{history.LeaderField}
	for answer, want := range map[string]history.View{
		`{"leader":"127.0.0.1:9000"}`:               {State: "leader", Leader: "n1"},
		`{"leader":"http://127.0.0.2:9000"}`:        {State: "follower", Leader: "n2"},
		`{"leader":"n2"}`:                           {State: "follower", Leader: "n2"},
		`{"leader":{"state":"candidate","term":4}}`: {State: "candidate", Term: 4, Blank: blank},
		`{"leader":""}`:                             {State: "follower", Blank: blank},
		`{"renamed":"n2"}`:                          {State: "follower"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) }))
		d, err := New(systemfile.File{
			Client: systemfile.Client{HTTP: map[string]systemfile.Request{view: {Method: "GET", Path: "/status", Value: ".leader"}}},
			Roles:  []systemfile.Role{{Ports: systemfile.Ports{Client: uint16(server.Listener.Addr().(*net.TCPAddr).Port)}}},
		})
		if err != nil {
			t.Fatal(err)
		}
		d.nodes = directory.Directory{{Node: harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}}, {Node: harness.Node{Name: "n2", IP: netip.MustParseAddr("127.0.0.2")}}}
		if got, err := d.View(t.Context(), d.nodes[0].Node); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v, want %+v", answer, got, err, want)
		}
		server.Close()
	}
}
