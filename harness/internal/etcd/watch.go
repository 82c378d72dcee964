package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
)

// watchPatience is how long an open watch waits for a change. etcd sends past ones every 100 ms.
const watchPatience = 250 * time.Millisecond

// watchRequest asks for the changes of a range of keys, from a revision on.
type watchRequest struct {
	Key   []byte `json:"key"`
	End   []byte `json:"range_end"`
	Start uint64 `json:"start_revision,string"`
}

// watchAnswer is one message of a watch's stream. It has whole revisions.
type watchAnswer struct {
	Result struct {
		Canceled bool    `json:"canceled"`
		Reason   string  `json:"cancel_reason"`
		Events   []event `json:"events"`
	} `json:"result"`
	Error *refusal `json:"error"`
}

type event struct {
	KV keyValue `json:"kv"`
}

// watch returns the next changes after the last one that this client has seen. The first time, it
// begins after the newest revision.
func (c *client) watch(ctx context.Context) (json.RawMessage, error) {
	if c.heard == 0 {
		var now rangeAnswer
		if err := c.call(ctx, "kv/range", revised, &now); err != nil {
			return nil, ops.ChangedNothing(err)
		}
		c.heard = now.Header.Revision
	}
	seen := ops.Changes{From: c.heard + 1, To: c.heard, Told: []ops.Change{}}
	events, err := c.events(ctx, seen.From)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	for _, e := range events {
		seen.Told, seen.To = append(seen.Told, e.KV.change()), max(seen.To, e.KV.Modified)
	}
	c.heard = seen.To
	return json.Marshal(seen)
}

// events opens a watch at a revision, and returns its first events, or none if it stays silent.
func (c *client) events(ctx context.Context, from uint64) ([]event, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	next, stream, err := c.watchFrom(ctx, from)
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	defer time.AfterFunc(watchPatience, cancel).Stop()
	for {
		var got watchAnswer
		switch err := next(&got); {
		case err != nil && ctx.Err() != nil:
			return nil, nil
		case err != nil:
			return nil, fmt.Errorf("read the watch: %w", err)
		case got.Error != nil:
			return nil, got.Error
		case got.Result.Canceled:
			c.heard = 0 // the next watch starts again
			return nil, fmt.Errorf("the node canceled the watch: %s", cmp.Or(got.Result.Reason, "its revision is compacted"))
		case len(got.Result.Events) > 0:
			return got.Result.Events, nil
		}
	}
}

// watchFrom opens a watch, and returns a function that reads its next message.
func (c *client) watchFrom(ctx context.Context, revision uint64) (next func(*watchAnswer) error, _ io.Closer, _ error) {
	if !c.api.onlyGRPC() {
		body, err := c.post(ctx, request{path: "watch", in: map[string]watchRequest{"create_request": {revised.Key, revised.End, revision}}})
		messages := json.NewDecoder(io.LimitReader(body, attempt.MaxAnswer))
		return func(got *watchAnswer) error { return messages.Decode(got) }, body, err
	}
	conn, err := c.dial()
	if err != nil {
		return nil, nil, err
	}
	stream, err := pb.NewWatchClient(conn).Watch(ctx)
	if err == nil {
		create := &pb.WatchCreateRequest{Key: revised.Key, RangeEnd: revised.End, StartRevision: int64(revision)}
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	}
	if err != nil {
		conn.Close()
		return nil, nil, plain(err)
	}
	return func(got *watchAnswer) error {
		message, err := stream.Recv()
		if err != nil {
			return plain(err)
		}
		return decode(message, &got.Result)
	}, conn, nil
}
