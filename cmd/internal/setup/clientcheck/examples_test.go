package clientcheck

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"rift/checker"
	"rift/checker/linear"
	"rift/harness"
	"rift/harness/custom"
	"rift/harness/history"
	"rift/harness/need"
	"rift/internal/systemfile"
)

// store keeps keys, for those who GET and PUT /key/NAME.
type store struct {
	mu   sync.Mutex
	keys map[string]string
	flaw string

	damaged string // what reads return with the flaw "damage"
}

func (s *store) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, found := s.keys[r.URL.Path]
	expected := r.Header.Get("If-Match")
	switch {
	case r.Method == http.MethodGet && !found && s.flaw == "zero":
		_, _ = io.WriteString(w, "0")
	case r.Method == http.MethodGet && !found:
		http.NotFound(w, r)
	case r.Method == http.MethodGet && s.flaw == "damage":
		_, _ = io.WriteString(w, s.damaged)
	case r.Method == http.MethodGet && s.flaw == "list":
		_, _ = io.WriteString(w, "["+value+"]")
	case r.Method == http.MethodGet:
		_, _ = io.WriteString(w, value)
	case (expected != "" && expected != value || r.Header.Get("If-None-Match") == "*" && found) && s.flaw != "blind":
		w.WriteHeader(http.StatusPreconditionFailed)
	default:
		body, _ := io.ReadAll(r.Body)
		s.keys[r.URL.Path] = string(body)
		w.WriteHeader(http.StatusNoContent)
	}
}

