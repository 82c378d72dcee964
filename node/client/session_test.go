package client_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"rift/node"
	"rift/node/certs"
	"rift/node/client"
	"rift/node/rpc"
)

// A session makes each addition once while the leader changes. If a request is sent twice with the
// same sequence number, both get the same answer.
func TestSessionWritesOnce(t *testing.T) {
	c := newCluster(t, 3)
	k, ctx := c.client(c.addresses...), t.Context()
	s, err := k.OpenSession(ctx, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	add := []*rpc.Operation{{Kind: rpc.Operation_ADD, Key: "sum", Value: []byte("1")}}
	for i := range 40 {
		if i == 20 {
			go c.stops[0]() // the cleanup reports its error
		}
		done, err := s.Txn(ctx, &rpc.TxnRequest{Then: add})
		if err != nil || string(done.Results[0].Value) != fmt.Sprint(i+1) {
			t.Fatalf("%v, %v after %d additions", done, err, i)
		}
	}
	if _, err := s.Put(ctx, "k", []byte("v")); err != nil {
		t.Error(err)
	}
	if existed, err := s.Delete(ctx, "k"); !existed || err != nil {
		t.Errorf("%t, %v", existed, err)
	}
	if err := s.Close(ctx); err != nil {
		t.Error(err)
	}
	if code, _ := codeOf(second(s.Put(ctx, "k", nil))); code != "session_expired" {
		t.Errorf("%s in a closed session", code)
	}

	one, err := rpc.NewSessionsClient(dial(t, c.addresses[1])).Open(ctx, &rpc.OpenSessionRequest{})
	if err != nil || one.TtlMs != 60_000 {
		t.Fatal(one, err)
	}
	for _, address := range c.addresses[1:] {
		r := &rpc.TxnRequest{Then: add, Once: &rpc.Once{Session: one.Session, Sequence: 1}}
		done, err := rpc.NewKVClient(dial(t, address)).Txn(ctx, r)
		if err != nil || string(done.Results[0].Value) != "41" {
			t.Errorf("%v, %v at %s", done, err, address)
		}
	}
}

func TestLeaseDeletesItsKeys(t *testing.T) {
	c := newCluster(t, 2)
	k, ctx := c.client(c.addresses...), t.Context()
	l, err := k.Grant(ctx, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := l.Put(ctx, "a", nil); err != nil {
		t.Error(err)
	}
	if _, err := k.Txn(ctx, &rpc.TxnRequest{Then: []*rpc.Operation{{Kind: rpc.Operation_PUT, Key: "b", Lease: l.ID}}}); err != nil {
		t.Error(err)
	}
	info, err := rpc.NewLeasesClient(dial(t, c.addresses[1])).Get(ctx, &rpc.LeaseRequest{Lease: l.ID})
	if err != nil || strings.Join(info.Keys, ",") != "a,b" || info.TtlMs != 60_000 || info.LeftMs == 0 || info.LeftMs > info.TtlMs {
		t.Errorf("%v, %v", info, err)
	}
	if err := l.KeepAlive(ctx); err != nil {
		t.Error(err)
	}
	if err := l.Revoke(ctx); err != nil {
		t.Error(err)
	}
	if all, err := k.Range(ctx, client.Prefix("")); err != nil || len(all.Kvs) != 0 {
		t.Errorf("%v, %v after the lease was revoked", all, err)
	}
	if code, _ := codeOf(l.Hold(ctx)); code != "lease_not_found" {
		t.Errorf("Hold of a revoked lease: %s", code)
	}
	// A write that fails because its lease has ended does not affect others in the same message.
	var writes sync.WaitGroup
	for i := range 20 {
		writes.Go(func() {
			if i%2 == 0 {
				if code, _ := codeOf(second(l.Put(ctx, "a", nil))); code != "lease_not_found" {
					t.Errorf("%s for a write with a lease that has ended", code)
				}
			} else if _, err := k.Put(ctx, fmt.Sprint(i), nil); err != nil {
				t.Error(err)
			}
		})
	}
	writes.Wait()
}

func TestTLS(t *testing.T) {
	ca, err := certs.NewAuthority("ours")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	issue := func(name string, hosts ...string) certs.Files {
		f, err := ca.Issue(dir, certs.Holder{Name: name, Hosts: hosts, Until: time.Now().Add(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	nodes, ann := issue("nodes", "127.0.0.1"), issue("ann")
	c := newClusterWith(t, 2, client.Options{TLS: &ann}, func(n *node.Config) {
		n.TLS = node.TLS{Cert: nodes.Cert, Key: nodes.Key, PeerCA: nodes.CA, ClientCA: nodes.CA}
	})
	if _, err := c.clientWith(client.Options{TLS: &ann}).Put(t.Context(), "k", nil); err != nil {
		t.Error(err)
	}
	for name, files := range map[string]*certs.Files{"without TLS": nil, "without a certificate": {CA: nodes.CA}, "without the CA": {Cert: ann.Cert, Key: ann.Key}} {
		k, err := client.New(client.Options{Endpoints: c.addresses, TLS: files, Timeout: time.Second})
		if err != nil {
			t.Fatal(err)
		}
		if code, _ := codeOf(second(k.Put(t.Context(), "k", nil))); code != "unreachable" && code != "timeout" {
			t.Errorf("%s: %s", name, code)
		}
		k.Close()
	}
	if _, err := client.New(client.Options{Endpoints: c.addresses, TLS: &certs.Files{CA: "none.pem"}}); err == nil || !strings.Contains(err.Error(), "none.pem") {
		t.Error(err)
	}
}

// A refuser is a server that loses the response to the first put, and refuses the later ones.
type refuser struct {
	rpc.UnimplementedKVServer
	rpc.UnimplementedSessionsServer
	code string
	puts atomic.Int32
}

func (*refuser) Open(context.Context, *rpc.OpenSessionRequest) (*rpc.Session, error) {
	return &rpc.Session{Session: "1"}, nil
}

func (r *refuser) Put(context.Context, *rpc.PutRequest) (*rpc.PutResponse, error) {
	if r.puts.Add(1) == 1 {
		return nil, status.Error(codes.Unavailable, "the connection is lost")
	}
	refusal, err := status.New(codes.FailedPrecondition, r.code).WithDetails(&rpc.Failure{Code: r.code, Definite: true})
	return nil, errors.Join(err, refusal.Err())
}

func TestARefusedRetrySaysNothingAboutTheFirstAttempt(t *testing.T) {
	for code, want := range map[string]bool{"no_leader": false, "session_expired": false, "lease_not_found": true} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		server, r := grpc.NewServer(), &refuser{code: code}
		rpc.RegisterKVServer(server, r)
		rpc.RegisterSessionsServer(server, r)
		go server.Serve(l) // ends with Stop
		t.Cleanup(server.Stop)
		ctx, cancel := context.WithCancel(t.Context())
		// A node without a leader is retried until the context ends, here after the third put.
		endRetries := func(ctx context.Context, method string, in, out any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, o ...grpc.CallOption) error {
			err := invoke(ctx, method, in, out, conn, o...)
			if r.puts.Load() == 3 {
				cancel()
			}
			return err
		}
		k, err := client.New(client.Options{Endpoints: []string{l.Addr().String()}, Dial: []grpc.DialOption{grpc.WithUnaryInterceptor(endRetries)}})
		if err != nil {
			t.Fatal(err)
		}
		s, err := k.OpenSession(ctx, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got, definite := codeOf(second(s.Put(ctx, "k", nil))); got != code || definite != want {
			t.Errorf("got %s (definite: %t), want %s (%t)", got, definite, code, want)
		}
		cancel()
		k.Close()
	}
}
