// Package model sends random requests to etcd's v3 API, and compares each response with a
// sequential model.
//
// A [Client] has keys and leases of its own, so other clients affect only the revisions that it
// sees, and which of them are compacted. It talks to one member. If the others apply one of its
// requests differently, their revisions or keys differ at the end of the run.
package model

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"rift/harness/history"
	"rift/harness/internal/ops"
)

// A Sender sends a request to a path of the JSON gateway once. If the member refuses it, the text
// of the error is the member's message.
type Sender func(ctx context.Context, path string, in json.RawMessage) (out json.RawMessage, err error)

// A Client makes one request at a time. It must be replaced after an indeterminate error, since the
// model cannot know the store's state then.
type Client struct {
	store
	send   Sender
	id     int
	random *rand.Rand
	values int // how many it has generated
}

// New returns a client. No other client of the store may have had its ID.
func New(id int, send Sender) *Client {
	return &Client{store: store{keys: table{}, leases: make(map[int64]bool), seen: 1}, send: send, id: id}
}

// A response is a message with the revision at which the member has produced it.
type response interface {
	proto.Message
	GetHeader() *pb.ResponseHeader
}

// A request is a request with what the model expects of it.
type request struct {
	name  string // of its kind
	path  string
	in    proto.Message
	out   response // is filled in
	reads bool     // it changes nothing
	// check returns the reasons to refuse the request.
	check func() refusals
	// apply updates the model after the member has accepted the request, and returns the right
	// response without its header.
	apply func(d *draft) response
	// refused, if not nil, updates the model after a refusal that check has allowed.
	refused func(message string)
}

// Step makes the request that a seed picks. An error means that a fault may have cut it short.
func (c *Client) Step(ctx context.Context, seed uint64) (history.ScenarioResult, error) {
	c.random = rand.New(rand.NewPCG(seed, 0))
	r := oneOf(c, c.put, c.put, c.get, c.get, c.txn, c.txn, c.txn, c.txn, c.deleteRange, oneOf(c, c.grant, c.grant, c.revoke, c.compact))()
	result := history.ScenarioResult{Name: r.name, Request: "/v3/" + r.path + " " + text(r.in)}
	refusal, err := c.exchange(ctx, r)
	if err != nil {
		if r.reads {
			err = ops.ChangedNothing(err)
		}
		return result, fmt.Errorf("%s: %w", r.name, err)
	}
	if want, got := c.compare(r, refusal); want != got {
		result.Wrong = &history.WrongResponse{Request: result.Request, Want: want, Got: got}
	} else {
		result.Responses = 1
	}
	return result, nil
}

// exchange sends a request, and fills in its response. It returns the message instead if the member
// has refused the request for a reason that no fault can cause.
func (c *Client) exchange(ctx context.Context, r request) (refusal string, err error) {
	in, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(r.in)
	if err != nil {
		return "", ops.ChangedNothing(err)
	}
	out, err := c.send(ctx, r.path, in)
	switch {
	case err == nil:
		return "", protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(out, r.out)
	case slices.Contains(predicted, err.Error()):
		return err.Error(), nil
	}
	return "", err
}

// compare returns the right response to a request and the actual one, as text. It updates the
// model.
func (c *Client) compare(r request, refusal string) (want, got string) {
	reasons, revision := r.check(), r.out.GetHeader().GetRevision()
	if got = "the error " + refusal; refusal == "" {
		got = fmt.Sprintf("at revision %d: %s", revision, text(withoutHeaders(r.out)))
	}
	switch {
	case slices.Contains(reasons.certain, refusal) || slices.Contains(reasons.possible, refusal):
		if r.refused != nil {
			r.refused(refusal)
		}
		return got, got
	case len(reasons.certain) > 0:
		return "the error " + strings.Join(slices.Compact(reasons.certain), ", or "), got
	}
	d := c.begin(revision)
	body := r.apply(d)
	return fmt.Sprintf("at revision %d: %s", d.commit(), text(body)), got
}
