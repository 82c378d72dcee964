package web

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/status"

	"rift/harness"
	"rift/internal/protofile"
	"rift/internal/systemfile"
)

// A kvServer holds one value. It refuses a negative one, with that number as its gRPC code.
type kvServer struct {
	pb.UnimplementedKVServer
	server *grpc.Server
	port   int

	mu   sync.Mutex
	puts []*pb.PutRequest
}

func (s *kvServer) Range(context.Context, *pb.RangeRequest) (*pb.RangeResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.puts) == 0 {
		return nil, status.Error(codes.NotFound, "nothing")
	}
	return &pb.RangeResponse{Kvs: []*mvccpb.KeyValue{{Value: s.puts[len(s.puts)-1].Value}}}, nil
}

func (s *kvServer) Put(ctx context.Context, in *pb.PutRequest) (*pb.PutResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.puts = append(s.puts, in); string(in.Value) == `"crash"` {
		go s.server.Stop()
		<-ctx.Done()
	}
	n, _ := strconv.Atoi(string(in.Value))
	return new(pb.PutResponse), status.Error(codes.Code(max(0, -n)), "the peer said UNAVAILABLE")
}

func serveKV(t *testing.T, reflects bool, options ...grpc.ServerOption) *kvServer {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &kvServer{server: grpc.NewServer(options...), port: l.Addr().(*net.TCPAddr).Port}
	if pb.RegisterKVServer(s.server, s); reflects {
		reflection.Register(s.server)
	}
	go func() { _ = s.server.Serve(l) }()
	t.Cleanup(s.server.Stop)
	return s
}

const calls = `grpc:
  read: {call: KV/Range, body: {key: $KEY}, value: ".kvs[0].value"}
  write: {call: KV/Put, body: {key: $KEY, value: $VALUE}, fail: [UNAVAILABLE, FailedPrecondition]}
`

func withProto(text string) string {
	path, _ := filepath.Abs("../../../docs/examples/clients/kv.proto")
	return fmt.Sprintf("proto: %q\n%s", path, text)
}

func readFile(t *testing.T, port int, text string) (systemfile.File, error) {
	path := filepath.Join(t.TempDir(), "kv.yaml")
	if err := os.WriteFile(path, fmt.Appendf(nil, "image: kv\nport: %d\n%s", port, text), 0o644); err != nil {
		t.Fatal(err)
	}
	return systemfile.Read(path)
}

func (s *kvServer) client(t *testing.T, text string) harness.Client {
	f, err := readFile(t, s.port, text)
	if err != nil {
		t.Fatal(err)
	}
	return clientOf(t, f.Client, s.port)
}

func TestOnlyListedAndUnsentCallsFail(t *testing.T) {
	certified := httptest.NewTLSServer(nil)
	certified.Close()
	for text, s := range map[string]*kvServer{
		withProto(calls): serveKV(t, false), calls: serveKV(t, true),
		calls + "tls: true": serveKV(t, true, grpc.Creds(credentials.NewServerTLSFromCert(&certified.TLS.Certificates[0]))),
	} {
		c := s.client(t, text)
		for _, step := range [][3]string{
			{"read", "", "null"},
			{"write", `["a\"b"]`, `["a\"b"]`},
			{"read", "", `["a\"b"]`},
			{"write", "-14", "fail: gRPC UNAVAILABLE"},
			{"write", "-9", "fail: gRPC FAILED_PRECONDITION"},
			{"write", "-2", "info: gRPC UNKNOWN"},
			{"write", "-5", "info: gRPC NOT_FOUND"},
			{"write", `"crash"`, "info: "},
			{"write", "1", "fail: connect"},
		} {
			if got := call(t, c, step[0], step[1]); !strings.HasPrefix(got, step[2]) {
				t.Errorf("%s: got %s with\n%s", step, got, text)
			}
		}
		if s.mu.Lock(); len(s.puts) != 6 {
			t.Errorf("the server got %d writes, want 6", len(s.puts))
		}
	}
}

func TestEachCallHasItsOwnID(t *testing.T) {
	s := serveKV(t, true)
	c := s.client(t, strings.Replace(calls, "$VALUE", "$UNIQUE", 1))
	id := func() string { call(t, c, "write", "1"); return call(t, c, "read", "") }
	if first, second := id(), id(); first == second {
		t.Errorf("both writes had the ID %s", first)
	}
}

