package web

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"reflect"
	"slices"

	"rift/harness"
	"rift/harness/history"
	"rift/harness/internal/attempt"
	"rift/harness/internal/ops"
	"rift/harness/internal/unary"
	"rift/internal/history/exchange"
	"rift/internal/history/lastwrite"
)

// client is one connection to one node. It makes one attempt for each operation.
type client struct {
	driver   *Driver
	base     string // URL without a path
	requests map[string]*request
	http     *http.Client
	grpc     unary.Conn
	samples  map[string][][]byte // of the responses to each function
}

// Close closes the connection.
func (c *client) Close() error {
	c.http.CloseIdleConnections()
	c.grpc.Close()
	return nil
}

// Invoke executes one operation.
func (c *client) Invoke(ctx context.Context, op history.Op) (json.RawMessage, error) {
	r := c.requests[op.F]
	if r == nil {
		return nil, fmt.Errorf("the system file has no request for %s (%w)", op.F, harness.ErrDidNotHappen)
	}
	values := map[string]string{"KEY": op.Key, "VALUE": string(op.Value)}
	if op.F == "cas" {
		return c.cas(ctx, op, values)
	}
	if read := c.requests["read"]; op.F == "write" && string(op.Value) == `""` && read != nil && read.Value != "" && read.Encoding == "" {
		return nil, fmt.Errorf("an empty string at %s would be read as a missing key (%w)", read.Value, harness.ErrDidNotHappen)
	}
	a, err := c.do(ctx, r, values)
	if err != nil {
		return nil, err
	}
	if r.tells() {
		value, err := c.valueIn(r, a, values)
		if err != nil && !errors.As(err, new(unrecognizedError)) {
			err = ops.Misconfigured{Err: err, Fix: "check `value:` in " + r.field(), Doubtful: true}
		}
		return value, r.harmless(err)
	}
	done, err := r.tookEffect(a, values)
	if err == nil && !done {
		err = fmt.Errorf("the response %s does not confirm the write", quote(a.body))
	}
	if err != nil {
		return nil, err
	}
	return op.Value, nil
}

// cas writes a value in place of another.
func (c *client) cas(ctx context.Context, op history.Op, values map[string]string) (json.RawMessage, error) {
	var pair [2]json.RawMessage
	if err := json.Unmarshal(op.Value, &pair); err != nil {
		return nil, fmt.Errorf("cas: invalid value %s: must be [old, new] (%w)", op.Value, harness.ErrDidNotHappen)
	}
	values["OLD"], values["NEW"] = string(pair[0]), string(pair[1])
	r := c.requests["cas"]
	if string(pair[0]) == "null" {
		if r = c.requests[create]; r == nil {
			return nil, fmt.Errorf("%w (a cas on a missing key) (%w)", lastwrite.ErrNoCreate, harness.ErrDidNotHappen)
		}
	}
	versioned := r.uses(version)
	if versioned {
		if err := c.look(ctx, pair[0], values); err != nil {
			return op.Value, err
		}
	}
	a, err := c.do(ctx, r, values)
	if err != nil {
		return op.Value, err
	}
	held, err := r.tookEffect(a, values)
	switch {
	case err != nil:
		return nil, err
	case held:
		return op.Value, nil
	case versioned: // the value may be the same as before
		return nil, fmt.Errorf("the key changed after it was read (%w)", harness.ErrDidNotHappen)
	}
	return op.Value, harness.ErrMismatch
}

// look reads a key, and adds the version of its value to values. It fails if the value is not the
// one that is expected.
func (c *client) look(ctx context.Context, expected json.RawMessage, values map[string]string) error {
	r := c.requests["read"]
	a, err := c.do(ctx, r, values)
	if err != nil {
		return ops.ChangedNothing(err)
	}
	value, err := c.valueIn(r, a, values)
	if err != nil {
		return ops.ChangedNothing(err)
	}
	if !equal(value, expected) {
		return harness.ErrMismatch
	}
	values[version], err = r.readVersion(a, values)
	return ops.ChangedNothing(err)
}

func equal(a, b json.RawMessage) bool {
	var x, y any
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && reflect.DeepEqual(x, y)
}

// harmless marks the errors of functions that change nothing.
func (r *request) harmless(err error) error {
	switch r.function {
	case "read", "list", "balances", "read-at", "watch", "leader", "poll", "read-log", "committed", "replica-txn":
		return ops.ChangedNothing(err)
	}
	return err
}

// do sends a request, following redirects if the system file enables that. It returns an error
// unless the response is a success, a missing key or a failed comparison.
func (c *client) do(ctx context.Context, r *request, values map[string]string) (response, error) {
	if r.uses(requestID) {
		given := values
		values = map[string]string{requestID: fmt.Sprint(firstID() + usedIDs.Add(1))}
		maps.Copy(values, given)
	}
	if r.IsCall() {
		a, err := c.call(ctx, r, values)
		if err == nil {
			c.sample(r, a)
			err = r.classify(&a, values)
		}
		return a, r.harmless(err)
	}
	to, err := url.Parse(c.base + r.path.fill(values))
	if err != nil {
		return response{}, ops.ChangedNothing(err)
	}
	for range maxRedirects + 1 {
		got, body, err := attempt.Do(ctx, c.http, to, r.fill(values))
		if err != nil {
			return response{}, r.harmless(err)
		}
		a := response{status: got.StatusCode, header: got.Header, body: body}
		if !r.Follow || !isRedirect(a.status) || r.ok(a) {
			c.sample(r, a)
			err := r.classify(&a, values)
			return a, r.harmless(err)
		}
		if to, err = c.driver.redirected(to, got); err != nil {
			return a, ops.ChangedNothing(err)
		}
		exchange.From(ctx).ServedBy(to.Host)
	}
	return response{}, fmt.Errorf("redirected more than %d times (%w)", maxRedirects, harness.ErrDidNotHappen)
}

func (r *request) compares() bool { return r.function == "cas" || r.function == create }

// maxRedirects is how many redirects are followed for one request.
const maxRedirects = 3

// isRedirect reports whether a status asks the client to repeat the request elsewhere. 303 does
// not: it means that the request was processed, and points to the result.
func isRedirect(status int) bool {
	return slices.Contains([]int{
		http.StatusMovedPermanently, http.StatusFound, http.StatusTemporaryRedirect, http.StatusPermanentRedirect,
	}, status)
}

// redirected returns the URL at which to repeat a request. It only ever points to a node.
func (d *Driver) redirected(from *url.URL, got *http.Response) (*url.URL, error) {
	to, err := got.Location()
	if err != nil {
		return nil, fmt.Errorf("HTTP %d without a valid Location: %w", got.StatusCode, err)
	}
	if to.Scheme == "https" && d.tls == nil {
		return nil, fmt.Errorf("redirected to %s; add `tls: true` to the system file", to.Redacted())
	}
	if to.Host != from.Host {
		n, ok := d.nodes.Find(to.Host)
		if !ok {
			return nil, fmt.Errorf("redirected to %s, which is not a node of this cluster; make the store advertise $IP", to.Host)
		}
		to.Host = net.JoinHostPort(n.IP.String(), cmp.Or(to.Port(), from.Port()))
	}
	if to.Path == "" || to.Path == "/" { // it names only the node
		to.Path, to.RawPath = from.Path, from.RawPath
	}
	to.RawQuery = cmp.Or(to.RawQuery, from.RawQuery)
	to.Scheme, to.User = from.Scheme, nil
	return to, nil
}
