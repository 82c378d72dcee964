package etcd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"rift/harness"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
)

// A request is a request to the gateway.
type request struct {
	path  string // below /v3/
	token string // empty: anonymous
	in    any    // the body, which is sent as JSON
}

// call makes one request, as root if authentication is on. It decodes the response into out, unless
// out is nil.
func (c *client) call(ctx context.Context, path string, in, out any) error {
	return c.callAs(ctx, root, path, in, out)
}

// sendToGateway is like [client.send] for a node with the gateway.
func (c *client) sendToGateway(ctx context.Context, r request, out any) error {
	body, err := c.post(ctx, r)
	if err != nil {
		return err
	}
	defer body.Close()
	got, err := io.ReadAll(io.LimitReader(body, attempt.MaxAnswer))
	if err != nil || out == nil {
		return err
	}
	if err := json.Unmarshal(got, out); err != nil {
		return fmt.Errorf("unexpected JSON in the response: %w", err)
	}
	return nil
}

// post sends one request, and returns the body of a successful response.
func (c *client) post(ctx context.Context, r request) (io.ReadCloser, error) {
	body, err := json.Marshal(r.in)
	if err != nil {
		return nil, ops.ChangedNothing(err)
	}
	// With this header, a node without a leader refuses the request at once instead of waiting for
	// a leader.
	header := http.Header{"Content-Type": {"application/json"}, "Grpc-Metadata-Hasleader": {"true"}}
	if r.token != "" {
		header.Set("Authorization", r.token)
	}
	got, err := c.Stream(ctx, attempt.Request{Method: http.MethodPost, Path: "/v3/" + r.path, Header: header, Body: body})
	if err != nil {
		return nil, err
	}
	if got.StatusCode == http.StatusOK {
		return got.Body, nil
	}
	defer got.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(got.Body, attempt.MaxAnswer)) // a partial body is enough
	var refused refusal
	if json.Unmarshal(text, &refused) == nil && refused.Error() != "" {
		return nil, &refused
	}
	var stream watchAnswer
	if json.Unmarshal(text, &stream) == nil && stream.Error != nil {
		return nil, stream.Error
	}
	return nil, fmt.Errorf("HTTP %s: %.200s", got.Status, bytes.TrimSpace(text))
}

// refusal is an error that a node returned. Up to etcd 3.5, both fields have its text, and
// since 3.6 only one.
type refusal struct {
	Message string `json:"message"`
	Old     string `json:"error"`
	Code    int    `json:"code"` // of gRPC
}

func (r *refusal) Error() string { return cmp.Or(r.Message, r.Old) }

// codeInvalid is gRPC's code for an invalid argument, which is refused before anything is done.
const codeInvalid = 3

// definite lists the errors after which a request definitely did not happen: etcd returns them
// before it passes the request to raft, or because raft on this node rejected it. After all other
// errors, the outcome is unknown. Even "not enough space" may come after the request was applied.
var definite = []string{
	"etcdserver: no leader",                     // from the interceptor, because of the header
	"etcdserver: not capable",                   // from the interceptor, until the cluster's version is known
	"etcdserver: rpc not supported for learner", // from the interceptor
	"etcdserver: too many requests",             // before the proposal: too many entries are committed and not applied
	// from the node itself, if it knows no leader; a forwarded request times out instead
	"raft proposal dropped",
	noUser, invalidToken, oldPermissions,
}

// Unwrap returns harness.ErrDidNotHappen for a definite refusal.
func (r *refusal) Unwrap() error {
	if r.Code == codeInvalid || slices.Contains(definite, r.Error()) {
		return harness.ErrDidNotHappen
	}
	return nil
}

// refusedWith reports whether a node returned an error with this text.
func refusedWith(err error, text string) bool {
	refused, ok := errors.AsType[*refusal](err)
	return ok && refused.Error() == text
}