func TestAdminStepsAndOperationsCanCall(t *testing.T) {
	s, n := serveKV(t, true), harness.Node{IP: netip.MustParseAddr("127.0.0.1")}
	f, err := readFile(t, s.port, "admin: {mark: {call: KV/Put, body: {value: $NAME, lease: $UNIQUE}}}\noperations: {look: {call: KV/Range, value: '.kvs[].value'}}")
	if err != nil {
		t.Fatal(err)
	}
	_, sent := Admin{File: f}.Send(t.Context(), n, f.Admin[0].Steps[0].HTTP, map[string]string{"NAME": "n1"})
	own, _ := NewOwn(f, "", n, nil, nil)
	defer own.Close()
	if got, err := own.Send(t.Context(), "look", f.Operations[0].HTTP, nil); string(got) != `["n1"]` {
		t.Errorf("got %s, and the errors %v and %v", got, sent, err)
	}
}

func TestMistakesInCallsAreNamed(t *testing.T) {
	for _, m := range [][3]string{
		{"KV/Put", "KV/Putt", `grpc.write: unknown method "KV/Putt"`},
		{"value: $VALUE", "valve: $VALUE", `no field "valve"`},
		{"].value", "].Value", `no field "Value"`},
		{`, value: ".kvs[0].value"`, "", "no value"},
		{"call: KV/Put, ", "", "no method"},
		{"UNAVAILABLE", "14", "write UNAVAILABLE"},
		{"UNAVAILABLE", "503", "no HTTP status"},
		{"{key: $KEY}", "&a {key: *a}", "itself"},
	} {
		f, err := readFile(t, 1, withProto(strings.Replace(calls, m[0], m[1], 1)))
		if err == nil {
			_, err = New(f)
		}
		if !strings.Contains(fmt.Sprint(err), m[2]) {
			t.Errorf("%q: got error %v", m, err)
		}
	}
	if got := call(t, serveKV(t, false).client(t, calls), "write", "1"); !strings.Contains(got, "fail: the server has no reflection; name its .proto") {
		t.Errorf("without reflection: got %s", got)
	}
}

func TestALeaderMayBeAnID(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"id": 0, "leader": 0, "other": 2, "leads": true}`)
	}))
	defer server.Close()
	for fields, want := range map[string]string{
		"value: .leader, id: .id": "leader n1 <nil>", "value: .other, id: .id": "follower  <nil>", "value: .leads": "leader n1 <nil>", "value: .leader": "set `id:` in http.view",
	} {
		f, _ := readFile(t, server.Listener.Addr().(*net.TCPAddr).Port, "http: {view: {get: /, "+fields+"}}")
		d, _ := New(f)
		v, err := d.View(t.Context(), harness.Node{Name: "n1", IP: netip.MustParseAddr("127.0.0.1")})
		if got := fmt.Sprintln(v.State, v.Leader, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", fields, got, want)
		}
	}
}

func TestAnEmptyFieldOfAOneofCanBeAnError(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kv.proto")
	const text = `syntax = "proto3"; service KV { rpc Do(E) returns (R); } message E {}
message R { oneof result { E entry = 1; E not_found = 2; E not_leader = 3; E moved = 4; } }`
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	description, err := systemfile.CompileProto(path)
	if err != nil {
		t.Fatal(err)
	}
	methods, _ := protofile.Open(description)
	read, _ := newRequest("read", systemfile.Request{Value: ".entry.value"}, nil)
	write, _ := newRequest("write", systemfile.Request{Error: []string{".moved"}}, nil)
	for field, refused := range map[string]bool{"entry": false, "not_found": false, "not_leader": true, "moved": true} {
		m, _ := protofile.FromJSON(methods[0].Output(), fmt.Appendf(nil, "{%q: {}}", field))
		for _, r := range []*request{read, write} {
			a := response{status: http.StatusOK, body: protofile.ToJSON(m), refusal: r.refusalIn(m.ProtoReflect())}
			if err := r.classify(&a, nil); (err != nil) != refused {
				t.Errorf("%s with %s: got %v", r.function, field, err)
			}
		}
	}
}
