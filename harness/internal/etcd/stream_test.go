package etcd

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"rift/harness"
	"rift/harness/history"
	"rift/internal/history/keyspace"
)

// watchServer hands each stream to the test, and keeps it open until the test ends it.
type watchServer struct {
	pb.UnimplementedWatchServer
	streams chan pb.Watch_WatchServer
	end     chan struct{}
}

func (s *watchServer) Watch(stream pb.Watch_WatchServer) error {
	s.streams <- stream
	select {
	case <-s.end:
	case <-stream.Context().Done():
	}
	return errors.New("stopped")
}

// watchTest is a client, and the server's end of its stream.
type watchTest struct {
	*testing.T
	*watchServer
	client *client
	stream pb.Watch_WatchServer
	server *grpc.Server
}

func newWatchTest(t *testing.T) *watchTest {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	at := netip.MustParseAddrPort(l.Addr().String())
	w := &watchTest{
		T: t, watchServer: &watchServer{streams: make(chan pb.Watch_WatchServer, 1), end: make(chan struct{})}, server: grpc.NewServer(),
		client: Driver{Port: at.Port()}.client(harness.Node{IP: at.Addr()}, history.Test{}),
	}
	pb.RegisterWatchServer(w.server, w.watchServer)
	go w.server.Serve(l)
	t.Cleanup(func() { w.client.Close(); w.server.Stop() })
	return w
}

func (w *watchTest) invoke(f, value string) (json.RawMessage, error) {
	ctx, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	return w.client.Invoke(ctx, history.Op{F: f, Value: json.RawMessage(value)})
}

func (w *watchTest) must(f, value string) json.RawMessage {
	w.Helper()
	got, err := w.invoke(f, value)
	if err != nil {
		w.Fatal(err)
	}
	return got
}

// accept waits for the next request to create a watch, checks its start, and confirms it.
func (w *watchTest) accept(start int64) (id int64) {
	w.Helper()
	if w.stream == nil {
		w.stream = <-w.streams
	}
	for {
		r, err := w.stream.Recv()
		if err != nil {
			w.Fatal(err)
		}
		if create := r.GetCreateRequest(); create != nil {
			if create.StartRevision != start {
				w.Errorf("the watch starts at %d, want %d", create.StartRevision, start)
			}
			w.send(10, &pb.WatchResponse{WatchId: create.WatchId, Created: true})
			return create.WatchId
		}
	}
}

func (w *watchTest) send(revision int64, r *pb.WatchResponse) {
	w.Helper()
	r.Header = &pb.ResponseHeader{Revision: revision}
	if err := w.stream.Send(r); err != nil {
		w.Fatal(err)
	}
}

// expect reads as many messages as are wanted, and compares them.
func (w *watchTest) expect(want string) {
	w.Helper()
	var wanted, got []keyspace.Message
	if err := json.Unmarshal([]byte(want), &wanted); err != nil {
		w.Fatal(err)
	}
	for began := time.Now(); len(got) < len(wanted) && time.Since(began) < time.Minute; {
		var more []keyspace.Message
		if err := json.Unmarshal(w.must("read-watches", `{}`), &more); err != nil {
			w.Fatal(err)
		}
		got = append(got, more...)
	}
	if text, _ := json.Marshal(got); string(text) != want {
		w.Fatalf("got %s, want %s", text, want)
	}
}

func deletion(revision int64) []*mvccpb.Event {
	return []*mvccpb.Event{{Type: mvccpb.Event_DELETE, Kv: &mvccpb.KeyValue{Key: []byte("a"), ModRevision: revision}}}
}

func TestAWatchResumesAfterABreakAndACompaction(t *testing.T) {
	w := newWatchTest(t)
	w.must("open-watch", `{"watch":0,"from":"a"}`)
	w.send(12, &pb.WatchResponse{WatchId: w.accept(0), Events: deletion(12)})
	w.expect(`[{"watch":0,"start":11},{"watch":0,"events":[{"key":"a","value":null,"revision":12}]}]`)

	w.end <- struct{}{}
	var err error
	for err == nil {
		_, err = w.invoke("read-watches", `{}`)
	}
	if !errors.Is(err, harness.ErrDidNotHappen) {
		t.Fatalf("a broken stream gave %v, which would replace the client", err)
	}
	w.stream = nil
	w.must("read-watches", `{}`)
	w.send(30, &pb.WatchResponse{WatchId: w.accept(13), Canceled: true, CompactRevision: 20})
	w.expect(`[{"watch":0,"start":13},{"watch":0,"compacted":20}]`)
	w.accept(20)
	w.expect(`[{"watch":0,"start":20}]`)
}

func TestProgressIsNotCreditedToALaterWatch(t *testing.T) {
	w := newWatchTest(t)
	w.must("open-watch", `{"watch":0,"from":"a"}`)
	w.must("read-watches", `{"progress":true}`)
	w.must("open-watch", `{"watch":1,"from":"a"}`)
	w.accept(0)
	late := w.accept(0)
	w.send(11, &pb.WatchResponse{WatchId: allWatches})
	w.send(12, &pb.WatchResponse{WatchId: late, Events: deletion(11)})
	w.send(12, &pb.WatchResponse{WatchId: allWatches})
	w.expect(`[{"watch":0,"start":11},{"watch":1,"start":11},{"watch":0,"progress":11},` +
		`{"watch":1,"events":[{"key":"a","value":null,"revision":11}]},{"watch":0,"progress":12},{"watch":1,"progress":12}]`)
}

func TestAReplacedWatchIsSilent(t *testing.T) {
	w := newWatchTest(t)
	w.must("open-watch", `{"watch":0,"from":"a"}`)
	old := w.accept(0)
	w.expect(`[{"watch":0,"start":11}]`)
	w.send(11, &pb.WatchResponse{WatchId: old, Events: deletion(11)})
	w.must("open-watch", `{"watch":0,"from":"b","back":-5}`)
	w.accept(15)
	w.expect(`[{"watch":0,"start":15}]`)
}

func TestAWatchOnANodeThatIsDownFails(t *testing.T) {
	w := newWatchTest(t)
	w.server.Stop()
	if _, err := w.invoke("open-watch", `{"watch":0,"from":"a"}`); !errors.Is(err, harness.ErrDidNotHappen) || len(w.client.watches) > 0 {
		t.Errorf("error %v, with %d watches", err, len(w.client.watches))
	}
}

// TestAWatchWithoutAStartMayBeginEarly has a write between the registration of the watch and the
// revision in its response. Any other event before the start is left for the checker to reject.
func TestAWatchWithoutAStartMayBeginEarly(t *testing.T) {
	w := newWatchTest(t)
	w.must("open-watch", `{"watch":0,"from":"a"}`)
	id := w.accept(0)
	for _, revision := range []int64{10, 11, 9} {
		w.send(11, &pb.WatchResponse{WatchId: id, Events: deletion(revision)})
	}
	event := func(revision string) string {
		return `{"watch":0,"events":[{"key":"a","value":null,"revision":` + revision + `}]}`
	}
	w.expect(`[{"watch":0,"start":11},` + event("11") + "," + event("9") + "]")

	w.must("open-watch", `{"watch":0,"from":"a"}`) // the client has seen revision 11 by now
	w.send(11, &pb.WatchResponse{WatchId: w.accept(0), Events: deletion(10)})
	w.expect(`[{"watch":0,"start":11},` + event("10") + "]")
}
