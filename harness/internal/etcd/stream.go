package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"

	"rift/harness/history"
	"rift/harness/internal/ops"
	"rift/internal/history/keyspace"
)

const (
	// readTime is how long "read-watches" reads the stream.
	readTime = 40 * time.Millisecond
	// allWatches is the ID in a response that belongs to no single watch.
	allWatches = -1
)

// A watch outlives its stream: on a new one, it resumes after the last revision that it has seen.
type watch struct {
	keyspace.Watch
	next uint64 // the first revision that it still needs; 0: whichever comes next

	// For a watch without a start revision, the latest one that the client had seen when it asked.
	seen uint64
	// Such a watch may begin with events up to this revision; see withoutEarly.
	early uint64

	id       int64 // on the current stream
	created  bool
	active   bool // it has had events
	requests int  // the stream's progress requests that were sent before it
}

// A stream is one gRPC stream with all watches of a client. It does not require a leader, so it
// stays open while its node is cut off. It is read only during operations.
type stream struct {
	conn      *grpc.ClientConn
	grpc      pb.Watch_WatchClient
	cancel    context.CancelFunc
	responses chan *pb.WatchResponse // closed after err is set
	err       error

	lastID            int64
	requests, replies int // for progress
}

// onStream calls f with an open stream. If there is none, it opens one and resumes all watches.
// If f fails or outlasts ctx, the stream is closed.
func (c *client) onStream(ctx context.Context, f func() error) error {
	s, resume := c.stream, c.stream == nil
	var life context.Context
	if resume {
		conn, err := c.dial()
		if err != nil {
			return err
		}
		s = &stream{conn: conn}
		life, s.cancel = context.WithCancel(context.Background())
		c.stream = s
	}
	defer context.AfterFunc(ctx, s.cancel)()
	var err error
	if resume {
		err = c.resume(life)
	}
	if err == nil {
		err = f()
	}
	if err != nil {
		c.closeStream()
		return ops.ChangedNothing(plain(err))
	}
	return nil
}

func (c *client) resume(life context.Context) (err error) {
	s := c.stream
	if s.grpc, err = pb.NewWatchClient(s.conn).Watch(life); err != nil {
		return err
	}
	s.responses = make(chan *pb.WatchResponse)
	go s.receive()
	for _, n := range slices.Sorted(maps.Keys(c.watches)) {
		if err := s.create(c.watches[n]); err != nil {
			return err
		}
	}
	return nil
}

// receive passes responses on, one at a time, until the stream ends.
func (s *stream) receive() {
	defer close(s.responses)
	for {
		r, err := s.grpc.Recv()
		if s.err = err; err != nil {
			return
		}
		s.responses <- r
	}
}

func (c *client) closeStream() {
	s := c.stream
	if c.stream = nil; s == nil {
		return
	}
	s.cancel()
	s.conn.Close()
	if s.responses != nil {
		for range s.responses { // until receive returns
		}
	}
}

// create requests a watch under a new ID.
func (s *stream) create(w *watch) error {
	s.lastID++
	*w = watch{Watch: w.Watch, next: w.next, seen: w.seen, id: s.lastID, requests: s.requests}
	r := &pb.WatchCreateRequest{
		WatchId: w.id, Key: []byte(w.From), RangeEnd: []byte(w.To), StartRevision: int64(w.next), PrevKv: w.Previous, ProgressNotify: true,
	}
	switch w.Only {
	case keyspace.OnlyPuts:
		r.Filters = append(r.Filters, pb.WatchCreateRequest_NODELETE)
	case keyspace.OnlyDeletes:
		r.Filters = append(r.Filters, pb.WatchCreateRequest_NOPUT)
	}
	return s.grpc.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}})
}

// replace cancels the watch with an ID, unless that is 0, and requests another.
func (s *stream) replace(id int64, w *watch) error {
	if id != 0 {
		cancel := &pb.WatchRequest_CancelRequest{CancelRequest: &pb.WatchCancelRequest{WatchId: id}}
		if err := s.grpc.Send(&pb.WatchRequest{RequestUnion: cancel}); err != nil {
			return err
		}
	}
	return s.create(w)
}