// try checks the client that a file describes on a store, and returns what was wrong, and the
// workloads that it can serve.
func try(t *testing.T, s *store, c systemfile.Client) (wrong, serves []string) {
	t.Helper()
	server := httptest.NewServer(s)
	defer server.Close()
	dead, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	dead.Close()
	subject := Subject{
		Functions: []string{"read", "write", "cas"}, Timeout: 30 * time.Second,
		Clients: []harness.Client{open(t, c, server.Listener.Addr())}, Dead: open(t, c, dead.Addr()),
	}
	fit, err := Run(t.Context(), subject, func(r Result) {
		if r.Wrong != nil {
			wrong = append(wrong, r.What+": "+r.Wrong.Error())
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range fit {
		serves = append(serves, w.Name)
	}
	return wrong, serves
}

// open returns a client of the server at an address.
func open(t *testing.T, c systemfile.Client, at net.Addr) harness.Client {
	t.Helper()
	s, err := custom.New(systemfile.File{
		Path: "kv.yaml", Client: c, Roles: []systemfile.Role{{Ports: systemfile.Ports{Client: uint16(at.(*net.TCPAddr).Port)}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	n := harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")}
	end, err := s.(harness.Assisted).Assist(t.TempDir(), []harness.Node{n}, history.Test{})
	if err != nil {
		t.Fatal(err)
	}
	client, err := s.Open(t.Context(), n, history.Test{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		client.Close()
		if end == nil {
			return
		}
		if err := end(); err != nil {
			t.Error(err)
		}
	})
	return client
}

var keys = regexp.MustCompile(`check-\w+-\d+`)

const examples = "../../../../docs/examples/clients/"

// TestExamples checks the examples in docs/, each in its language.
func TestExamples(t *testing.T) {
	need.Full(t)
	for language, command := range map[string]func(t *testing.T) []string{
		"python": func(t *testing.T) []string { return []string{need.Program(t, "python3"), examples + "client.py"} },
		"shell": func(t *testing.T) []string {
			need.Program(t, "curl")
			return []string{"/bin/sh", examples + "client.sh"}
		},
		"go": func(t *testing.T) []string {
			return []string{build(t, "go", "build", "-trimpath", "-ldflags=-s", "-o", "client", examples+"client.go")}
		},
		"java": func(t *testing.T) []string {
			dir := build(t, "javac", "-d", ".", examples+"Client.java")
			return []string{need.Program(t, "java"), "-Xshare:auto", "-XX:TieredStopAtLevel=1", "-cp", filepath.Dir(dir), "Client"}
		},
	} {
		t.Run(language, func(t *testing.T) {
			client := systemfile.Client{Command: command(t), Functions: []string{"read", "write", "cas"}}
			checkDamage(t, client)
			wrong, serves := try(t, &store{keys: make(map[string]string)}, client)
			if len(wrong) > 0 || !slices.Contains(serves, "register") {
				t.Errorf("it serves %q; wrong: %q", serves, wrong)
			}
		})
	}
}

// damages lists values as they were written, and what a store may make of each.
var damages = []struct{ written, returned string }{
	{`3`, "#garbage#"},
	{`3`, ""},
	{`""`, ""},
	{`3`, "3\x00"},
	{`3`, "3\n4"},
	{`3`, "NaN"},
	{`3`, "\xff\xfe"},
	{`3`, `3,"x":1`},
	{`3`, "3}\n{\"type\":\"ok\""},
	{`3`, strings.Repeat("\\n ", 100)},
	{`"abc"`, `abc`},
	{`"abc"`, `"abc`},
	{`"abc"`, "\"ab\xffc\""},
}

// checkDamage checks that a client's read of a damaged value is a violation, unlike one of a value
// that is only formatted differently.
func checkDamage(t *testing.T, c systemfile.Client) {
	s := &store{keys: make(map[string]string), flaw: "damage"}
	server := httptest.NewServer(s)
	defer server.Close()
	client := open(t, c, server.Listener.Addr())
	verdictOf := func(written, returned string) checker.Result {
		s.mu.Lock()
		s.damaged = returned
		s.mu.Unlock()
		var h history.History
		for _, op := range []history.Op{{F: "write", Key: "k", Value: []byte(written)}, {F: "read", Key: "k"}} {
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			done, err := op, error(nil)
			if done.Value, err = client.Invoke(ctx, op); err != nil {
				t.Fatalf("%s, which the store returns as %q: %v", op.F, returned, err)
			}
			op.Type, op.Index, done.Type, done.Index = history.Invoke, len(h), history.OK, len(h)+1
			h = append(h, op, done)
		}
		return checker.Linearizable{Model: linear.Register()}.Check(t.Context(), h)
	}
	for _, d := range damages {
		if r := verdictOf(d.written, d.returned); r.Verdict != checker.Invalid {
			t.Errorf("a read of %q after a write of %s: %s", d.returned, d.written, r.Summary)
		}
	}
	if r := verdictOf(`[1,"ü"]`, "[1,\n \"ü\"]\n"); r.Verdict != checker.Valid {
		t.Errorf("a read of an indented value: %s", r.Summary)
	}
}

// TestBuiltInClientsKeepDamage gives the same values to the clients of the built-in systems, whose
// servers are too large for a test.
func TestBuiltInClientsKeepDamage(t *testing.T) {
	need.Full(t)
	scripts, _ := filepath.Glob("../../../../internal/systemfile/builtin/systems/*.py")
	if len(scripts) == 0 {
		t.Fatal("there are no clients")
	}
	const parseAll = `import json, runpy, sys
parse = runpy.run_path(sys.argv[1])["parse"]
for value in sys.argv[2:]:
    print(json.dumps(parse(bytes.fromhex(value).decode(errors="replace"))))`
	for _, script := range scripts {
		args := []string{"-c", parseAll, script}
		for _, d := range damages {
			args = append(args, hex.EncodeToString([]byte(d.returned)))
		}
		out, err := exec.Command(need.Program(t, "python3"), args...).CombinedOutput()
		values := strings.Split(strings.TrimSpace(string(out)), "\n")
		if err != nil || len(values) != len(damages) {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
		for i, d := range damages {
			if !json.Valid([]byte(values[i])) || values[i] == d.written || values[i] == "null" {
				t.Errorf("%s reads %q as %s", script, d.returned, values[i])
			}
		}
	}
}

// build runs a compiler in a new folder, and returns the path of the file client in it.
func build(t *testing.T, compiler string, args ...string) string {
	t.Helper()
	cmd := exec.Command(need.Program(t, compiler), args...)
	cmd.Dir = t.TempDir()
	source, err := filepath.Abs(args[len(args)-1])
	if err != nil {
		t.Fatal(err)
	}
	cmd.Args[len(cmd.Args)-1] = source
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return filepath.Join(cmd.Dir, "client")
}

// TestWrongAnswersAreFound has stores, or clients, that are not as they must be.
func TestWrongAnswersAreFound(t *testing.T) {
	expecting := func(header, value string) systemfile.Request {
		return systemfile.Request{Method: "PUT", Path: "/key/$KEY", Body: "$NEW", Headers: map[string]string{header: value}}
	}
	client := systemfile.Client{HTTP: map[string]systemfile.Request{
		"read":  {Method: "GET", Path: "/key/$KEY"},
		"write": {Method: "PUT", Path: "/key/$KEY", Body: "$VALUE"},
		"cas":   expecting("If-Match", "$OLD"), "create": expecting("If-None-Match", "*"),
	}}
	for flaw, want := range map[string]string{
		"zero":  `a key that was never written reads as null: read KEY returned 0; expected null`,
		"list":  `a read returns the last value written to its key: read KEY returned [1]; expected 1`,
		"blind": `a cas returns mismatch and writes nothing if the value differs: cas KEY [2,3] returned [2,3]; expected mismatch`,
	} {
		wrong, serves := try(t, &store{keys: make(map[string]string), flaw: flaw}, client)
		for i := range wrong {
			wrong[i] = keys.ReplaceAllString(wrong[i], "KEY")
		}
		if !slices.Contains(wrong, want) || slices.Contains(serves, "register") || (flaw == "blind") != slices.Contains(serves, "durability") {
			t.Errorf("%s: it serves %q; wrong: %q\nwant %q", flaw, serves, wrong, want)
		}
	}
}