// openWatch requests a watch. A later readWatches reports where it starts.
func (c *client) openWatch(ctx context.Context, op history.Op) (json.RawMessage, error) {
	want, err := ops.Argument[keyspace.Watch](op)
	if err != nil {
		return nil, err
	}
	return op.Value, c.onStream(ctx, func() error {
		w, old := &watch{Watch: want, next: keyspace.Revision(want.Back, c.revision), seen: c.revision}, cmp.Or(c.watches[want.Watch], &watch{})
		if err := c.stream.replace(old.id, w); err != nil {
			return err
		}
		c.watches[want.Watch] = w
		return nil
	})
}

// readWatches returns the messages that arrive within readTime.
func (c *client) readWatches(ctx context.Context, op history.Op) (json.RawMessage, error) {
	want, err := ops.Argument[keyspace.Read](op)
	if err != nil {
		return nil, err
	}
	messages := []keyspace.Message{}
	err = c.onStream(ctx, func() (err error) {
		s := c.stream
		if want.Progress {
			s.requests++
			err = s.grpc.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}})
		}
		for over := time.After(readTime); err == nil; {
			select {
			case r, ok := <-s.responses:
				if !ok {
					return s.err
				}
				messages, err = c.appendMessages(messages, r)
			case <-over:
				return nil
			}
		}
		return err
	})
	if err != nil && len(messages) == 0 { // the watches resume after any messages, so keep them
		return nil, err
	}
	return json.Marshal(messages)
}

// appendMessages appends what a response says about the current watches.
func (c *client) appendMessages(messages []keyspace.Message, r *pb.WatchResponse) ([]keyspace.Message, error) {
	s, revision := c.stream, uint64(r.GetHeader().GetRevision())
	c.revision = max(c.revision, revision)
	if r.WatchId == allWatches {
		if r.Canceled {
			return messages, fmt.Errorf("the node refused a watch: %s", r.CancelReason)
		}
		s.replies++
	}
	for _, n := range slices.Sorted(maps.Keys(c.watches)) {
		w, m := c.watches[n], keyspace.Message{Watch: n}
		switch {
		case r.WatchId != w.id && !(r.WatchId == allWatches && s.covers(w)):
			continue
		case r.CompactRevision > 0: // continue with the oldest revision that is left
			m.Compacted = uint64(r.CompactRevision)
			w.next = max(w.next, m.Compacted)
			return append(messages, m), s.replace(w.id, w)
		case r.Canceled:
			return messages, fmt.Errorf("the node canceled a watch: %s", r.CancelReason)
		case r.Created:
			if w.created = true; w.next == 0 {
				w.early, w.next = revision, revision+1
			}
			m.Start = w.next
		case len(r.Events) == 0:
			m.Progress, w.next = revision, max(w.next, revision+1)
		}
		events := w.withoutEarly(r.Events)
		if len(events) == 0 && len(r.Events) > 0 {
			continue
		}
		for _, e := range events {
			m.Events = append(m.Events, eventOf(e))
			w.active, w.next = true, max(w.next, uint64(e.GetKv().GetModRevision())+1)
		}
		messages = append(messages, m)
	}
	return messages, nil
}

// withoutEarly drops the first events of a watch without a start revision, if they precede the
// start that was reported for it. etcd registers such a watch before it reads the revision for its
// response, and delivers the writes in between as well.
func (w *watch) withoutEarly(events []*mvccpb.Event) []*mvccpb.Event {
	for len(events) > 0 && !w.active {
		if revision := uint64(events[0].GetKv().GetModRevision()); revision <= w.seen || revision > w.early {
			break
		}
		events = events[1:]
	}
	return events
}

// covers reports whether the latest progress notification for all watches is certain to include w.
// A node may confirm a new watch before it replies to an earlier progress request, and may leave
// requests unanswered. But it sends events and notifications in order.
func (s *stream) covers(w *watch) bool { return w.created && (w.active || s.replies > w.requests) }

func eventOf(e *mvccpb.Event) keyspace.Item {
	item := func(kv *mvccpb.KeyValue) keyspace.Item {
		return keyValue{Key: kv.GetKey(), Value: kv.GetValue(), Modified: uint64(kv.GetModRevision()), Version: uint64(kv.GetVersion())}.item()
	}
	it := item(e.Kv)
	if e.Type == mvccpb.Event_DELETE {
		it.Value = nil
	}
	if e.PrevKv != nil {
		it.Previous = new(item(e.PrevKv))
	}
	return it
}
